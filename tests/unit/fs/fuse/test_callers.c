/* The rules about callers. Each row is a program's sequence of calls, and needs neither a kernel nor that program. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include "fs/fuse/callers/rules.h"

enum { UNIDENTIFIED = -1, OTHER = 200, MAX_STEPS = 10 };

/* Unless a step says otherwise, the process 100 makes it on the existing file /config/t, whose value is "old". */
struct step {
    enum operation_type type;
    enum ruling_type ruling;
    enum outcome outcome; /* of a change that goes on */
    const char *path, *value;
    const char *reason; /* a part of it; "" if there must be none */
    bool is_missing, is_directory, has_new_topic, is_polled, copies_tree, begins_replacement;
    int flags;
    pid_t process;
    uint64_t started;
    int idle_ms;
};

struct row {
    const char *name;
    const char *command; /* NULL if /proc tells nothing */
    struct step steps[MAX_STEPS];
};

#define STEP(operation, result, ...) {.type = OPERATION_##operation, .ruling = RULING_##result, __VA_ARGS__}
#define REMOVE(...) STEP(UNLINK, GO_ON, .outcome = OUTCOME_DONE, __VA_ARGS__)
#define WRITE(...) STEP(WRITE, GO_ON, .outcome = OUTCOME_DONE, __VA_ARGS__)
#define FAIL(...) STEP(WRITE, GO_ON, __VA_ARGS__)
#define REPLACES REMOVE(.begins_replacement = true)
#define IN_COPY(file, ...) .path = file, .copies_tree = true, __VA_ARGS__
#define PARTITIONS IN_COPY("/topic/kept", .is_directory = true)
#define KEEPS_PLAN STEP(UNLINK, REFUSE, .path = "/plan", .reason = "in order to replace")
#define T "/config/t"
#define GONE_MARKER .path = "/marker", .is_missing = true

