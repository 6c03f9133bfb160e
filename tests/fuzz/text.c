/* Text as people save it: the decoder, and what reads its result: config providers, ignore files, written values. */
#include "controller/diagnosis/check/report.h"
#include "controller/diagnosis/health/ignore.h"
#include "controller/mount/namespace/topic_documents.h"
#include "controller/mount/namespace/written_text.h"
#include "controller/program/repository/expected.h"
#include "fs/base/input.h"
#include "tests/fixture/provider_host.h"
#include "tests/fuzz/fuzz.h"

static void providers(const char *text)
{
    g_autofree char *all = g_strconcat(FAKE_PROVIDERS, text, NULL), *why = NULL;
    g_autoptr(GHashTable) settings = properties_new();
    g_autoptr(GHashTable) unresolved = properties_new();
    if (properties_parse(all, strlen(all), settings, NULL) < 0)
        return;
    guint n = g_hash_table_size(settings);
    FUZZ_CHECK(config_providers_resolve(settings, &fake_host, unresolved, &why) == 0 || why);
    FUZZ_CHECK(g_hash_table_size(settings) == n && g_hash_table_size(unresolved) <= n);
}

static void ignore_file(const char *text)
{
    struct mirror *tree = mirror_new(NULL, NULL);
    struct check_report *r = check_run(&(struct check_source){.tree = tree});
    g_autofree char *why = NULL;
    check_report_add(r, "a", "/b", "", "");
    check_report_add(r, "a", "/c #d", "", "");
    guint n = r->findings->len;
    g_autoptr(GHashTable) keys = report_keys(r);
    FUZZ_CHECK(ignore_mark_findings(text, keys, &why) || why);
    report_accept(r, keys);
    FUZZ_CHECK(r->findings->len + r->accepted == n);
    check_report_free(r);
    mirror_free(tree);
}

static void health_patterns(const char *text)
{
    g_autofree char *why = NULL;
    g_autoptr(IgnoreList) patterns = ignore_parse(text, &why);
    FUZZ_CHECK(patterns || why);
    if (patterns)
        ignore_find(patterns, "group-stopped", "batch");
}

/* The table encodes spaces and slashes, so a subject has none. */
static void health_subject(const char *text)
{
    g_autofree char *subject = g_strndup(text, strcspn(text, " /")), *longer = g_strconcat(subject, "x", NULL);
    if (!*subject)
        return;
    g_autofree char *line = ignore_line("group-stopped", subject), *why = NULL;
    g_autoptr(IgnoreList) patterns = ignore_parse(line, &why);
    FUZZ_CHECK(patterns && ignore_find(patterns, "group-stopped", subject).is_unlimited);
    FUZZ_CHECK(!ignore_find(patterns, "group-stopped", longer).is_unlimited);
}

static void written(const uint8_t *input, size_t size)
{
    struct bytes *value = bytes_new(input, size), *clean = written_text_clean(value);
    FUZZ_CHECK(clean->len <= size && !memchr(clean->data, '\r', clean->len));
    g_free(written_text_why_refused(value->data, size));
    bytes_unref(clean);
    bytes_unref(value);
}

static void repository_files(const char *text)
{
    __attribute__((cleanup(complaints_clear))) struct complaints c = {0};
    g_autofree char *why = NULL;
    g_autoptr(GArray) topics = topics_parse(text, NULL, &why);
    g_autoptr(GPtrArray) patterns = ignored_paths_parse("file", text, &c);
    FUZZ_CHECK(topics || why);
    FUZZ_CHECK(!ignored_paths_have_all(patterns, "config/ips") || ignored_paths_match(patterns, "config/ips/a"));
    g_ptr_array_unref(expected_parse("file", text, &c));
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = NULL, *why = NULL;
    if (size == 0)
        return 0;
    written(input, size);
    g_free(topics_why_malformed((const char *)input, size));
    int rc = input_decode((const char *)input, size, size % 2 ? INPUT_TEXT : INPUT_PROPERTIES, &text, &why);
    FUZZ_CHECK(rc == 0 ? g_utf8_validate(text, -1, NULL) && !strchr(text, '\r') : why != NULL);
    if (rc == 0) {
        providers(text);
        ignore_file(text);
        health_patterns(text);
        health_subject(text);
        repository_files(text);
    }
    return 0;
}
