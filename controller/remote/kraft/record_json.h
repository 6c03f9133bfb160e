#pragma once
/* A message as JSON, as Kafka's own tools print it (kafka-dump-log.sh --cluster-metadata-decoder). Pure. */
#include "controller/kafka/wire/codec.h"

/* Appends the object. */
void record_json(const struct wire_message *message, int version, const void *body, GString *out);
/* Java's Double.toString() for what is no more than 10 digits on either side of the point. */
void append_double(GString *out, double value);
/* org.apache.kafka.common.Uuid.toString(), in quotes. */
void append_uuid(GString *out, const struct wire_uuid *id);
