/* The plans of `.state/plans`, on random clusters and on chosen ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include "tests/fixture/seed.h"
#include "tests/unit/admin/plans_fixture.h"

static GRand *generator;
static int rounds;

/* ---- random clusters ---- */

static int below(int n)
{
    return g_rand_int_range(generator, 0, n);
}

static int count_in(const struct cluster *c, enum condition condition)
{
    int n = 0;
    EACH_BROKER (b, c)
        n += c->condition[b] == condition;
    return n;
}

static bool same_rack(const struct cluster *c, int a, int b)
{
    return a == b || (c->rack[a] && c->rack[a] == c->rack[b] && c->condition[a] != DOWN && c->condition[b] != DOWN);
}

static int in_rack(const struct cluster *c, const struct partition *p, int broker)
{
    int n = 0;
    for (int k = 0; k < p->n; k++)
        n += same_rack(c, p->on[k], broker);
    return n;
}

static bool racks_are_equal(const struct cluster *c)
{
    int size[MAX_BROKERS] = {0}, last = 0;
    EACH_BROKER (a, c) {
        if (c->condition[a] != USABLE)
            continue;
        EACH_BROKER (b, c)
            size[a] += c->condition[b] == USABLE && same_rack(c, a, b);
        if (last && size[a] != last)
            return false;
        last = size[a];
    }
    return true;
}

/* Some brokers are new and empty. The leader runs, and other replicas may lag. */
static void add_random_partition(struct cluster *c, int topic, int factor, int used, bool respects_racks)
{
    struct partition p = {0};
    for (int tries = 0; p.n < factor; tries++) {
        int b = p.n == 0 && below(2) ? 0 : below(used);
        if (!holds(&p, b) && (!respects_racks || in_rack(c, &p, b) <= tries / 50))
            p.on[p.n++] = b;
    }
    int leader = p.on[below(3) ? 0 : below(factor)];
    if (c->condition[leader] == DOWN)
        return;
    struct partition *added = add(c, topic, factor, p.on);
    added->leader = leader;
    EACH_BROKER (b, c)
        if (b != leader && (c->condition[b] == DOWN || below(8) == 0))
            added->isr &= ~(1U << b);
}

static struct cluster random_cluster(void)
{
    struct cluster c = {0};
    int racks = 2 + below(3), kind = below(5), factor = below(2) ? 1 + below(4) : 0;
    c.n_brokers = kind == 1 || kind == 2 ? racks * (1 + below(3)) : 2 + below(MAX_BROKERS - 1);
    EACH_BROKER (b, &c)
        c.rack[b] = kind == 0 ? 0 : kind <= 2 ? 1 + b % racks : below(racks) + (kind == 3);
    for (int n = below(3) ? 0 : 1 + below(2); n > 0; n--)
        c.condition[1 + below(c.n_brokers - 1)] = below(2) ? CORDONED : DOWN;
    int used = below(2) ? c.n_brokers : 1 + below(c.n_brokers);
    bool respects_racks = below(4) > 0;
    for (int topic = 0, n = 1 + below(6); topic < n; topic++) {
        int its_factor = factor ? factor : 1 + below(4);
        for (int left = 1 + below(20); left > 0; left--)
            add_random_partition(&c, topic, MIN(its_factor, used), used, respects_racks);
    }
    return c;
}

/* ---- what every plan must keep ---- */

static struct cluster expect(struct outcome o, int err)
{
    assert_int_equal(o.err, err);
    return o.after;
}

static void assert_empty(struct outcome o)
{
    assert_int_equal(o.err, 0);
    assert_int_equal(o.entries, 0);
}

static int count_racks(const struct cluster *c, const struct partition *p)
{
    int n = 0;
    for (int k = 0; k < p->n; k++) {
        bool is_first = c->condition[p->on[k]] != DOWN;
        for (int before = 0; before < k; before++)
            is_first &= !same_rack(c, p->on[before], p->on[k]);
        n += is_first;
    }
    return n;
}

static void assert_valid(const struct cluster *c, const struct partition *was, const struct partition *p, int factor)
{
    assert_int_equal(p->n, factor);
    assert_int_equal(__builtin_popcount(set_of(p)), factor);
    bool is_unchanged = was->n == p->n && memcmp(was->on, p->on, (size_t)p->n * sizeof *p->on) == 0;
    assert_true(replicas_in(c, p, USABLE) == set_of(p) || (is_left_out(c, was) && is_unchanged));
}