static const struct row rows[] = {
        {"a remover misses the empty file that a poll brings back", NULL,
                {REMOVE(), STEP(LOOKUP, GO_ON), STEP(LOOKUP, PRETEND_ABSENT, .is_polled = true),
                        STEP(LOOKUP, GO_ON, .is_polled = true, .process = OTHER), WRITE(),
                        STEP(LOOKUP, GO_ON, .is_polled = true)}},
        {"but only for five seconds", NULL, {REMOVE(), STEP(LOOKUP, GO_ON, .is_polled = true, .idle_ms = 5001)}},
        {"and not if it cannot be identified", NULL,
                {REMOVE(.process = UNIDENTIFIED), STEP(LOOKUP, GO_ON, .is_polled = true, .process = UNIDENTIFIED)}},
        {"the next process with an id inherits nothing", NULL,
                {STEP(UNLINK, GO_ON, .path = "/sentinel", .started = 1), REMOVE(.started = 2, .idle_ms = 10)}},

        {"mv begins a replacement", "mv a b", {REPLACES, REMOVE(.path = "/other")}},
        {"so does unzip", "unzip a", {REPLACES}},
        {"so does an applet", "busybox tar x", {REPLACES}},
        {"rsync means its removals", "rsync --delete a b", {REMOVE()}},
        {"so does any other program", "python3", {REMOVE()}},

        {"mv cancels no plan", "mv a b", {KEEPS_PLAN}},
        {"nor does a copier", "cp --remove-destination a b", {KEEPS_PLAN}},
        {"nor does an applet", "busybox install a b", {KEEPS_PLAN}},
        {"nor does an editor", "nvim b", {KEEPS_PLAN}},
        {"nor does a checkout", "git checkout b", {KEEPS_PLAN}},
        {"git rm cancels a plan", "git rm b", {REMOVE(.path = "/plan")}},
        {"so does the applet rm", "busybox rm mv", {REMOVE(.path = "/plan")}},
        {"so does an unknown program", NULL, {REMOVE(.path = "/plan")}},

        {"git's command is not an argument", "git -C rm checkout topics/clean", {REPLACES}},
        {"git's command follows its options", "git -c a=b --no-pager clean", {REMOVE()}},

        {"a recursive removal stays stopped without /proc", NULL,
                {STEP(UNLINK, GO_ON, .path = "/sentinel"), REMOVE(.process = OTHER),
                        STEP(UNLINK, REFUSE, .reason = "recursively", .idle_ms = 60000)}},
        {"tar replaces what the cluster keeps", "tar x",
                {STEP(LOOKUP, GO_ON, .path = "/kept"), STEP(UNLINK, PRETEND_DONE, .path = "/kept"),
                        STEP(LOOKUP, PRETEND_ABSENT, .path = "/kept"),
                        STEP(CREATE, GO_ON, .path = "/kept", .flags = O_EXCL), STEP(LOOKUP, GO_ON, .path = "/kept")}},
        {"rm removes it", "rm", {REMOVE(.path = "/kept")}},
        {"a copier misses a name until it has created it", "cp -r",
                {STEP(LOOKUP, PRETEND_ABSENT, IN_COPY("/topic/kept")),
                        STEP(LOOKUP, PRETEND_ABSENT, IN_COPY("/topic/kept")),
                        STEP(CREATE, GO_ON, IN_COPY("/topic/kept")), STEP(LOOKUP, GO_ON, IN_COPY("/topic/kept"))}},
        {"copytree misses a directory once, after it has dated a file", "python3",
                {STEP(LOOKUP, GO_ON, PARTITIONS), STEP(SET_MTIME, GO_ON, IN_COPY("/other/kept")),
                        STEP(LOOKUP, GO_ON, PARTITIONS), STEP(SET_MTIME, GO_ON, IN_COPY("/topic/kept/kept")),
                        STEP(LOOKUP, PRETEND_ABSENT, PARTITIONS), STEP(LOOKUP, GO_ON, PARTITIONS)}},
        {"its copy ends with the time of the top directory", "python3",
                {STEP(SET_MTIME, GO_ON, IN_COPY("/topic/kept")), STEP(SET_MTIME, GO_ON, IN_COPY("/topic")),
                        STEP(LOOKUP, GO_ON, PARTITIONS)}},
        {"a consumed marker ends with a new topic", "install a b",
                {STEP(CREATE, GO_ON, GONE_MARKER, .outcome = OUTCOME_CONSUMED), STEP(LOOKUP, PRETEND_FILE, GONE_MARKER),
                        STEP(LOOKUP, GO_ON, GONE_MARKER, .has_new_topic = true)}},
        {"an unknown program does not find it", "python3",
                {STEP(CREATE, GO_ON, GONE_MARKER, .outcome = OUTCOME_CONSUMED), STEP(LOOKUP, GO_ON, GONE_MARKER)}},
        {"an editor neither writes a stale value back nor removes the file", NULL,
                {FAIL(.outcome = OUTCOME_STALE), FAIL(.outcome = OUTCOME_STALE, .process = OTHER),
                        STEP(WRITE, REFUSE, .value = "old\n", .idle_ms = 60000),
                        STEP(UNLINK, REFUSE, .reason = "may not remove"), WRITE(.value = "old\n"), REMOVE()}},
        {"vim's backup does not replace a held write", "vim",
                {FAIL(.outcome = OUTCOME_HELD), STEP(WRITE, PRETEND_DONE, .value = "old"), WRITE(.value = "old")}},
        {"but a shell's write does", "bash", {FAIL(.outcome = OUTCOME_HELD), WRITE(.value = "old")}},
        {"rm gets one line for its lookups", "rm",
                {STEP(FAILED_LOOKUP, GO_ON, .reason = "why"), STEP(FAILED_LOOKUP, GO_ON, .reason = "")}},
};

/* ---- the mount ---- */

static uint64_t topic;
static int64_t now_ms = 1;
static bool have_all_ended;
static struct bytes *old_value;
static struct history *history;

static struct path_traits describe(void *ctx, const char *path)
{
    if (g_str_has_prefix(path, "/config/"))
        return (struct path_traits){.flags = PATH_SETTINGS};
    if (strcmp(path, "/plan") == 0)
        return (struct path_traits){.flags = PATH_CANCELS};
    return (struct path_traits){.flags = g_str_has_suffix(path, "/kept") ? PATH_KEPT : 0};
}

static uint64_t topic_of(struct mirror *mirror, const char *path)
{
    return topic;
}

static bool is_never(void *ctx, const char *path)
{
    return false;
}

static bool has_no_settings(struct mirror *mirror, const char *path)
{
    return false;
}

static bool has_ended(pid_t process)
{
    return have_all_ended;
}

