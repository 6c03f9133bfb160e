/* A client's two SCRAM messages, with a newline between them. Without the password, it must never be accepted. */
#include "controller/config/credential.h"
#include "fs/net/scram.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = g_strdup_printf("%.*s\n", (int)size, size > 0 ? (const char *)input : "");
    g_auto(GStrv) lines = g_strsplit(text, "\n", 3);
    g_autofree char *acts_as = NULL, *user = scram_user(lines[0], &acts_as), *transcript = NULL;
    if (!user)
        return 0;
    const char *mechanism = size % 2 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
    g_autofree char *stored = credential_stored(credential_mechanism(mechanism), "s", 1, "p", 1, MIN_ITERATIONS);
    g_autoptr(GHashTable) credential = g_uri_parse_params(stored, -1, ",", G_URI_PARAMS_NONE, NULL);
    g_autofree char *challenge = scram_challenge(credential, lines[0], &transcript);
    FUZZ_CHECK(*user && challenge);
    /* The broker reads the user again for the last message, and must not find another one. */
    g_autofree char *acts_again = NULL, *again = scram_user(transcript, &acts_again);
    FUZZ_CHECK(!again || strcmp(again, user) == 0);
    /* The fuzzer cannot guess the server's nonce, so `#` stands for that field. */
    g_autofree char *nonce = g_strndup(challenge, strcspn(challenge, ","));
    g_autoptr(GString) last = g_string_new(lines[1]);
    g_string_replace(last, "#", nonce, 1);
    FUZZ_CHECK(!scram_verify(credential, mechanism, transcript, last->str));
    return 0;
}