/* No replica that is free to move (a bit for its broker) has an emptier rack to go to. */
static void assert_spread(const struct cluster *c, const struct partition *p, unsigned free)
{
    free = is_left_out(c, p) ? 0 : free;
    EACH_BROKER (from, c)
        EACH_BROKER (to, c)
            if (holds(p, from) && free >> from & 1 && c->condition[from] == USABLE && !holds(p, to) &&
                    c->condition[to] == USABLE)
                assert_true(in_rack(c, p, from) <= in_rack(c, p, to) + 1);
}

/* ---- balance ---- */

static void assert_even(const struct cluster *c)
{
    int replicas[MAX_BROKERS], leaders[MAX_BROKERS];
    bool racks_allow = racks_are_equal(c) && count_in(c, CORDONED) == 0;
    EACH_BROKER (b, c) {
        replicas[b] = count_on(c, -1, b, false);
        leaders[b] = count_on(c, -1, b, true);
    }
    EACH_BROKER (a, c)
        EACH_BROKER (b, c) {
            if (c->condition[a] != USABLE || c->condition[b] != USABLE)
                continue;
            if (racks_allow || (same_rack(c, a, b) && count_in(c, CORDONED) == 0)) {
                assert_true(replicas[a] <= replicas[b] + 1);
                assert_true(leaders[a] <= leaders[b] + 1);
            }
            if (replicas[a] > replicas[b] + 1)
                EACH_PARTITION (p, c)
                    assert_true(
                            is_left_out(c, p) || !holds(p, a) || holds(p, b) || in_rack(c, p, b) >= in_rack(c, p, a));
        }
}

static int descending(const void *a, const void *b)
{
    return *(const int *)b - *(const int *)a;
}

/* No plan copies less that gives these counts, to whichever brokers, and uses as many racks. */
static int lower_bound(const struct cluster *before, const struct cluster *after)
{
    int had[MAX_BROKERS], has[MAX_BROKERS], n = 0, for_counts = 0, for_racks = 0;
    EACH_BROKER (b, before)
        if (before->condition[b] == USABLE) {
            had[n] = count_on(before, -1, b, false);
            has[n++] = count_on(after, -1, b, false);
        }
    qsort(had, n, sizeof(int), descending);
    qsort(has, n, sizeof(int), descending);
    for (int i = 0; i < n; i++)
        for_counts += MAX(has[i] - had[i], 0);
    for (int i = 0; i < before->n_partitions; i++)
        for_racks += count_racks(after, &after->partitions[i]) - count_racks(before, &before->partitions[i]);
    return MAX(for_counts, for_racks);
}

static int count_copies(const struct cluster *before, const struct cluster *after)
{
    int n = 0;
    for (int i = 0; i < before->n_partitions; i++)
        n += __builtin_popcount(set_of(&after->partitions[i]) & ~set_of(&before->partitions[i]));
    return n;
}

/* One factor, no racks and no unusable broker. */
static bool is_plain(const struct cluster *c)
{
    EACH_PARTITION (p, c)
        if (p->n != c->partitions[0].n)
            return false;
    EACH_BROKER (b, c)
        if (c->rack[b] || c->condition[b] != USABLE)
            return false;
    return true;
}

static void balance_evens_out_any_cluster(void **state)
{
    long copies[2] = {0}, bounds[2] = {0};
    for (int round = 0; round < rounds; round++) {
        struct cluster before = random_cluster();
        bool possible = true;
        EACH_PARTITION (p, &before)
            possible &= replicas_in(&before, p, DOWN) == 0;
        struct cluster after = expect(balance(&before), possible ? 0 : EBUSY);
        if (!possible)
            continue;
        for (int i = 0; i < before.n_partitions; i++) {
            const struct partition *was = &before.partitions[i], *p = &after.partitions[i];
            assert_valid(&after, was, p, was->n);
            assert_true(count_racks(&after, p) >= count_racks(&before, was) || replicas_in(&before, was, CORDONED));
            assert_spread(&after, p, ~0U);
        }
        assert_even(&after);
        assert_empty(balance(&after));
        copies[is_plain(&before)] += count_copies(&before, &after);
        bounds[is_plain(&before)] += lower_bound(&before, &after);
    }
    printf("# copies against the lower bound: %ld to %ld on plain clusters, %ld to %ld on the others\n", copies[1],
            bounds[1], copies[0], bounds[0]);
    assert_true(copies[1] <= bounds[1] * 21 / 20 && copies[0] <= bounds[0] * 5 / 4);
}

