/* The rules over a cluster's metadata. Each line of the input is a node of a small cluster: its first letter says
 * which, the rest is the data.
 */
#include <string.h>
#include "controller/diagnosis/check/report.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"
#include "tests/fuzz/fuzz.h"

static const char *const paths[] = {"/brokers/topics/t", "/brokers/topics/t/partitions/0/state", "/brokers/topics/u",
        "/brokers/topics/u/partitions/1/state", "/brokers/ids/1", "/brokers/ids/x", "/config/topics/t",
        "/config/brokers/1", "/config/users/a%", "/config/users/a%/clients/b", "/config/clients/b",
        "/config/ips/1.2.3.4", "/controller", "/controller_epoch", "/cluster/id", "/feature", "/migration",
        "/latest_producer_id_block", "/admin/reassign_partitions", "/admin/preferred_replica_election",
        "/admin/delete_topics/u", "/kafka-acl/Topic/t", "/kafka-acl/Group/a/b", "/delegation_token/tokens/t1",
        "/config/changes/config_change_0000000001"};

static void put(struct mirror *tree, const char *path, const char *data, size_t len)
{
    g_autofree char *parent = path_parent(path);
    if (mirror_exists(tree, path))
        return;
    put(tree, parent, NULL, 0);
    struct bytes *bytes = data ? bytes_new(data, len) : NULL;
    struct zstat stat = {.czxid = 1, .ephemeral_owner = len % 2};
    mirror_load(tree, path, bytes, &stat);
    bytes_unref(bytes);
}

static void fill(struct mirror *tree, const char *text, size_t size)
{
    const char *end = text + size;
    while (text < end) {
        const char *newline = memchr(text, '\n', (size_t)(end - text)), *stop = newline ? newline : end;
        if (stop > text)
            put(tree, paths[(unsigned char)*text % G_N_ELEMENTS(paths)], stop > text + 1 ? text + 1 : NULL,
                    (size_t)(stop - text) - 1);
        text = stop + 1;
    }
}

/* Nothing of the tree gets out as it is: not to a terminal, not into a line of its own. */
static void check_text(const char *text)
{
    for (const char *c = text; *c; c++)
        FUZZ_CHECK((unsigned char)*c >= 0x20 || *c == '\n');
    FUZZ_CHECK(g_utf8_validate(text, -1, NULL));
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    struct mirror *tree = mirror_new(NULL, NULL);
    fill(tree, (const char *)input, size);
    struct check_report *report = check_run(&(struct check_source){.tree = tree});
    g_autofree char *text = report_text(report, false), *json = report_json(report);
    cJSON *doc = json_parse(json, strlen(json), NULL);
    check_text(text);
    FUZZ_CHECK(doc);
    for (guint i = 0; i < report->findings->len; i++) {
        const struct finding *f = report->findings->pdata[i];
        FUZZ_CHECK(!strchr(f->words, '\n') && (!*f->cure || g_str_has_suffix(f->cure, "\n")));
    }
    cJSON_Delete(doc);
    check_report_free(report);
    mirror_free(tree);
    return 0;
}
