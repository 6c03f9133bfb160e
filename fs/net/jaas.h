#pragma once
/*
 * JAAS configurations: a file with sections, or the value of sasl.jaas.config. Values in a file are expanded
 * (java_options.h).
 *
 * A text that Java accepts gives the options that Java reads. Text that is not valid has a `mistake`, and its entries
 * must not be used.
 *
 * GScanner cannot do this: it has no escapes in single quotes, and its octal escapes are bytes, not characters.
 */
#include <glib.h>
#include <stdbool.h>

#define JAAS_MAX_ENTRIES 1000

enum jaas_form { JAAS_FILE, JAAS_PROPERTY };

struct jaas_entry {
    char *module;   /* the class; "" if it is missing */
    GTree *options; /* char* -> char* */
};

typedef struct jaas {
    GPtrArray *entries; /* struct jaas_entry: of the wanted section */
    bool found;         /* the wanted section begins somewhere */
    bool sectioned;     /* the text begins with some section */
    /* Why the text is not valid JAAS; NULL: it is. It quotes nothing, since any word may be a secret. */
    char *mistake;
} Jaas;

/* `section`: the one that is wanted of a JAAS_FILE. */
struct jaas *jaas_parse(const char *text, enum jaas_form form, const char *section);
void jaas_free(struct jaas *j); /* accepts NULL */
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Jaas, jaas_free)

/* Returns the first entry that has credentials and the mechanism's login module; or else the first with a user name and
 * a password; or else the first for Kerberos; or else NULL. */
const struct jaas_entry *jaas_credentials(const struct jaas *j, const char *mechanism);
bool jaas_is_kerberos(const struct jaas_entry *e);
/* NULL: not set. */
const char *jaas_option(const struct jaas_entry *e, const char *key);
