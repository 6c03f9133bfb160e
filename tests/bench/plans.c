/*
 * Makes the plans `balance` and `balance_bytes` for a cluster in memory, because real logs of these sizes fit on no
 * test machine. balance_bytes.py gives it a line for each partition: TOPIC PARTITION BYTES BROKER...
 *
 *   plans BROKERS RACKS <PARTITIONS
 *
 * Prints the CPU seconds of the two, and then the second plan. Broker B is in rack B % RACKS.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "controller/admin/plans/plans.h"

G_GNUC_PRINTF(3, 4) static void put(struct mirror *tree, const char *text, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *path = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autoptr(Bytes) data = text ? bytes_new(text, strlen(text)) : NULL;
    mirror_load(tree, path, data, &(struct zstat){0});
}

static int64_t number(const char *text)
{
    return g_ascii_strtoll(text, NULL, 10);
}

/* `rows`: the words of the lines of one topic. */
static void put_topic(struct mirror *tree, char ***rows, guint n)
{
    const char *topic = rows[0][0];
    g_autoptr(GString) assignment = g_string_new("{\"version\":1,\"partitions\":{");
    g_autoptr(GPtrArray) states = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < n; i++) {
        g_autofree char *replicas = g_strjoinv(",", rows[i] + 3);
        g_string_append_printf(assignment, "%s\"%u\":[%s]", i > 0 ? "," : "", i, replicas);
        g_ptr_array_add(states, g_strdup_printf("{\"controller_epoch\":1,\"leader\":%s,\"version\":1,"
                                                "\"leader_epoch\":0,\"isr\":[%s]}",
                                        rows[i][3], replicas));
    }
    put(tree, g_string_append(assignment, "}}")->str, "/brokers/topics/%s", topic);
    put(tree, NULL, "/brokers/topics/%s/partitions", topic);
    for (guint i = 0; i < n; i++) {
        put(tree, NULL, "/brokers/topics/%s/partitions/%u", topic, i);
        put(tree, states->pdata[i], "/brokers/topics/%s/partitions/%u/state", topic, i);
    }
}

static struct mirror *tree_of(const GPtrArray *rows, int brokers, int racks)
{
    struct mirror *tree = mirror_new(NULL, NULL);
    put(tree, NULL, "/brokers");
    put(tree, NULL, "/brokers/ids");
    put(tree, NULL, "/brokers/topics");
    for (int b = 0; b < brokers; b++) {
        g_autofree char *text =
                g_strdup_printf("{\"version\":3,\"endpoints\":[\"PLAINTEXT://b:1\"],\"rack\":\"r%d\"}", b % racks);
        put(tree, text, "/brokers/ids/%d", b);
    }
    char ***words = (char ***)rows->pdata;
    for (guint first = 0, end = 1; end <= rows->len; end++) {
        if (end < rows->len && strcmp(words[end][0], words[first][0]) == 0)
            continue;
        put_topic(tree, words + first, end - first);
        first = end;
    }
    return tree;
}

/* Prints the seconds, and returns the plan. */
static char *make(int (*plan)(struct draft *d), struct mirror *tree, const GPtrArray *rows, int brokers)
{
    __attribute__((cleanup(draft_clear))) struct draft d = draft_new(tree);
    for (int b = 0; b < brokers; b++)
        space_add_dir(space_broker(d.space, b), &(struct space_dir){"/logs", INT64_MAX / 2, .total = INT64_MAX});
    for (guint i = 0; i < rows->len; i++) {
        char **words = rows->pdata[i];
        for (char **id = words + 3; *id; id++)
            space_add_log(space_broker(d.space, (int32_t)number(*id)), 0, words[0], (int32_t)number(words[1]),
                    number(words[2]));
    }
    clock_t start = clock();
    if (plan(&d) != 0)
        g_error("%s", d.why);
    char *text = draft_text(&d, /* election= */ false);
    printf("%f\n", (double)(clock() - start) / CLOCKS_PER_SEC);
    return text;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 2;
    g_autoptr(GPtrArray) rows = g_ptr_array_new_with_free_func((GDestroyNotify)g_strfreev);
    for (char line[256]; fgets(line, sizeof line, stdin);)
        g_ptr_array_add(rows, g_strsplit(g_strchomp(line), " ", -1));
    int brokers = (int)number(argv[1]);
    struct mirror *tree = tree_of(rows, brokers, (int)number(argv[2]));
    g_free(make(balance_plan, tree, rows, brokers));
    g_autofree char *text = make(balance_bytes_plan, tree, rows, brokers);
    fputs(text, stdout);
    mirror_free(tree);
    return 0;
}
