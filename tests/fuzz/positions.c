/* The text that is written to a group's offsets, to delete_records, and to stage offsets and sizes. */
#include "controller/admin/positions.h"
#include <string.h>
#include "controller/admin/staging/staged_lines.h"
#include "controller/kafka/znodes.h"
#include "tests/fuzz/fuzz.h"

static void check_position(struct arena *memory, const struct position *p)
{
    FUZZ_CHECK(!topic_name_why_bad(p->topic) && p->partition >= ALL_PARTITIONS);
    if (p->kind != POSITION_OFFSET || p->value < 0 || p->partition < 0)
        return;
    g_autoptr(GString) line = g_string_new(NULL);
    position_list again;
    position_append(line, p->topic, p->partition, p->value, p->metadata);
    FUZZ_CHECK(positions_of_group(memory, line->str, &again, NULL) && again.n == 1);
    FUZZ_CHECK(again.items->value == p->value && strcmp(again.items->metadata ?: "", p->metadata ?: "") == 0);
}

static void check_staged(struct arena *memory, enum staged_kind kind, const char *text)
{
    g_autofree char *why = NULL;
    staged_lines lines;
    bool valid = staged_lines_parse(memory, kind, text, &lines, &why);
    FUZZ_CHECK(valid == !why);
    for (int32_t k = 0; valid && k < lines.n; k++) {
        const struct staged_line *line = &lines.items[k];
        FUZZ_CHECK(!topic_name_why_bad(line->topic) && line->partition >= ALL_PARTITIONS && line->bytes >= 0);
        FUZZ_CHECK(line->offsets.start >= 0 && line->offsets.start <= line->offsets.end);
    }
}

static void check_disks(struct arena *memory, const char *text)
{
    g_autofree char *why = NULL;
    disk_lines lines;
    bool valid = disk_lines_parse(memory, text, &lines, &why);
    FUZZ_CHECK(valid == !why);
    for (int32_t k = 0; valid && k < lines.n; k++)
        FUZZ_CHECK(lines.items[k].free >= 0 && lines.items[k].free <= lines.items[k].total);
}

static void check_members(struct arena *memory, const char *text)
{
    g_autofree char *why = NULL;
    struct member_lines lines;
    bool valid = member_lines_parse(memory, text, &lines, &why);
    FUZZ_CHECK(valid == !why);
    g_autoptr(GHashTable) by_id = group_index_members(&lines.members);
    for (int32_t k = 0; valid && k < lines.members.n; k++) {
        const struct group_member *m = &lines.members.items[k];
        FUZZ_CHECK(g_hash_table_lookup(by_id, m->id) == m);
        WIRE_FOREACH (p, m->assigned)
            FUZZ_CHECK(!topic_name_why_bad(p->topic) && p->partition >= ALL_PARTITIONS);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    g_autofree char *text = g_strndup(size > 0 ? (const char *)input : "", size), *why = NULL;
    struct arena *memory = arena_new();
    position_list list;
    bool valid = (*text == '{' ? positions_from_json : positions_of_group)(memory, text, &list, &why);
    FUZZ_CHECK(valid == !why);
    for (int32_t k = 0; valid && k < list.n; k++)
        check_position(memory, &list.items[k]);
    /* A text that is valid as lines of one group is never taken for an export. */
    g_autofree char *selected = NULL;
    if (!positions_select_group(text, "g", /* expected= */ false, &selected, NULL) || selected)
        FUZZ_CHECK(!positions_of_group(memory, text, &list, NULL));
    check_staged(memory, STAGED_OFFSETS, text);
    check_staged(memory, STAGED_SIZES, text);
    check_disks(memory, text);
    check_members(memory, text);
    arena_free(memory);
    return 0;
}
