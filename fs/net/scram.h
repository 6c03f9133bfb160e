#pragma once
/* Both sides of SCRAM (RFC 5802) as Kafka speaks it. libsasl2 cannot send the extension for delegation tokens. */
#include <glib.h>
#include <stdbool.h>

/* Kafka allows 16,384. The limit keeps a server from occupying the thread. */
#define SCRAM_MAX_ITERATIONS 1000000

struct scram;

bool scram_is_mechanism(const char *mechanism);
/* `nonce`: random, printable and without commas. `*ret_message`: what to send first, to be freed. */
struct scram *scram_begin(const char *mechanism, const char *user, const char *password, bool delegation_token,
        const char *nonce, char **ret_message);
/* Takes a message of the server. `*ret_message`: the answer, to be freed, or NULL once the server has proved that it
 * knows the password. 0, or -EACCES with one line. */
int scram_next(struct scram *s, const char *message, char **ret_message, char **ret_why);
void scram_free(struct scram *s); /* accepts NULL */

/* The server's side. Each result is NULL if the login fails, and the caller frees every text. A credential maps Kafka's
 * keys salt, stored_key, server_key and iterations to their texts.
 *
 * Returns the user of the client's first message, or of a transcript. `*ret_acts_as` is its authorization id or NULL.
 */
char *scram_user(const char *first, char **ret_acts_as);
/* Returns the reply to a first message that has a user. The transcript has both messages. */
char *scram_challenge(GHashTable *credential, const char *first, char **ret_transcript);
/* Returns the reply to the client's last message, if that proves that the client knows the password. */
char *scram_verify(GHashTable *credential, const char *mechanism, const char *transcript, const char *last);
