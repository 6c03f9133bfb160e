/* What is appended to an ACL file, and a password line. Each input is read as both. */
#include <string.h>
#include "controller/config/credential.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/password_text.h"
#include "tests/fixture/dialects.h"
#include "tests/fuzz/fuzz.h"

/* What is taken can be stored, and is read back from there. */
static void acls(const char *text, size_t size)
{
    __attribute__((cleanup(acl_edits_clear))) struct acl_edits edits;
    g_autofree char *why = NULL;
    size_t finished = acl_text_finished(text, size);
    FUZZ_CHECK(finished <= size && acl_text_finished(text + finished, size - finished) == 0);
    acl_text_is_line(text, size);
    if (acl_text_parse(&kafka3, text, finished, &edits, &why) != 0) {
        FUZZ_CHECK(why != NULL);
        return;
    }
    g_autoptr(Bytes) stored = acls_encode(&kafka3, edits.add);
    g_autoptr(GArray) again = acls_decode(stored);
    FUZZ_CHECK(again->len == edits.add->len);
    for (guint i = 0; i < again->len; i++) {
        const struct acl *acl = &g_array_index(again, struct acl, i);
        FUZZ_CHECK(acls_contain(edits.add, acl) && !acls_contain(edits.remove, acl));
    }
}

static void password(const char *text, size_t size)
{
    g_autofree char *value = g_strndup(text, size), *line = g_strconcat("SCRAM-SHA-256=", value, NULL);
    g_autofree char *secret = NULL, *why = NULL;
    int32_t iterations;
    password_key_begins(text, size);
    if (password_parse(value, &secret, &iterations, &why) != 0) {
        FUZZ_CHECK(why != NULL);
        return;
    }
    g_autofree char *end = g_strconcat("password=", secret, "]", NULL);
    FUZZ_CHECK(*secret && g_str_has_suffix(value, end) && password_is_in(line, strlen(line)));
    FUZZ_CHECK(iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    acls((const char *)input, size);
    password((const char *)input, size);
    return 0;
}
