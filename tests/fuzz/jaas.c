/* A JAAS file, and the same text as sasl.jaas.config. */
#include "fs/net/jaas.h"
#include <string.h>
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = g_strndup(size > 0 ? (const char *)input : "", size);
    for (enum jaas_form form = JAAS_FILE; form <= JAAS_PROPERTY; form++) {
        g_autoptr(Jaas) j = jaas_parse(text, form, "Client");
        const struct jaas_entry *e = jaas_credentials(j, size % 2 == 1 ? "GSSAPI" : "PLAIN");
        FUZZ_CHECK(!j->mistake || !strchr(j->mistake, '\n'));
        FUZZ_CHECK(j->found || j->entries->len == 0);
        FUZZ_CHECK(!e || jaas_is_kerberos(e) || (jaas_option(e, "username") && jaas_option(e, "password")));
    }
    return 0;
}
