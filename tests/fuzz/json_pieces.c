/* JSON that comes in pieces: the verdict must not depend on the cuts, and must agree with the reader of whole texts. */
#include <glib.h>
#include <string.h>
#include "fs/base/json_reader.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    const char *text = (const char *)input;
    unsigned flags = size % 2 == 1 ? JSON_OBJECT_COMMA | JSON_ARRAY_COMMA | JSON_NUL : 0;
    struct json_reader *whole = json_reader_new(flags), *pieces = json_reader_new(flags);
    g_autofree char *why = NULL, *why_read = NULL;
    enum verdict at_once = json_reader_check(whole, text, size, &why), in_pieces = VERDICT_EMPTY;
    for (size_t at = 0; at < size;) {
        at = MIN(size, at + 1 + input[at] % 7);
        in_pieces = json_reader_check(pieces, text, at, NULL);
    }
    FUZZ_CHECK(at_once == in_pieces || (size > 1024 && at_once == VERDICT_IMPOSSIBLE && in_pieces == VERDICT_PREFIX));
    FUZZ_CHECK((at_once == VERDICT_IMPOSSIBLE) == (why != NULL));
    cJSON *parsed = json_read(text, size, flags, &why_read);
    FUZZ_CHECK(parsed ? at_once == VERDICT_COMPLETE : why_read != NULL);
    FUZZ_CHECK(!why || strcmp(why, why_read) == 0 || strstr(why_read, "duplicate key"));
    cJSON_Delete(parsed);
    cJSON_Delete(json_read(text, size, JSON_AS_KAFKA | JSON_NUL, NULL));
    g_free(json_key_before_fault(text, size, flags));
    json_reader_free(whole);
    json_reader_free(pieces);
    return 0;
}
