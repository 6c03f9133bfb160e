/* The text that is written to `.state/faults`. */
#include "controller/brokers/faults/faults.h"
#include <errno.h>
#include "tests/fuzz/fuzz.h"

static int find_broker(void *ctx, int32_t id, void (*read)(void *arg, const struct hosted_view *b), void *arg)
{
    return id <= 3 ? 0 : ENOENT;
}

static GString *content(struct faults *f)
{
    GString *text = g_string_new(NULL);
    faults_print(f, text);
    return text;
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    static const struct served_request requests[] = {{.name = "Metadata", .names_topics = true},
            {.name = "OffsetFetch", .names_topics = true, .names_groups = true}};
    const struct brokers_port brokers = {.inspect = find_broker};
    struct faults *f = faults_new(
            g_array_append_vals(g_array_new(FALSE, FALSE, sizeof *requests), requests, G_N_ELEMENTS(requests)));
    g_autofree char *text = g_strndup(size > 0 ? (const char *)input : "", size), *why = NULL;
    FUZZ_CHECK(faults_write(f, "Metadata hold client=first", /* replaces= */ false, &brokers, NULL));
    g_autoptr(GString) before = content(f);
    bool is_taken = faults_write(f, text, /* replaces= */ size % 2, &brokers, &why);
    g_autoptr(GString) after = content(f);
    FUZZ_CHECK(is_taken == !why && (is_taken || g_string_equal(before, after)));

    /* What has been read can be written again, and changes nothing. */
    FUZZ_CHECK(faults_write(f, after->str, /* replaces= */ true, &brokers, NULL));
    g_autoptr(GString) again = content(f);
    FUZZ_CHECK(g_string_equal(after, again));

    g_autoptr(GPtrArray) names = g_ptr_array_new();
    g_ptr_array_add(names, (char *)"orders");
    g_autoptr(FaultLine) met = faults_meet(
            f, &(struct fault_question){
                       .request = "OffsetFetch", .client = "tool", .broker = 1, .topics = names, .groups = names});
    FUZZ_CHECK(!met || faults_have(f, met));
    faults_free(f);
    return 0;
}
