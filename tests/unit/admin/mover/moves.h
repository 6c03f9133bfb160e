#pragma once
/* Plans and throttles on the fake cluster. */
#include <string.h>
#include "controller/admin/moves/reconciler.h"
#include "tests/fixture/fake/handlers.h"
#include "tests/fixture/fake/mount.h"
#include "tests/fixture/fake/request_text.h"

void __wrap_controller_thread_feed(void *thread, const struct commit *commit);

/* The observing controller has a thread of its own, for which `.state/settled` would wait in real time. */
void __wrap_controller_thread_feed(void *thread, const struct commit *commit) // NOLINT(misc-definitions-in-headers)
{
}

/* `moves` reads like "0:2 1:34", which moves partition 0 to broker 2, and partition 1 to brokers 3 and 4. */
static inline int apply(const char *topic, const char *moves)
{
    g_auto(GStrv) words = g_strsplit(moves, " ", -1);
    g_autoptr(GString) plan = g_string_new("{'version':1,'partitions':[");
    for (char **word = words; *word; word++) {
        const char *target = strchr(*word, ':') + 1;
        g_string_append_printf(plan, "%s{'topic':'%s','partition':%.*s,'replicas':[", word > words ? "," : "", topic,
                (int)(target - 1 - *word), *word);
        for (const char *broker = target; *broker; broker++)
            g_string_append_printf(plan, "%s%c", broker > target ? "," : "", *broker);
        g_string_append(plan, "]}");
    }
    return fs_write(REASSIGN_PARTITIONS, g_string_append(plan, "]}")->str);
}

static inline const char *list_of(const char *topic, int side)
{
    return fake_config(fake_format("topics/%s", topic), throttle_list_keys[side]);
}

static inline const char *rate_of(int broker, int side)
{
    return fake_config(fake_format("brokers/%d", broker), throttle_rate_keys[side]);
}

static inline void set_list(const char *topic, int side, const char *list)
{
    fake_set_config(fake_format("topics/%s", topic), throttle_list_keys[side], list);
}

static inline void set_rate(int broker, int side, const char *rate)
{
    fake_set_config(fake_format("brokers/%d", broker), throttle_rate_keys[side], rate);
}

/* Does Kafka limit both ends of the partition's move? */
static inline bool is_throttled(const char *topic, int partition)
{
    const struct fake_partition *p = fake_partition(topic, partition);
    for (const char *broker = p->replicas; *broker; broker++) {
        int side = strchr(p->adding, *broker) ? THROTTLE_FOLLOWER : THROTTLE_LEADER;
        const char *list = fake_format(",%s,", list_of(topic, side) ?: "");
        bool is_listed = strcmp(list, ",*,") == 0 || strstr(list, fake_format(",%d:%c,", partition, *broker));
        if (!is_listed || !rate_of(*broker - '0', side))
            return false;
    }
    return true;
}

/* Another client starts a throttled move from one broker to one other. */
static inline void move_throttled(
        const char *topic, int partition, const char *target, const char *rate, bool with_star)
{
    struct fake_partition *p = fake_partition(topic, partition);
    set_list(topic, THROTTLE_LEADER, with_star ? "*" : fake_format("%d:%s", partition, p->replicas));
    set_list(topic, THROTTLE_FOLLOWER, with_star ? "*" : fake_format("%d:%s", partition, target));
    for (int side = 0; side < THROTTLE_SIDES; side++) {
        set_rate(*p->replicas - '0', side, rate);
        set_rate(*target - '0', side, rate);
    }
    fake_move(p, target);
}

/* ---- for the tests of one mount, whose topic is t ---- */

/* These tests judge by the state of the cluster, and not by the requests. */
static inline int forgetful_teardown(void **state)
{
    fake.before = fake.after = NULL;
    g_string_truncate(fake.writes, 0);
    return fake_teardown(state);
}
#define MOVES_TEST(test) cmocka_unit_test_setup_teardown(test, setup, forgetful_teardown)

static inline int set_throttle(const char *rate)
{
    return fs_append(THROTTLE_FILE, fake_format("%s\n", rate));
}

static inline int set_max_moves(const char *limit)
{
    return fs_append(MAX_MOVES_FILE, fake_format("%s\n", limit));
}

/* The partitions of t that the cluster is moving, such as "02". */
static inline const char *running(void)
{
    const char *indexes = "";
    WIRE_FOREACH (p, fake_topic("t")->partitions)
        if (*p->adding)
            indexes = fake_format("%s%d", indexes, p->index);
    return indexes;
}

static inline void finish(const char *topic, int partition)
{
    fake_finish_move(fake_partition(topic, partition));
}

/* All rates and the lists of t, such as "1=700/- 2=5 t=0:1/0:2". A broker's two rates stand once if they are equal. */
static inline const char *throttles(void)
{
    const char *text = "";
    for (const char *broker = fake.brokers; *broker; broker++) {
        const char *leader = rate_of(*broker - '0', THROTTLE_LEADER),
                   *follower = rate_of(*broker - '0', THROTTLE_FOLLOWER);
        if (g_strcmp0(leader, follower) != 0)
            text = fake_format("%s %c=%s/%s", text, *broker, leader ?: "-", follower ?: "-");
        else if (leader)
            text = fake_format("%s %c=%s", text, *broker, leader);
    }
    const char *leaders = list_of("t", THROTTLE_LEADER), *followers = list_of("t", THROTTLE_FOLLOWER);
    if (leaders || followers)
        text = fake_format("%s t=%s/%s", text, leaders ?: "-", followers ?: "-");
    return *text ? text + 1 : text;
}

static inline unsigned count_of(const char *text, const char *part)
{
    unsigned n = 0;
    for (const char *at = text; (at = strstr(at, part)); at++)
        n++;
    return n;
}

#define assert_ok(call) (assert_string_equal((call) == 0 ? "" : fs_errors(), ""))
#define assert_lacks(text, part) assert_string_equal(strstr(text, part) ?: "", "")