static void a_new_broker_gets_its_share_of_each_topic(void **state)
{
    struct cluster c = {.n_brokers = 4};
    for (int topic = 0; topic < 5; topic++)
        for (int i = 0; i < 12; i++)
            ADD(&c, topic, i % 3, (i + 1) % 3);
    struct cluster after = expect(balance(&c), 0);
    assert_int_equal(count_copies(&c, &after), 30);
    for (int topic = 0; topic < 5; topic++)
        EACH_BROKER (b, &c) {
            assert_in_range(count_on(&after, topic, b, false), 5, 7);
            assert_in_range(count_on(&after, topic, b, true), 2, 4);
        }
}

static void uneven_leaders_cost_no_copy(void **state)
{
    struct cluster c = {.n_brokers = 3};
    for (int i = 0; i < 6; i++)
        ADD(&c, 0, 0, 1, 2);
    struct cluster after = expect(balance(&c), 0);
    assert_int_equal(balance(&c).entries, 4);
    assert_int_equal(count_copies(&c, &after), 0);
}

static void leaders_pass_along_a_chain(void **state)
{
    struct cluster c = {.n_brokers = 3};
    ADD(&c, 0, 0, 1);
    ADD(&c, 1, 0);
    ADD(&c, 2, 1, 2);
    struct cluster after = expect(balance(&c), 0);
    assert_int_equal(count_copies(&c, &after), 0);
    assert_even(&after);
}

/* ---- replication factor ---- */

static void assert_resized(const struct cluster *c, const struct partition *was, const struct partition *p, int factor)
{
    unsigned kept = set_of(p) & set_of(was), up = 0;
    EACH_BROKER (b, c)
        up |= (unsigned)(c->condition[b] != DOWN) << b;
    assert_valid(c, was, p, factor);
    if (replicas_in(c, was, CORDONED) != 0) { /* It goes, and the other in-sync replicas are kept first. */
        unsigned in_sync = was->isr & replicas_in(c, was, USABLE);
        assert_int_equal(__builtin_popcount(kept & in_sync), MIN(factor, __builtin_popcount(in_sync)));
        return;
    }
    assert_true(holds(p, was->leader));
    assert_int_equal(__builtin_popcount(kept), MIN(factor, __builtin_popcount(set_of(was) & up)));
    assert_int_equal(__builtin_popcount(kept & was->isr), MIN(factor, __builtin_popcount(was->isr)));
    assert_true(holds(p, was->on[0]) || factor == 1 || !(was->isr >> was->on[0] & 1));
    assert_int_equal(p->on[0], holds(p, was->on[0]) ? was->on[0] : was->leader);
    assert_spread(c, p, ~set_of(was));
    EACH_BROKER (gone, c) /* of two in-sync followers, the one in the fuller rack is dropped */
        for (int k = 1; was->isr >> gone & 1 && !holds(p, gone) && k < p->n; k++)
            assert_true(p->on[k] == was->leader || in_rack(c, p, p->on[k]) <= in_rack(c, p, gone) + 1);
}

static void a_topic_gets_any_factor_that_fits(void **state)
{
    for (int round = 0; round < rounds; round++) {
        struct cluster before = random_cluster();
        if (before.n_partitions == 0)
            continue;
        int topic = before.partitions[below(before.n_partitions)].topic, factor = below(6);
        bool possible = factor > 0;
        EACH_PARTITION (p, &before)
            possible &= p->topic != topic || p->n == factor || count_in(&before, USABLE) >= factor;
        struct cluster after = expect(resize(&before, topic, factor), possible ? 0 : EINVAL);
        if (!possible)
            continue;
        for (int i = 0; i < before.n_partitions; i++) {
            const struct partition *was = &before.partitions[i], *p = &after.partitions[i];
            if (was->topic == topic && was->n != factor)
                assert_resized(&before, was, p, factor);
            else
                assert_memory_equal(was, p, sizeof *p);
        }
        assert_empty(resize(&after, topic, factor));
    }
}

