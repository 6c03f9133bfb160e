#pragma once
/* SCRAM credentials (RFC 5802, ScramFormatter). */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Kafka's bounds. The lower one is its default. */
enum { MIN_ITERATIONS = 4096, MAX_ITERATIONS = 16384 };

/* ScramMechanism, by its number in messages. 0: the key names none. */
int8_t credential_mechanism(const char *key);

/* What is made of a password. */
struct credential {
    int8_t mechanism;
    int32_t iterations;
    uint8_t salt[32], salted[64];
    int32_t salted_len;
    char fingerprint[65]; /* equal for equal passwords and iterations; never to be shown */
};
/* With a random salt; to be freed. NULL: OpenSSL has failed. */
struct credential *credential_derive(int8_t mechanism, const char *password, int32_t iterations);

/* The value in a user's znode (ScramCredentialUtils.credentialToString), newly allocated. */
char *credential_stored(
        int8_t mechanism, const void *salt, size_t salt_len, const void *salted, size_t salted_len, int32_t iterations);
