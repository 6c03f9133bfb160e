/*
 * Two mounts carry out plans on the fake cluster, beside a third client with a throttled move. Mounts are killed,
 * requests and responses are lost or late, and one client acts while the request of another is on its way.
 *
 *   1. No move runs without its throttle, whoever has started it.
 *   2. No mount exceeds its max_moves.
 *   3. A plan that is written again ends, and leaves no throttle.
 *
 * Kafka cannot change a config conditionally. So rule 1 excuses a move if it meets an edit whose sender had just
 * read the moves, but could not see this one yet. test_throttling.c has the repairs of such a race.
 *
 * Nor does Kafka record who has set a rate. So rule 3 excuses a rate that a mount has restored with a warning. It also
 * excuses the rate of a mount that has ended, if that was kept only for others, or the other mount has found it first.
 *
 * The runs are the same each time. To try others, set RUNS to their number and SEED to the first. TRACE prints them.
 */
#include "tests/fixture/seed.h"
#include "fs/base/clock.h"
#include "tests/unit/admin/mover/moves.h"

enum { PARTITIONS = 4, BROKERS = 4, ACTIONS = 60, FOREIGNER = FAKE_MOUNTS, CLIENTS, MAX_DELAY_MS = 20000 };
/* A reading that is older when the edit is sent excuses nothing. */
enum { MAX_EXCUSE_MS = 2000 };
#define FOREIGN_RATE "7"

static const char *const topics[CLIENTS] = {"a", "b", "foreign"};

/* A write or a step of one client. Events are numbered. */
struct activity {
    unsigned began;
    unsigned read; /* Its last reading of the moves. */
    int64_t read_ms;
    bool is_running, is_raced;
};

struct client_state {
    struct activity activity;
    const char *targets[PARTITIONS];
    int max_moves;
    bool is_killed, must_repeat_plan;
    unsigned visible_since[PARTITIONS];
    bool is_excused[PARTITIONS];
    bool has_shared[BROKERS + 1]; /* Another client's move has used the broker during this mount. */
};

struct late_request {
    struct fake_call call;
    int client;
    struct activity activity;
    int64_t due_ms;
};

static struct {
    GRand *dice;
    struct client_state clients[CLIENTS];
    GArray *late;
    int actor;
    unsigned events;
    bool has_faults, has_races;
    const char *broken_rule;
    bool may_keep_rate[BROKERS + 1];
    bool has_left_rate[FAKE_MOUNTS][BROKERS + 1]; /* The mount has ended, and the rate has not gone since. */
} sim;

static unsigned moves_started, moves_excused;

static int roll(int n)
{
    return g_rand_int_range(sim.dice, 0, n);
}

G_GNUC_PRINTF(1, 2) static void trace(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);
    va_end(args);
    if (getenv("TRACE"))
        print_message("%6" G_GINT64_FORMAT " %s\n", monotonic_ms() - fake.began_monotonic_ms, g_strchomp(text));
}

void __wrap_log_line(int level, const char *format, ...);

/* The system log would get a line for each edit. */
void __wrap_log_line(int level, const char *format, ...)
{
}

/* ---- the rules ---- */

static void require(bool holds, const char *rule, const char *subject, int number)
{
    if (!holds && !sim.broken_rule) {
        sim.broken_rule = fake_format("%s: %s %d", rule, subject, number);
        trace("BROKEN: %s", sim.broken_rule);
    }
}

static void check_rules(void)
{
    for (int c = 0; c < CLIENTS; c++) {
        int copies[BROKERS + 1] = {0};
        for (int i = 0; i < PARTITIONS; i++) {
            const struct fake_partition *p = fake_partition(topics[c], i);
            require(!*p->adding || sim.clients[c].is_excused[i] || is_throttled(topics[c], i),
                    "a move runs without its throttle", topics[c], i);
            for (const char *broker = p->adding; *broker; broker++)
                copies[*broker - '0']++;
        }
        for (int broker = 1; broker <= BROKERS; broker++)
            require(copies[broker] <= sim.clients[c].max_moves, "max_moves is exceeded", topics[c], broker);
    }
}

static void check_end(void)
{
    for (int c = 0; c < FAKE_MOUNTS; c++) {
        for (int i = 0; i < PARTITIONS; i++)
            require(strcmp(fake_partition(topics[c], i)->replicas, sim.clients[c].targets[i]) == 0,
                    "the plan has not ended", topics[c], i);
        for (int side = 0; side < THROTTLE_SIDES; side++)
            require(!*(list_of(topics[c], side) ?: ""), "a list is left", topics[c], side);
    }
    for (int broker = 1; broker <= BROKERS; broker++)
        for (int side = 0; side < THROTTLE_SIDES; side++)
            require(!rate_of(broker, side) || sim.may_keep_rate[broker], "a rate is left", "broker", broker);
}

