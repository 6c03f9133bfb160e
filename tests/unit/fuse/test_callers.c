/* The rules about callers. Each row is a program's sequence of calls, and needs neither a kernel nor that program. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include "fs/fuse/callers/rules.h"

enum { UNIDENTIFIED = -1, OTHER = 200, THREAD = 101, MAX_STEPS = 10 };

/* Unless a step says otherwise, the process 100 makes it on the existing file /config/t, whose value is "old". */
struct step {
    enum operation_type type;
    enum ruling_type ruling;
    enum outcome outcome; /* of a change that goes on */
    const char *path, *value;
    const char *restores; /* the paths that a failed write restores, joined by spaces */
    const char *reason;   /* a part of it; "" if there must be none */
    bool is_missing, has_new_topic, is_polled;
    enum system_call syscall;
    int flags;
    pid_t process, thread;
    uint64_t started;
    int idle_ms;
    int busy_ms;  /* Before the step, another thread of the process waits this long for the cluster. */
    int waits_ms; /* The step itself waits this long. */
    /* During both waits, so many threads of the process `asked` wait at a question. */
    int questions;
    pid_t asked;
};

struct row {
    const char *name;
    const char *command; /* NULL if /proc tells nothing */
    struct step steps[MAX_STEPS];
};

#define STEP(operation, result, ...) {.type = OPERATION_##operation, .ruling = RULING_##result, __VA_ARGS__}
#define REMOVE(...) STEP(UNLINK, GO_ON, .outcome = OUTCOME_DONE, __VA_ARGS__)
#define WRITE(...) STEP(WRITE, GO_ON, .outcome = OUTCOME_DONE, __VA_ARGS__)
#define FAIL(paths, ...) STEP(WRITE, GO_ON, .restores = paths, __VA_ARGS__)
#define STAYS(...) STEP(UNLINK, PRETEND_DONE, .reason = "the file stays", __VA_ARGS__)
#define KEEPS_PLAN STEP(UNLINK, REFUSE, .path = "/plan", .reason = "in order to replace")
#define A "/config/a"
#define T "/config/t"
#define GONE_MARKER .path = "/marker", .is_missing = true