static const char *const sentinels[] = {"/sentinel", NULL};
static const struct policy policy = {.guard = true,
        .guards_moves = true,
        .has_settings = has_no_settings,
        .sentinels = sentinels,
        .describe = describe,
        .topic_of = topic_of};
static struct mount_facts mount = {.policy = &policy};

static int setup(void **state)
{
    topic = 0;
    have_all_ended = false;
    old_value = bytes_from_string("old");
    mount.mirror = mirror_new(is_never, NULL);
    history = history_new(&mount, has_ended);
    history_set_time(history, now_ms);
    return 0;
}

static int teardown(void **state)
{
    history_free(history);
    mirror_free(mount.mirror);
    assert_int_equal(old_value->refs, 1);
    bytes_unref(old_value);
    return 0;
}

static void pass_time(int ms)
{
    now_ms += ms;
    history_set_time(history, now_ms);
}

/* ---- playing a row ---- */

static void play_step(const struct step *s, size_t number, char **arguments)
{
    g_autoptr(Bytes) value = bytes_from_string(s->value ?: "new");
    pid_t process = s->process == UNIDENTIFIED ? 0 : s->process ?: 100;
    char *program = arguments ? arguments[0] : NULL;
    topic += s->has_new_topic;
    struct operation op = {.type = s->type,
            .mount = &mount,
            .file = {.path = s->path ?: T,
                    .exists = !s->is_missing,
                    .is_directory = s->is_directory,
                    .ino = s->is_missing ? 0 : 2},
            .flags = s->flags,
            .why = s->type == OPERATION_FAILED_LOOKUP ? "why" : NULL,
            .value = value,
            .old_value = old_value,
            .handle = number,
            .topic = topic,
            .thread = process,
            .copies_tree = s->copies_tree,
            .facts = {s->started, program, arguments, .process = process, .is_vim = program_is(program, PROGRAM_VIM)}};
    mount.is_polled = s->is_polled;
    pass_time(s->idle_ms);
    struct ruling r = rules_judge(history, &op);
    g_autofree char *reason = r.reason;
    if (r.type != s->ruling)
        fail_msg("step %zu: the ruling is %d, want %d", number, r.type, s->ruling);
    if (s->reason)
        assert_true(*s->reason ? reason && strstr(reason, s->reason) : !reason);
    assert_int_equal(r.begins_replacement, s->begins_replacement);
    if (s->type == OPERATION_WRITE || s->outcome != OUTCOME_VOID)
        rules_note(history, &op, s->outcome);
}

static void play_row(void **state)
{
    const struct row *row = *state;
    g_auto(GStrv) arguments = row->command ? g_strsplit(row->command, " ", -1) : NULL;
    for (size_t i = 0; row->steps[i].type != OPERATION_NONE; i++)
        play_step(&row->steps[i], i + 1, arguments);
}

/* ---- limits ---- */

/* Adds lasting entries with this value, and returns how many of them stay. */
static unsigned fill(unsigned count, struct bytes *value)
{
    struct operation op = {.facts.process = 100};
    for (unsigned i = 0; i < count; i++) {
        g_autofree char *path = g_strdup_printf("/%u", i);
        struct history_entry *e = history_add(history, &op, OPERATION_WRITE, path);
        e->is_lasting = true;
        history_set_value(history, e, value);
        pass_time(0);
    }
    assert_null(history_find(history, &op, OPERATION_WRITE, "/0"));
    return value->refs - 1;
}

static void the_history_is_bounded_and_ends_with_its_processes(void **state)
{
    g_autoptr(Bytes) large = bytes_reserve(HISTORY_MAX_BYTES / 128);
    assert_int_equal(fill(200, large), 128);
    assert_int_equal(fill(HISTORY_MAX_ENTRIES + 1, old_value), HISTORY_MAX_ENTRIES);
    have_all_ended = true;
    pass_time(HISTORY_RECENT_MS + 1);
    assert_int_equal(old_value->refs, 1);
}

int main(void)
{
    struct CMUnitTest tests[1 + G_N_ELEMENTS(rows)] = {
            cmocka_unit_test_setup_teardown(the_history_is_bounded_and_ends_with_its_processes, setup, teardown)};
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++)
        tests[1 + i] = (struct CMUnitTest){rows[i].name, play_row, setup, teardown, (void *)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