/* ---- requests ---- */

static void note_edit(int editor, const struct activity *activity)
{
    for (int c = 0; c < CLIENTS; c++) {
        struct client_state *client = &sim.clients[c];
        bool is_same_activity = c == editor && client->activity.began == activity->began;
        client->activity.is_raced |= client->activity.is_running && !is_same_activity;
        for (int i = 0; !is_same_activity && i < PARTITIONS; i++)
            client->is_excused[i] |= client->visible_since[i] > activity->read;
    }
    for (guint i = 0; i < sim.late->len; i++) {
        struct late_request *late = &g_array_index(sim.late, struct late_request, i);
        late->activity.is_raced |= late->client != editor;
    }
}

static void note_sharing(void)
{
    for (int c = 0; c < CLIENTS; c++) {
        for (int i = 0; i < PARTITIONS; i++) {
            const struct fake_partition *p = fake_partition(topics[c], i);
            for (const char *broker = p->replicas; *p->adding && *broker; broker++)
                for (int other = 0; other < FAKE_MOUNTS; other++)
                    sim.clients[other].has_shared[*broker - '0'] |= other != c;
        }
    }
}

static void note_move(int c, int partition, bool is_raced)
{
    note_sharing();
    for (const char *broker = fake_partition(topics[c], partition)->replicas; c < FAKE_MOUNTS && *broker; broker++)
        sim.may_keep_rate[*broker - '0'] |= sim.has_left_rate[1 - c][*broker - '0'];
    sim.clients[c].visible_since[partition] = ++sim.events;
    sim.clients[c].is_excused[partition] = is_raced;
    moves_started++;
    moves_excused += is_raced;
}

static void note_applied(const struct fake_call *call, int client, const struct activity *activity)
{
    g_autoptr(GString) line = g_string_new(NULL);
    append_request_line(line, call->request, call->request->versions.last, call->body);
    trace("  %s: %s", topics[client], line->str);
    if (call->request == &IncrementalAlterConfigsRequest_message) {
        note_edit(client, activity);
        for (int broker = 1; broker <= BROKERS; broker++)
            for (int c = 0; c < FAKE_MOUNTS; c++)
                sim.has_left_rate[c][broker] &= rate_of(broker, THROTTLE_LEADER) != NULL;
    } else {
        const struct AlterPartitionReassignmentsRequest *body = call->body;
        WIRE_FOREACH (p, body->Topics.items->Partitions)
            note_move(client, p->PartitionIndex, activity->is_raced);
    }
    check_rules();
}

static bool is_change(const struct fake_call *call)
{
    return call->request == &IncrementalAlterConfigsRequest_message ||
           call->request == &AlterPartitionReassignmentsRequest_message;
}

static void lose_or_delay(struct fake_call *call)
{
    struct client_state *client = &sim.clients[sim.actor];
    if (call->request == &ListPartitionReassignmentsRequest_message) {
        client->activity.read = ++sim.events;
        client->activity.read_ms = monotonic_ms();
    }
    if (!is_change(call))
        return;
    int fate = sim.has_faults ? roll(40) : -1;
    if (fate == 0 && !client->is_killed) {
        trace("  %s is killed", topics[sim.actor]);
        client->is_killed = true;
    }
    if (fate == 1 && !client->is_killed) {
        trace("  a request of %s is late", topics[sim.actor]);
        const struct late_request late = {*call, sim.actor, client->activity, monotonic_ms() + roll(MAX_DELAY_MS)};
        g_array_append_val(sim.late, late);
    }
    if (client->is_killed || fate == 1 || fate == 2)
        call->err = ETIMEDOUT;
}

static void lose_response(struct fake_call *call)
{
    if (!is_change(call))
        return;
    note_applied(call, sim.actor, &sim.clients[sim.actor].activity);
    if (sim.has_faults && roll(20) == 0) {
        trace("  the response is lost");
        call->err = ETIMEDOUT;
    }
}

/* Those of one client arrive at once, and the others if they are due. */
static void deliver_late_requests(int of_client)
{
    for (guint i = 0; i < sim.late->len;) {
        struct late_request late = g_array_index(sim.late, struct late_request, i);
        if (late.client != of_client && late.due_ms > monotonic_ms()) {
            i++;
            continue;
        }
        g_array_remove_index(sim.late, i);
        trace("a late request arrives");
        fake_handler_of(late.call.request)->respond(&late.call);
        note_applied(&late.call, late.client, &late.activity);
    }
}

/* ---- what clients do ---- */