static const struct row rows[] = {
        {"a failure restores each removal once", NULL, {REMOVE(.path = A), REMOVE(), FAIL(T " " A), FAIL("")}},
        {"an unrelated failure restores nothing", NULL, {REMOVE(.path = A), FAIL("")}},
        {"another process restores nothing", NULL, {REMOVE(), FAIL("", .process = OTHER), FAIL(T)}},
        {"nor does the next process with that id", NULL, {REMOVE(.started = 1), FAIL("", .started = 2, .idle_ms = 10)}},
        {"another's write ends a removal", NULL, {REMOVE(), WRITE(.process = OTHER), FAIL("")}},
        {"a removal is final after five seconds", NULL,
                {REMOVE(.path = A), REMOVE(.idle_ms = 1), FAIL(T, .idle_ms = 5000)}},
        {"waiting does not count", NULL, {REMOVE(), FAIL(T, .waits_ms = 60000), STAYS()}},
        {"busy threads keep a removal for 15 seconds", NULL,
                {REMOVE(.path = A), REMOVE(.busy_ms = 1), FAIL(T, .busy_ms = 15000)}},
        {"a late failure on the removed file restores nothing", NULL,
                {REMOVE(), REMOVE(.path = A, .busy_ms = 31000), FAIL("")}},
        {"a slow write restores what was recent at its start", NULL,
                {REMOVE(.path = A), REMOVE(), FAIL(T " " A, .busy_ms = 15000, .waits_ms = 28000)}},
        {"a question does not count as real time", NULL,
                {REMOVE(.path = A), REMOVE(.waits_ms = 60000, .questions = 1), FAIL(T " " A, .busy_ms = 15000)}},
        {"two questions at once do not add time", NULL,
                {REMOVE(.path = A), REMOVE(.busy_ms = 60000, .questions = 2), REMOVE(.busy_ms = 15001), FAIL(T)}},
        {"nor does the question of another process", NULL,
                {REMOVE(), FAIL("", .busy_ms = 15001, .questions = 1, .asked = OTHER)}},
        {"a file that was removed long ago can still be created", NULL,
                {REMOVE(), STEP(LOOKUP, PRETEND_ABSENT, .busy_ms = 31000, .is_polled = true)}},
        {"a removal ends with its topic", NULL,
                {REMOVE(), REMOVE(.path = A, .has_new_topic = true), FAIL(A, .path = A)}},
        {"unidentified callers get only their file back, and can remove it", NULL,
                {REMOVE(.path = A, .process = UNIDENTIFIED), REMOVE(.process = UNIDENTIFIED),
                        FAIL(T, .process = UNIDENTIFIED), REMOVE(.process = UNIDENTIFIED, .reason = "removed again")}},

        {"a cleanup comes within one second", NULL, {REMOVE(), FAIL(T), STAYS(.idle_ms = 1000), REMOVE(.idle_ms = 1)}},
        {"a cleanup is the next change", NULL, {REMOVE(), FAIL(T), WRITE(.path = A), REMOVE()}},
        {"a cleanup is not another's rm", NULL, {REMOVE(), FAIL(T), REMOVE(.process = OTHER)}},
        {"a cleanup leaves another's value", NULL, {REMOVE(), FAIL(T), WRITE(.process = OTHER), STAYS()}},
        {"a cleanup can be on another thread", NULL, {REMOVE(), FAIL(T), STAYS(.thread = THREAD)}},
        {"a cleanup can follow a parallel copy", NULL,
                {REMOVE(), FAIL(T), WRITE(.path = A, .thread = THREAD), STAYS()}},
        {"a second attempt can come late, and fail again", "java",
                {REMOVE(), FAIL(T), STAYS(), STEP(LOOKUP, GO_ON, .syscall = SYSCALL_OTHER),
                        STEP(LOOKUP, PRETEND_ABSENT, .syscall = SYSCALL_CREATE_EXCLUSIVE, .idle_ms = 60000),
                        STEP(CREATE, GO_ON, .flags = O_EXCL), FAIL(""), STAYS()}},
        {"a late append keeps the old keys", "python3",
                {REMOVE(), FAIL(T), STAYS(),
                        STEP(OPEN, GO_ON, .flags = O_APPEND, .syscall = SYSCALL_CREATE, .idle_ms = 5001)}},

        {"mv cancels no plan", "mv a b", {KEEPS_PLAN, REMOVE()}},
        {"nor does a copier", "cp --remove-destination a b", {KEEPS_PLAN}},
        {"nor does an applet", "busybox install a b", {KEEPS_PLAN}},
        {"nor does an editor", "nvim b", {KEEPS_PLAN}},
        {"nor does a checkout", "git checkout b", {KEEPS_PLAN}},
        {"git rm cancels a plan", "git rm b", {REMOVE(.path = "/plan")}},
        {"so does the applet rm", "busybox rm mv", {REMOVE(.path = "/plan")}},
        {"so does an unknown program", NULL, {REMOVE(.path = "/plan")}},

        {"git's command is not an argument", "git -C rm checkout topics/clean", {STEP(UNLINK, PRETEND_IF_REFUSED)}},
        {"git's command follows its options", "git -c a=b --no-pager clean", {REMOVE()}},
        {"git stops at any failure", "git apply stash", {REMOVE(.path = A), FAIL(A)}},

        {"a recursive removal stays stopped without /proc", NULL,
                {STEP(UNLINK, GO_ON, .path = "/sentinel"), REMOVE(.process = OTHER),
                        STEP(UNLINK, REFUSE, .reason = "recursively", .idle_ms = 60000)}},
        {"tar replaces what the cluster keeps", "tar x",
                {STEP(LOOKUP, GO_ON, .path = "/kept", .syscall = SYSCALL_CREATE_EXCLUSIVE),
                        STEP(UNLINK, PRETEND_DONE, .path = "/kept"),
                        STEP(LOOKUP, PRETEND_ABSENT, .path = "/kept", .syscall = SYSCALL_CREATE_EXCLUSIVE),
                        STEP(CREATE, GO_ON, .path = "/kept", .flags = O_EXCL), REMOVE(.path = "/kept")}},
        {"a consumed marker ends with a new topic", "python3",
                {STEP(CREATE, GO_ON, GONE_MARKER, .outcome = OUTCOME_CONSUMED),
                        STEP(LOOKUP, PRETEND_FILE, GONE_MARKER, .syscall = SYSCALL_SET_ATTRIBUTES),
                        STEP(LOOKUP, GO_ON, GONE_MARKER, .syscall = SYSCALL_SET_ATTRIBUTES, .has_new_topic = true)}},
        {"an editor neither writes a stale value back nor removes the file", NULL,
                {FAIL("", .outcome = OUTCOME_STALE), FAIL("", .outcome = OUTCOME_STALE, .process = OTHER),
                        STEP(WRITE, REFUSE, .value = "old\n", .idle_ms = 60000),
                        STEP(UNLINK, REFUSE, .reason = "may not remove"), WRITE(.value = "old\n"), REMOVE()}},
        {"vim's backup does not replace a held write", "vim",
                {FAIL("", .outcome = OUTCOME_HELD), STEP(WRITE, PRETEND_DONE, .value = "old"), WRITE(.value = "old")}},
        {"but a shell's write does", "bash", {FAIL("", .outcome = OUTCOME_HELD), WRITE(.value = "old")}},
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
        return (struct path_traits){.flags = PATH_RESTORED};
    if (strcmp(path, "/plan") == 0)
        return (struct path_traits){.flags = PATH_CANCELS};
    return (struct path_traits){.flags = strcmp(path, "/kept") == 0 ? PATH_KEPT : 0};
}

