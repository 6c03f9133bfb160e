/* A key store or trust store, in any format. The first byte selects how it is opened. */
#include "fs/net/keys.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    if (size == 0)
        return 0;
    struct keys k = {
            .identity = input[0] & 1, .password = input[0] & 2 ? "store-secret" : NULL, .key_password = "ca-secret"};
    keys_read(&k, (const char *)input + 1, size - 1);
    FUZZ_CHECK(k.identity || k.keys->len == 0);
    keys_clear(&k);
    return 0;
}