static void an_even_topic_stays_even(void **state)
{
    for (int brokers = 3; brokers <= 7; brokers++)
        for (int factor = 1; factor <= brokers; factor++) {
            struct cluster c = {.n_brokers = brokers};
            for (int i = 0; i < 2 * brokers; i++)
                ADD(&c, 0, i % brokers, (i + 1) % brokers, (i + 2) % brokers);
            for (int i = 0; i < 20; i++)
                ADD(&c, 1, 0);
            struct cluster after = expect(resize(&c, 0, factor), 0);
            EACH_BROKER (b, &c)
                assert_int_equal(count_on(&after, 0, b, false), 2 * factor);
        }
}

/* ---- sizes ---- */

/* A few partitions are far larger than the others, and in every second cluster some disks are small. */
static struct cluster random_cluster_with_sizes(void)
{
    struct cluster c = random_cluster();
    int64_t total = 0;
    EACH_PARTITION (p, &c) {
        p->bytes = below(6) == 0 ? 0 : (1 + below(1000)) << below(8);
        total += p->bytes * p->n;
    }
    bool tight = below(2);
    EACH_BROKER (b, &c)
        if (tight && below(3) > 0)
            c.disk[b] = 1 + bytes_on(&c, b) + total * below(100) / 100 / c.n_brokers;
    return c;
}

static int64_t copied_to(const struct cluster *before, const struct cluster *after, int broker)
{
    int64_t bytes = 0;
    for (int i = 0; i < before->n_partitions; i++)
        if (holds(&after->partitions[i], broker) && !holds(&before->partitions[i], broker))
            bytes += before->partitions[i].bytes;
    return bytes;
}

static bool stays_within_limit(const struct cluster *before, const struct cluster *after, int broker, int64_t more)
{
    return (bytes_on(before, broker) + copied_to(before, after, broker) + more) * 10 <= disk_of(before, broker) * 9;
}

/* Could a copy on this broker have gone to one with room, in a rack that is as good? */
static bool had_choice(const struct cluster *before, const struct cluster *after, int from, unsigned drained)
{
    for (int i = 0; i < before->n_partitions; i++) {
        const struct partition *p = &after->partitions[i];
        if (!holds(p, from) || holds(&before->partitions[i], from) || p->bytes == 0)
            continue;
        EACH_BROKER (to, after) {
            bool eligible = after->condition[to] == USABLE && !(drained >> to & 1) && !holds(p, to) &&
                            (same_rack(after, from, to) || in_rack(after, p, to) < in_rack(after, p, from));
            if (eligible && stays_within_limit(before, after, to, p->bytes))
                return true;
        }
    }
    return false;
}

/* Returns how many disks the plan takes beyond the limit. */
static int assert_space(const struct cluster *before, const struct outcome *o, unsigned drained)
{
    int n = 0;
    EACH_BROKER (b, before) {
        bool beyond = copied_to(before, &o->after, b) > 0 && !stays_within_limit(before, &o->after, b, 0);
        g_autofree char *tight = g_strdup_printf("the copies take a disk of broker %d ", b);
        g_autofree char *full = g_strdup_printf("the copies exceed the free space of broker %d:", b);
        assert_int_equal(strstr(o->said, tight) || strstr(o->said, full), beyond);
        assert_false(beyond && had_choice(before, &o->after, b, drained));
        n += beyond;
    }
    return n;
}

