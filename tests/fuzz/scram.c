/* A server's two SCRAM messages, with a newline between them. Without the password, it must never be accepted. */
#include "fs/net/scram.h"
#include <glib.h>
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = g_strndup(size > 0 ? (const char *)input : "", size);
    if (g_regex_match_simple("i=0*[1-9][0-9]{2,6}([^0-9]|$)", text, G_REGEX_RAW, 0))
        return 0; /* that many iterations only take time */
    g_auto(GStrv) messages = g_strsplit(text, "\n", 2);
    g_autofree char *first = NULL, *last = NULL, *more = NULL, *why = NULL;
    /* libFuzzer learns the expected signature from the comparison. A password that depends on the whole input keeps
     * it from using that signature in the next run, as a random nonce does in a real login. */
    g_autofree char *password = g_compute_checksum_for_string(G_CHECKSUM_SHA256, text, -1);
    struct scram *s = scram_begin(size % 2 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", "user", password, false, "n", &first);
    if (messages[0] && scram_next(s, messages[0], &last, &why) == 0) {
        FUZZ_CHECK(last);
        FUZZ_CHECK(scram_next(s, messages[1] ? messages[1] : "", &more, &why) < 0);
    }
    scram_free(s);
    return 0;
}
