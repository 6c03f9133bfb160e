/* The value of .state/admin/throttle. */
#include <glib.h>
#include <string.h>
#include "controller/admin/moves/throttle_rate.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autoptr(GString) text = g_string_new_len((const char *)input, (gssize)size);
    g_autofree char *why = NULL;
    struct throttle_rate rate, again;
    if (throttle_rate_parse(text->str, &rate, &why) != 0) {
        FUZZ_CHECK(why != NULL);
        return 0;
    }
    FUZZ_CHECK(strcmp(rate.word, "none") == 0 ? rate.bytes == 0 : rate.bytes > 0);
    FUZZ_CHECK(strspn(rate.word, "0123456789KMGnoe") == strlen(rate.word)); /* the undo script does not quote it */
    FUZZ_CHECK(throttle_rate_parse(rate.word, &again, NULL) == 0 && again.bytes == rate.bytes);
    return 0;
}