static void a_drain_empties_any_brokers(void **state)
{
    int beyond = 0, lost = 0;
    for (int round = 0; round < rounds; round++) {
        struct cluster before = random_cluster_with_sizes();
        unsigned drained = 0;
        for (int n = 1 + below(3); n > 0; n--)
            drained |= 1U << below(before.n_brokers);
        bool possible = true, loses_rack = false;
        EACH_PARTITION (p, &before) {
            int spare = 0;
            EACH_BROKER (b, &before)
                spare += before.condition[b] == USABLE && !(drained >> b & 1) && !holds(p, b);
            possible &= !(set_of(p) & drained) ||
                        spare >= __builtin_popcount((set_of(p) & drained) | replicas_in(&before, p, CORDONED));
        }
        struct outcome o = drain(&before, drained);
        struct cluster rest = expect(o, possible ? 0 : EINVAL);
        if (!possible)
            continue;
        for (int i = 0; i < before.n_partitions; i++) {
            const struct partition *was = &before.partitions[i], *p = &rest.partitions[i];
            assert_int_equal(__builtin_popcount(set_of(p)), was->n);
            assert_int_equal(set_of(p) & drained, 0);
            unsigned leaving = set_of(was) & drained ? drained | replicas_in(&before, was, CORDONED) : 0;
            for (int k = 0; k < p->n; k++)
                assert_true(leaving >> was->on[k] & 1 ? rest.condition[p->on[k]] == USABLE : p->on[k] == was->on[k]);
            loses_rack |= count_racks(&rest, p) < count_racks(&before, was);
        }
        if (loses_rack || count_in(&before, DOWN) == 0)
            assert_int_equal(strstr(o.said, "lose a rack") != NULL, loses_rack);
        lost += loses_rack;
        beyond += assert_space(&before, &o, drained);
        assert_empty(drain(&rest, drained));
    }
    assert_true(beyond > 0 && lost > 0);
}

static void no_plan_fills_a_disk_while_another_has_room(void **state)
{
    int beyond = 0, held_back = 0;
    for (int round = 0; round < rounds; round++) {
        struct cluster before = random_cluster_with_sizes();
        if (before.n_partitions == 0)
            continue;
        struct outcome o = resize(&before, before.partitions[0].topic, 1 + below(4));
        if (o.err == 0)
            beyond += assert_space(&before, &o, 0);
        o = balance(&before);
        if (o.err != 0)
            continue;
        assert_int_equal(assert_space(&before, &o, 0), 0);
        if (strstr(o.said, "disk") || strstr(o.said, "free space"))
            held_back++;
        else
            assert_empty(balance(&o.after));
    }
    assert_true(beyond > 0 && held_back > 0);
}

static void bytes_are_evened_out_on_any_cluster(void **state)
{
    int moved = 0;
    for (int round = 0; round < rounds; round++) {
        struct cluster before = random_cluster_with_sizes();
        bool known = true;
        EACH_BROKER (b, &before)
            known &= before.condition[b] != DOWN || count_on(&before, -1, b, false) == 0;
        struct outcome o = balance_bytes(&before);
        struct cluster after = expect(o, known ? 0 : ENODATA);
        if (!known)
            continue;
        for (int i = 0; i < before.n_partitions; i++) {
            const struct partition *was = &before.partitions[i], *p = &after.partitions[i];
            assert_valid(&after, was, p, was->n);
            assert_true(count_racks(&after, p) >= count_racks(&before, was));
        }
        int64_t had = 0, has = 0;
        EACH_BROKER (b, &before) {
            had = MAX(had, bytes_on(&before, b));
            has = MAX(has, bytes_on(&after, b));
            assert_true(before.condition[b] == USABLE || bytes_on(&after, b) == bytes_on(&before, b));
        }
        assert_true(has <= had);
        assert_int_equal(assert_space(&before, &o, 0), 0);
        if (!strstr(o.said, "disk"))
            assert_empty(balance_bytes(&after));
        moved += o.entries > 0;
    }
    assert_true(moved > rounds / 3);
}

/* ---- elections ---- */

static void an_election_names_only_what_can_be_elected(void **state)
{
    struct cluster c = {.n_brokers = 3, .condition[2] = DOWN};
    ADD(&c, 0, 0, 1);
    ADD(&c, 0, 0, 1)->leader = 1;
    ADD(&c, 0, 2, 1)->leader = 1;
    ADD(&c, 0, 0, 1)->leader = -1;
    struct partition *lagging = ADD(&c, 0, 0, 1);
    lagging->leader = 1;
    lagging->isr = 1U << 1;
    ADD(&c, 1, 0, 1)->leader = 1;
    g_autoptr(Mirror) tree = tree_of(&c);
    put(tree, NULL, "/admin/delete_topics/t1");
    AUTO_DRAFT d = draft_new(tree);
    assert_int_equal(election_plan(&d), 0);
    g_autofree char *text = draft_text(&d, /* election= */ true);
    assert_string_equal(text, "{\"version\":1,\"partitions\":[{\"topic\":\"t0\",\"partition\":1}]}\n");
    assert_int_equal(d.warnings->len, 2);
    assert_non_null(strstr(d.warnings->pdata[1], "(3)"));
}

