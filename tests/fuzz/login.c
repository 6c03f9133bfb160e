/* A client's two SCRAM messages and a stored credential, with newlines between them. Without the password, the client
 * must never be accepted. */
#include <glib.h>
#include "controller/config/credential.h"
#include "fs/net/scram.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = g_strdup_printf("%.*s\n\n", (int)size, size > 0 ? (const char *)input : "");
    g_auto(GStrv) lines = g_strsplit(text, "\n", 4);
    g_autofree char *user = NULL, *acts_as = NULL;
    struct scram *s = scram_accept(size % 2 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", lines[0], &user, &acts_as);
    if (!s)
        return 0;
    FUZZ_CHECK(*user);
    g_autofree char *salt = credential_field(lines[2], "salt="), *key = credential_field(lines[2], "stored_key=");
    g_autofree char *challenge = scram_challenge(s, salt, MIN_ITERATIONS);
    FUZZ_CHECK(challenge);
    /* The fuzzer cannot guess the server's nonce, so `#` stands for that field. */
    g_autofree char *nonce = g_strndup(challenge, strcspn(challenge, ","));
    g_autoptr(GString) last = g_string_new(lines[1]);
    g_string_replace(last, "#", nonce, 1);
    FUZZ_CHECK(!scram_verify(s, last->str, key, key));
    scram_free(s);
    return 0;
}
