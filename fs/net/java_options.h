#pragma once
/* The system properties that Kafka's tools would run with: the -D options in $KAFKA_OPTS, and those that Java derives
 * from the user and the working directory. */

/* Returns the value, to be freed, or NULL if it is not set. */
char *java_property(const char *name);
/* Replaces each ${NAME} with that property, as Java does in a JAAS file. An unknown name stays. To be freed. */
char *java_expand(const char *text);
