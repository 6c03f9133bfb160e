/* JSON that comes in pieces: the verdict must not depend on the cuts, and must agree with the parser of whole values.
 */
#include <glib.h>
#include "controller/kafka/json.h"
#include "fs/fuse/json_pieces.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    struct json_pieces *whole = json_pieces_new(), *pieces = json_pieces_new();
    enum verdict at_once, in_pieces = VERDICT_EMPTY;
    g_autofree char *why = NULL;
    cJSON *parsed;

    if (size % 2 == 1) {
        json_pieces_allow_last_comma(whole);
        json_pieces_allow_last_comma(pieces);
    }
    at_once = json_pieces_add(whole, input, size);
    for (size_t at = 0, step; at < size; at += step) {
        step = 1 + input[at] % 7;
        step = step < size - at ? step : size - at;
        in_pieces = json_pieces_add(pieces, input + at, step);
        if (in_pieces == VERDICT_IMPOSSIBLE)
            break;
    }
    FUZZ_CHECK(at_once == in_pieces);
    FUZZ_CHECK(at_once != VERDICT_IMPOSSIBLE || json_pieces_why(whole) != NULL);
    parsed = (size % 2 == 1 ? json_parse_with_last_comma : json_parse)((const char *)input, size, &why);
    /* the parser also refuses duplicate keys and numbers out of range, and never takes what is no document */
    FUZZ_CHECK(!parsed || at_once == VERDICT_COMPLETE);
    FUZZ_CHECK(parsed || why);
    cJSON_Delete(parsed);
    json_pieces_free(whole);
    json_pieces_free(pieces);
    return 0;
}
