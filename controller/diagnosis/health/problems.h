#pragma once
/*
 * Turns a snapshot into problems. `tables/problems`, the `status` files and --status only filter and render them. Pure.
 * check/ has rules of its own, because it must read broken znodes.
 *
 *   snapshot.h  what has been read from the cluster
 *   rules.c     the table of rules; *_rules.c have their functions
 *   ignore.h    the lines of --ignore
 *   summary.c   words for one problem, for several, and for the verdict
 */
#include "controller/diagnosis/health/ignore.h"
#include "controller/diagnosis/health/snapshot.h"

/* The worst comes first. */
enum problem_level {
    PROBLEM_CRITICAL,
    PROBLEM_WARNING,
    PROBLEM_UNKNOWN,
    PROBLEM_NOTE,
    PROBLEM_IGNORED,
    PROBLEM_LEVELS
};
extern const char *const problem_level_names[PROBLEM_LEVELS];

enum subject_type { SUBJECT_NONE, SUBJECT_BROKER, SUBJECT_TOPIC, SUBJECT_GROUP, SUBJECT_ENTITY };

struct judging;

struct health_rule {
    const char *name;
    enum problem_level level;
    enum subject_type subject;
    void (*judge)(struct judging *j);
    unsigned needs; /* A gap in these facts gives a problem of the level `unknown`. */
    /* A headline is the noun, with the subjects or their number, and then one of these texts. */
    const char *noun, *one, *many;
    const char *file; /* has the details of all its problems */
    bool counts;      /* The headline has the sum of the problems' `count`, and not their subjects. */
    bool has_ages;    /* It counts old messages, so an age in --ignore can cover it. */
    const char *one_unproved, *many_unproved; /* If set, they are the texts for a problem with `is_upper_bound`. */
};

extern const struct health_rule health_rules[];
extern const size_t n_health_rules;

typedef WIRE_ARRAY(int32_t) broker_list;

/* What some partitions have in common. */
struct common_brokers {
    broker_list lacking; /* the brokers that are out of sync in all of them */
    int32_t leader;      /* a broker that leads all of them, while their followers run; otherwise -1 */
};

struct problem {
    enum problem_level level;
    const struct health_rule *rule;
    const char *subject; /* a broker's id, a topic, the directory name of a group, or NULL */
    const char *detail;  /* what follows the headline, or why the check could not be made; may be NULL */
    /* If this is set, it is the first of `count` partitions, and `detail` is only what follows their number. */
    const char *first_partition;
    const char *command; /* a command that leads further; may be NULL */
    const char *file;    /* has more about this problem than the rule's file; may be NULL */
    int64_t count;       /* Within a rule, the highest comes first. */
    struct common_brokers common;
    bool is_unchecked; /* Its level is `unknown`, unless it is ignored. */
    int32_t sequence;  /* keeps the order of equal problems */

    /* The rest is for a warning about a group. */
    int64_t offsets;     /* the most offsets in question that one partition has */
    bool is_upper_bound; /* they may not all be messages */
    bool is_within_age;  /* none is older than --ignore allows */
    const char *doubt;   /* why there may be more, or NULL */
};
typedef WIRE_ARRAY(struct problem) problem_list;

/* Returns the problems, worst first. `ignored` is from ignore_parse(), or NULL. */
problem_list find_problems(const struct snapshot *s, const IgnoreList *ignored);
/* Sets `limit_ms` of the groups' partitions. For an age to cover a problem, read_ages_at_limits() must follow. */
void set_age_limits(const struct snapshot *s, const IgnoreList *ignored);
/* Returns a topic in which the group has committed all old messages, or NULL. */
const char *find_current_topic(const struct snapshot *s, const struct group *g);

/* ---- summary.c; each text is in `memory` ---- */

const char *arena_format(struct arena *memory, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Returns a text such as "1 topic" or "1,480 topics". */
const char *arena_counted(struct arena *memory, int64_t n, const char *noun);
/* These two return the field SUBJECT of the table. */
const char *group_subject(struct arena *memory, const char *name);
const char *problem_subject(struct arena *memory, const struct problem *p);
/* Returns the field TEXT, without the command. */
const char *problem_text(struct arena *memory, const struct problem *p);

/* These take problems of one rule and level. The headline names their subjects if it then fits `room` columns of plain
 * ASCII, or if `room` is SIZE_MAX. It sets `*ret_names` accordingly. The cause names the brokers that they have in
 * common, or is NULL. */
const char *problems_headline(struct arena *memory, problem_list problems, size_t room, bool *ret_names);
const char *problems_cause(struct arena *memory, problem_list problems);
/* Returns the detail of the first problem, or NULL. If that names a partition, it counts those of all the problems. */
const char *problems_detail(struct arena *memory, problem_list problems);
/* Keeps in `common` only what `other` has too. */
void common_brokers_narrow(struct arena *memory, struct common_brokers *common, const struct common_brokers *other);

/* The exit statuses of monitoring plugins. */
enum verdict { VERDICT_HEALTHY, VERDICT_WARNING, VERDICT_CRITICAL, VERDICT_UNKNOWN };
/* Returns the first line of `.state/status`, which begins with a word for the verdict. */
const char *verdict_line(const struct snapshot *s, problem_list problems);
/* Returns the verdict of a text that begins with such a line, and VERDICT_UNKNOWN for any other text. */
enum verdict verdict_of_screen(const char *text);