static uint64_t topic_of(struct mirror *mirror, const char *path)
{
    return strcmp(path, A) == 0 ? 0 : topic;
}

static bool is_never(void *ctx, const char *path)
{
    return false;
}

static bool has_ended(pid_t process)
{
    return have_all_ended;
}

static const char *const sentinels[] = {"/sentinel", NULL};
static const struct policy policy = {.guard = true, .sentinels = sentinels, .describe = describe, .topic_of = topic_of};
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

static void assert_restores(struct operation *op, const char *expected)
{
    struct operation failure = *op;
    failure.type = OPERATION_FAILED_WRITE;
    g_autoptr(GPtrArray) paths = rules_judge(history, &failure).paths;
    g_autoptr(GString) restored = g_string_new(NULL);
    for (guint i = 0; paths && i < paths->len; i++) {
        struct removed_file removed;
        if (!rules_take_removal(history, op, paths->pdata[i], &removed))
            continue;
        g_string_append_printf(restored, "%s%s", restored->len > 0 ? " " : "", (char *)paths->pdata[i]);
        assert_ptr_equal(removed.value, old_value);
        bytes_unref(removed.value);
    }
    assert_string_equal(restored->str, expected);
}

static void wait_for(const struct step *s, struct operation *op, int ms)
{
    if (ms == 0)
        return;
    struct process_history *p = history_process(history, op);
    struct process_history *asked =
            s->asked ? history_process(history, &(struct operation){.facts.process = s->asked}) : p;
    history_begin_wait(history, p);
    for (int i = 0; i < s->questions; i++) {
        history_begin_wait(history, asked);
        history_count_question(history, asked, 1);
    }
    pass_time(ms);
    for (int i = 0; i < s->questions; i++) {
        history_count_question(history, asked, -1);
        history_end_wait(history, asked);
    }
    history_end_wait(history, p);
}

