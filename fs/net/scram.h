#pragma once
/* Both sides of SCRAM (RFC 5802) as Kafka speaks it. libsasl2 cannot send the extension for delegation tokens. */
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

/* The server's three steps. The caller frees each text that they return. Salts and keys are in base64.
 *
 * Reads the client's first message. Returns NULL if it is malformed or asks for a delegation token. `*ret_acts_as` is
 * the authorization id, or NULL. */
struct scram *scram_accept(const char *mechanism, const char *message, char **ret_user, char **ret_acts_as);
/* Returns the server's first message, or NULL if OpenSSL has no random bytes. */
char *scram_challenge(struct scram *s, const char *salt, int iterations);
/* Returns the server's last message, or NULL unless the client's last message proves that it knows the password. */
char *scram_verify(const struct scram *s, const char *message, const char *stored_key, const char *server_key);

void scram_free(struct scram *s); /* accepts NULL */