/* ---- obstacles and warnings ---- */

/* `want`: a glob for the reason, or for the warnings. */
static void expect_with(const struct cluster *c, const char *path, const char *text, int err, const char *want)
{
    g_autoptr(Mirror) tree = tree_of(c);
    if (path)
        put(tree, text, "%s", path);
    AUTO_DRAFT d = draft_of(c, tree);
    struct outcome o = outcome_of(c, &d, balance_plan(&d));
    assert_int_equal(o.err, err);
    if (!g_pattern_match_simple(want, o.said))
        fail_msg("got '%s', want '%s'", o.said, want);
}

static void expect_balance(const struct cluster *c, int err, const char *want)
{
    expect_with(c, NULL, NULL, err, want);
}

static void balance_tells_what_stands_in_its_way(void **state)
{
    struct cluster c = {.n_brokers = 3};
    expect_balance(&(struct cluster){0}, 0, "");
    ADD(&c, 0, 0, 1);
    ADD(&c, 0, 0, 1);
    expect_balance(&c, 0, "");
    expect_with(&c, "/brokers/topics/u", "{", EINVAL, "cannot read the assignment of u");
    expect_with(&c, "/brokers/topics/u", "{\"partitions\":{\"0\":[0]}}", EBUSY, "u-0 has no leader*");
    expect_with(&c, REASSIGN_PARTITIONS, "{\"partitions\":[{\"topic\":\"t0\",\"partition\":1,\"replicas\":[2]}]}",
            EBUSY, "t0-1 is moving");
    expect_with(&c, "/admin/delete_topics/t0", NULL, 0, "*being deleted, such as t0");
    c.partitions[0].isr = c.partitions[1].isr = 1;
    c.n_brokers = 2;
    expect_balance(&c, 0, "a move can wait * on broker 1 is not*");
    c.n_brokers = 3;
    c.partitions[0].isr = c.partitions[1].isr = 3;
    c.condition[2] = DOWN;
    expect_balance(&c, 0, "");
    c.condition[1] = DOWN;
    expect_balance(&c, EBUSY, "broker 1 has replicas but is down*.state/plans/drain/1");
    expect_with(&c, "/admin/delete_topics/t0", NULL, 0, "*being deleted, such as t0");
    ADD(&c, 1, 2);
    expect_balance(&c, EBUSY, "brokers 1,2 have replicas but are down*.state/plans/drain/1,2");

    c = (struct cluster){.n_brokers = 3, .rack = {1, 2, 2}};
    for (int i = 0; i < 6; i++)
        ADD(&c, 0, 0, 1);
    expect_balance(&c, 0, "because of racks*3 to 6 replicas and 2 to 2*");
    c.rack[2] = 0;
    expect_balance(&c, 0, "broker 2 has no rack*");
    c.condition[0] = CORDONED;
    expect_balance(&c, 0, "*broker 0 is cordoned*");
    c.partitions[5].on[1] = 0;
    expect_balance(&c, EINVAL, "*t0*");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(balance_evens_out_any_cluster),
            cmocka_unit_test(a_new_broker_gets_its_share_of_each_topic),
            cmocka_unit_test(uneven_leaders_cost_no_copy),
            cmocka_unit_test(leaders_pass_along_a_chain),
            cmocka_unit_test(a_topic_gets_any_factor_that_fits),
            cmocka_unit_test(an_even_topic_stays_even),
            cmocka_unit_test(a_drain_empties_any_brokers),
            cmocka_unit_test(no_plan_fills_a_disk_while_another_has_room),
            cmocka_unit_test(bytes_are_evened_out_on_any_cluster),
            cmocka_unit_test(an_election_names_only_what_can_be_elected),
            cmocka_unit_test(balance_tells_what_stands_in_its_way),
    };
    generator = g_rand_new_with_seed(test_seed());
    rounds = g_strcmp0(getenv("LONG"), "1") == 0 ? 30000 : 600;
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(generator);
    return failed;
}