static void finish_a_move(void)
{
    int c = roll(CLIENTS), i = roll(PARTITIONS);
    struct fake_partition *p = fake_partition(topics[c], i);
    if (*p->adding)
        trace("%s-%d ends", topics[c], i);
    fake_finish_move(p);
}

static void write_plan(int c)
{
    g_autoptr(GString) moves = g_string_new(NULL);
    for (int i = 0; i < PARTITIONS; i++)
        g_string_append_printf(moves, "%s%d:%s", i > 0 ? " " : "", i, sim.clients[c].targets[i]);
    trace("%s writes %s", topics[c], moves->str);
    int err = apply(topics[c], moves->str);
    sim.clients[c].must_repeat_plan = err != 0;
    trace("  %s: %s", topics[c], g_strerror(err));
}

static void write_rate(int c)
{
    const char *rate = fake_format("%dK\n", 1 + roll(3));
    trace("%s sets %s", topics[c], rate);
    fs_append(THROTTLE_FILE, rate);
}

static void mount_with_limits(int c)
{
    sim.clients[c].is_killed = false;
    fake_mount(MOUNT_WRITE);
    write_rate(c);
    assert_int_equal(fs_append(MAX_MOVES_FILE, fake_format("%d\n", sim.clients[c].max_moves)), 0);
}

static void note_warnings(void)
{
    for (int broker = 1; broker <= BROKERS; broker++)
        if (strstr(fs_errors(), fake_format("/config/brokers/%d: the earlier rate", broker)))
            sim.may_keep_rate[broker] = true;
}

static void excuse_shared_rates(int c)
{
    const char *items = fake_format(
            "%s,%s", list_of(topics[c], THROTTLE_LEADER) ?: "", list_of(topics[c], THROTTLE_FOLLOWER) ?: "");
    for (int broker = 1; broker <= BROKERS; broker++) {
        bool is_listed = strstr(items, fake_format(":%d", broker));
        sim.may_keep_rate[broker] |=
                sim.clients[c].has_shared[broker] && !is_listed && rate_of(broker, THROTTLE_LEADER);
        sim.clients[c].has_shared[broker] = false;
        sim.has_left_rate[c][broker] = rate_of(broker, THROTTLE_LEADER);
    }
    note_sharing();
}

static void remount(int c)
{
    trace("%s is mounted again", topics[c]);
    deliver_late_requests(c);
    fake_stop_mount();
    note_warnings();
    fake_unmount();
    deliver_late_requests(c);
    excuse_shared_rates(c);
    mount_with_limits(c);
    sim.clients[c].must_repeat_plan = true;
}

static void take_step(int c)
{
    fake_step();
}

/* The old plan is finished first, because only the same plan can find what a killed mount has left. */
static void write_new_plan(int c)
{
    struct client_state *client = &sim.clients[c];
    bool is_finished = !client->must_repeat_plan && !list_of(topics[c], THROTTLE_LEADER) && sim.late->len == 0;
    for (int i = 0; i < PARTITIONS; i++)
        is_finished &= strcmp(fake_partition(topics[c], i)->replicas, client->targets[i]) == 0;
    for (int i = 0; is_finished && i < PARTITIONS; i++)
        client->targets[i] = fake_format("%d", 1 + roll(BROKERS));
    write_plan(c);
}

static void act_as(int c, void (*action)(int c))
{
    struct client_state *client = &sim.clients[c];
    if (client->activity.is_running)
        return;
    int outer = sim.actor, selected = fake_select(c);
    sim.actor = c;
    client->activity.began = ++sim.events;
    client->activity.is_running = true;
    client->activity.is_raced = false;
    (client->is_killed ? remount : action)(c);
    note_warnings();
    client->activity.is_running = false;
    sim.actor = outer;
    fake_select(selected);
}

static bool is_any_move_running(void)
{
    for (int c = 0; c < CLIENTS; c++)
        for (int i = 0; i < PARTITIONS; i++)
            if (*fake_partition(topics[c], i)->adding)
                return true;
    return false;
}

static void remove_foreign_rates(void)
{
    for (int broker = 1; broker <= BROKERS; broker++)
        for (int side = 0; side < THROTTLE_SIDES; side++)
            if (g_strcmp0(rate_of(broker, side), FOREIGN_RATE) == 0)
                set_rate(broker, side, NULL);
}

/* Like Kafka's tool, it does not look at the rates that it replaces. */
static void act_as_foreigner(void)
{
    const struct fake_partition *p = fake_partition(topics[FOREIGNER], 0);
    const char *target = fake_format("%d", 1 + roll(BROKERS));
    if (!is_any_move_running() && sim.actor < 0 && sim.late->len == 0)
        remove_foreign_rates();
    if (*p->adding || strcmp(p->replicas, target) == 0)
        return;
    trace("the foreign move goes from %s to %s", p->replicas, target);
    move_throttled(topics[FOREIGNER], 0, target, FOREIGN_RATE, /* with_star= */ roll(2));
    note_move(FOREIGNER, 0, /* is_raced= */ false);
}