static void play_step(const struct step *s, size_t number, char **arguments)
{
    g_autoptr(Bytes) value = bytes_from_string(s->value ?: "new");
    pid_t process = s->process == UNIDENTIFIED ? 0 : s->process ?: 100;
    char *program = arguments ? arguments[0] : NULL;
    topic += s->has_new_topic;
    struct operation op = {.type = s->type,
            .mount = &mount,
            .file = {.path = s->path ?: T, .exists = !s->is_missing, .ino = s->is_missing ? 0 : 2},
            .flags = s->flags,
            .why = s->type == OPERATION_FAILED_LOOKUP ? "why" : NULL,
            .value = value,
            .old_value = old_value,
            .handle = number,
            .topic = topic,
            .thread = s->thread ?: process,
            .facts = {s->started, program, arguments, .process = process, .syscall = s->syscall,
                    .is_vim = program_is(program, PROGRAM_VIM)}};
    mount.is_polled = s->is_polled;
    pass_time(s->idle_ms);
    wait_for(s, &op, s->busy_ms);
    struct ruling r = rules_judge(history, &op);
    g_autofree char *reason = r.reason;
    if (r.type != s->ruling)
        fail_msg("step %zu: the ruling is %d, want %d", number, r.type, s->ruling);
    if (s->reason)
        assert_true(*s->reason ? reason && strstr(reason, s->reason) : !reason);
    if (s->waits_ms > 0)
        op.began_ms = history_real_clock(history, history_process(history, &op));
    wait_for(s, &op, s->waits_ms);
    if (s->restores)
        assert_restores(&op, s->restores);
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

/* ---- the states of a removal ---- */

#define GOES(from, event, to) {REMOVAL_##from, ON_##event, REMOVAL_##to}

/* Besides these, only the three events that need no earlier state may change a state. */
static const struct {
    enum removal_state from;
    enum removal_event event;
    enum removal_state to;
} transitions[] = {GOES(DONE, ANY_CHANGE, NONE), GOES(HELD, ANY_CHANGE, NONE), GOES(PRETENDED, ANY_CHANGE, NONE),
        GOES(HELD_PRETENDED, ANY_CHANGE, NONE),

        GOES(NONE, PRETENDED, PRETENDED), GOES(HELD, PRETENDED, HELD_PRETENDED), GOES(RESTORED, PRETENDED, KEPT),
        GOES(RESTORED_HIDDEN, PRETENDED, KEPT),

        GOES(PRETENDED, CREATED, NONE), GOES(HELD_PRETENDED, CREATED, HELD), GOES(RESTORED_HIDDEN, CREATED, REOPENED),
        GOES(KEPT, CREATED, REOPENED),

        GOES(DONE, FAILED_WRITE, RESTORED), GOES(HELD, FAILED_WRITE, RESTORED), GOES(REOPENED, FAILED_WRITE, RESTORED),
        GOES(HELD_PRETENDED, FAILED_WRITE, RESTORED_HIDDEN),

        GOES(DONE, FAILED_CREATE, RESTORED_HIDDEN), GOES(HELD, FAILED_CREATE, RESTORED),
        GOES(REOPENED, FAILED_CREATE, RESTORED), GOES(HELD_PRETENDED, FAILED_CREATE, RESTORED_HIDDEN)};

static void a_removal_makes_only_the_listed_transitions(void **state)
{
    for (enum removal_state from = 0; from < G_N_ELEMENTS(removal_next); from++) {
        enum removal_state expected[G_N_ELEMENTS(removal_next[0])];
        for (size_t event = 0; event < G_N_ELEMENTS(expected); event++)
            expected[event] = from;
        expected[ON_REMOVED] = REMOVAL_DONE;
        expected[ON_HELD] = REMOVAL_HELD;
        expected[ON_OWN_CHANGE] = REMOVAL_NONE;
        for (size_t i = 0; i < G_N_ELEMENTS(transitions); i++)
            if (transitions[i].from == from)
                expected[transitions[i].event] = transitions[i].to;
        assert_memory_equal(removal_next[from], expected, sizeof expected);
    }
}

static void a_kept_file_counts_and_lasts_until_it_is_created_again(void **state)
{
    struct operation op = {.facts.process = 100};
    struct history_entry *removal = history_add(history, &op, OPERATION_UNLINK, T);
    history_note_removal(history, removal, ON_REMOVED);
    history_note_removal(history, removal, ON_FAILED_WRITE);
    history_note_removal(history, removal, ON_PRETENDED);
    history_note_removal(history, removal, ON_PRETENDED);
    assert_int_equal(history_count_kept(history), 1);
    pass_time(HISTORY_RECENT_MS + 1);
    assert_ptr_equal(history_find(history, &op, OPERATION_UNLINK, T), removal);
    history_note_removal(history, removal, ON_CREATED);
    assert_int_equal(history_count_kept(history), 0);
    assert_null(history_find(history, &op, OPERATION_UNLINK, T));
}

/* A write that saw the removal would wait for a restoration that never comes. */
static void only_a_close_sees_a_removal_that_is_too_old(void **state)
{
    struct operation op = {.type = OPERATION_WRITE, .file.path = T, .facts.process = 100};
    history_note_removal(history, history_add(history, &op, OPERATION_UNLINK, T), ON_REMOVED);
    wait_for(&(struct step){0}, &op, 15001);
    assert_int_equal(rules_removal(history, &op), REMOVAL_NONE);
    op.type = OPERATION_CLOSE;
    assert_int_equal(rules_removal(history, &op), REMOVAL_DONE);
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
    struct CMUnitTest tests[4 + G_N_ELEMENTS(rows)] = {cmocka_unit_test(a_removal_makes_only_the_listed_transitions),
            cmocka_unit_test_setup_teardown(a_kept_file_counts_and_lasts_until_it_is_created_again, setup, teardown),
            cmocka_unit_test_setup_teardown(only_a_close_sees_a_removal_that_is_too_old, setup, teardown),
            cmocka_unit_test_setup_teardown(the_history_is_bounded_and_ends_with_its_processes, setup, teardown)};
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++)
        tests[4 + i] = (struct CMUnitTest){rows[i].name, play_row, setup, teardown, (void *)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