static void pass_time(int ms)
{
    g_usleep((gulong)ms * 1000);
    deliver_late_requests(-1);
}

static void act(void)
{
    int what = roll(40), c = roll(FAKE_MOUNTS);
    if (what < 12)
        for (int steps = 1 + roll(8); steps > 0; steps--)
            act_as(c, take_step);
    else if (what < 24)
        for (int moves = 1 + roll(6); moves > 0; moves--)
            finish_a_move();
    else if (what < 32)
        pass_time(sim.actor < 0 ? roll(3000) : roll(300));
    else if (what < 36)
        act_as(c, write_new_plan);
    else if (what < 38)
        act_as_foreigner();
    else if (what < 39)
        act_as(c, write_rate);
    else if (sim.actor < 0) {
        sim.clients[c].is_killed |= roll(2);
        act_as(c, remount);
    }
}

static void act_meanwhile(void)
{
    struct activity *sender = &sim.clients[sim.actor].activity;
    if (monotonic_ms() - sender->read_ms > MAX_EXCUSE_MS)
        sender->read = ++sim.events;
    if (sim.has_races && roll(4) == 0)
        act();
    else if (roll(4) == 0)
        finish_a_move();
}

/* ---- a run ---- */

static void take_due_steps(int c)
{
    for (int steps = 0; fake_step() == 0; steps++)
        assert_true(steps < 1000);
}

static void run_calmly(int seconds)
{
    for (int second = 0; second < seconds; second += 2) {
        for (int c = 0; c < CLIENTS; c++)
            for (int i = 0; i < PARTITIONS; i++)
                fake_finish_move(fake_partition(topics[c], i));
        for (int c = 0; c < FAKE_MOUNTS; c++)
            act_as(c, take_due_steps);
        pass_time(2000);
    }
}

static void heal(void)
{
    trace("the faults end");
    sim.has_faults = sim.has_races = false;
    for (int c = 0; c < FAKE_MOUNTS; c++)
        deliver_late_requests(c);
    for (int c = 0; c < FAKE_MOUNTS; c++) {
        act_as(c, take_step);
        act_as(c, write_plan);
    }
    run_calmly(60);
    remove_foreign_rates();
}

/* Returns the first rule that was broken, or NULL. */
static char *simulate(uint32_t seed)
{
    g_autoptr(GRand) dice = g_rand_new_with_seed(seed);
    g_autoptr(GArray) late = g_array_new(FALSE, FALSE, sizeof(struct late_request));
    sim = (__typeof__(sim)){.dice = dice, .late = late, .actor = -1};
    fake_begin();
    for (int c = 0; c < CLIENTS; c++) {
        fake_add_topic(topics[c], PARTITIONS, "1", 10);
        sim.clients[c].max_moves = 1 + roll(2);
        for (int i = 0; i < PARTITIONS; i++)
            sim.clients[c].targets[i] = "1";
    }
    fake.omits_defaults = true;
    fake.before = lose_or_delay;
    fake.after = lose_response;
    fake.meanwhile = act_meanwhile;
    for (int c = 0; c < FAKE_MOUNTS; c++) {
        act_as(c, mount_with_limits);
        act_as(c, write_new_plan);
    }
    sim.has_faults = roll(4) > 0;
    sim.has_races = roll(2);
    for (int i = 0; i < ACTIONS; i++)
        act();
    heal();
    check_end();
    char *broken_rule = g_strdup(sim.broken_rule);
    fake.before = fake.after = NULL;
    g_string_truncate(fake.writes, 0);
    fake_teardown(NULL);
    return broken_rule;
}

static void moves_keep_their_limits_and_leave_nothing(void **state)
{
    const char *wanted = getenv("RUNS");
    uint32_t first = wanted ? test_seed() : 1, runs = wanted ? g_ascii_strtoull(wanted, NULL, 10) : 60;
    unsigned failures = 0;
    for (uint32_t i = 0; i < runs; i++) {
        g_autofree char *broken_rule = simulate(first + i);
        if (broken_rule)
            print_error("SEED=%u RUNS=1: %s\n", first + i, broken_rule);
        failures += broken_rule != NULL;
    }
    print_message("%u moves were started, and %u of them were excused\n", moves_started, moves_excused);
    assert_int_equal(failures, 0);
    assert_true(runs == 1 || moves_started > 2 * moves_excused);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(moves_keep_their_limits_and_leave_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
