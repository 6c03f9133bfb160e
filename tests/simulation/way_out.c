/* A cluster may be stuck as Kafka would be. The steps of the check must then make it converge. */
#include <stdlib.h>
#include <string.h>
#include "controller/diagnosis/check/steps.h"
#include "controller/kafka/znodes.h"
#include "controller/mount/state/hosted_survey.h"
#include "fs/tree/path.h"
#include "tests/simulation/sim.h"

static void survey_machine(struct survey *survey, struct machine *n)
{
    struct process *p = machine_up(n->sim, n->id);
    struct surveyed_broker *b = survey_add_broker(survey, n->id);
    b->is_stopped = p == NULL || !p->loaded;
    if (!b->is_stopped)
        hosted_survey_add_roles(survey, b, &(struct running_broker){.core = p->broker, .configs = p->configs});
    for (size_t i = 0; i < n->n_dirs; i++) {
        struct check_log_dir *dir = check_log_dirs_add(b->log_dirs, n->dirs[i]);
        b->has_offline_dir |= !b->is_stopped && !broker_dir_online(p->broker, (int)i);
        for (guint k = 0; k < n->disks[i].logs->len; k++) {
            const struct log_entry *e = &g_array_index(n->disks[i].logs, struct log_entry, k);
            g_autofree char *name = g_strdup_printf("%s-%d", e->topic, e->partition);
            if (e->kind == LOG_CURRENT)
                check_log_dir_add(dir, name, e->topic, e->partition, e->topic_id[0] ? e->topic_id : NULL, false);
        }
    }
}

static struct check_report *check(struct sim *s)
{
    g_autoptr(Survey) survey = survey_new();
    g_autoptr(GString) held = g_string_new(NULL);
    survey->is_hosted = survey->has_asked = true;
    survey->set_aside = g_strdup("/set-aside");
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct process *p = machine_up(s, id);
        survey_machine(survey, &s->machines[id]);
        if (p != NULL && p->controller != NULL && controller_is_active(p->controller))
            controller_show(
                    p->controller, &(struct view_request){VIEW_HELD_TOPICS, .partition = -1, .broker = -1}, held);
    }
    hosted_survey_add_held(survey, held->str);
    hosted_survey_match_logs(survey);
    return check_run(&(struct check_source){.tree = s->tree.mirror, .survey = survey});
}

/* Knows the commands that change the tree: printf %s TEXT > FILE, mkdir -p DIRECTORY, and rm [OPTION] PATH. It skips a
 * pause of replication, which only decides who leads while the brokers restart. */
static void run_command(struct sim *s, const char *command)
{
    g_auto(GStrv) words = NULL;
    int n = 0;
    g_shell_parse_argv(command, &n, &words, NULL);
    g_autofree char *path = g_strconcat("/", words[n - 1], NULL);
    if (g_str_has_suffix(path, "/.data"))
        *strrchr(path, '/') = '\0';
    if (strcmp(words[0], "printf") == 0) {
        tree_put(&s->tree, path, bytes_from_string(words[2]));
    } else if (strcmp(words[0], "mkdir") == 0) {
        g_autofree char *parent = g_path_get_dirname(path);
        tree_create(&s->tree, parent, NULL, 0);
        tree_create(&s->tree, path, NULL, 0);
    } else if (strcmp(words[0], "rm") == 0) {
        tree_delete_all(&s->tree, path);
    } else if (!g_str_has_suffix(path, "/replication")) {
        sim_fail(s, "the simulation does not know the step: %s", command);
    }
}

static void set_aside(struct machine *n, const char *path)
{
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        for (guint i = 0; i < n->disks[dir].logs->len; i++) {
            struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, i);
            g_autofree char *name = g_strdup_printf("%s/%s-%d", n->dirs[dir], e->topic, e->partition);
            if (e->kind == LOG_CURRENT && strcmp(name, path) == 0)
                e->kind = LOG_STRAY;
        }
    }
}

static void run_broker_steps(struct machine *n, const GArray *steps)
{
    for (guint i = 0; i < steps->len; i++) {
        const struct step *step = &g_array_index(steps, struct step, i);
        if (step->broker != n->id || step->kind < STEP_SET_ASIDE)
            continue;
        n->wanted = false;
        if (n->process != NULL) {
            process_kill(n->process, 0);
            run_until_quiet(n->sim, "after the way out has stopped a broker");
        }
        if (step->kind == STEP_SET_ASIDE)
            set_aside(n, step->text);
    }
    n->wanted = true;
    if (n->process == NULL) {
        machine_start(n, 1000);
        run_until_quiet(n->sim, "after the way out has started a broker");
    }
}

static void run_steps(struct sim *s, const GArray *steps, enum step_kind kind)
{
    for (guint i = 0; i < steps->len; i++) {
        const struct step *step = &g_array_index(steps, struct step, i);
        if (step->kind == kind && kind == STEP_ELECT)
            schedule_reelect(s);
        else if (step->kind == kind)
            run_command(s, step->text);
    }
    run_until_quiet(s, "after a step of the way out");
}

static bool is_name_reused(struct sim *s, const char *name)
{
    guint n = 0;
    for (guint i = 0; i < history_topics(s)->len; i++)
        n += strcmp(((struct topic_history *)history_topics(s)->pdata[i])->name, name) == 0;
    return n > 1;
}

bool way_out_is_needed(struct sim *s)
{
    struct check_report *r = check(s);
    bool is_needed = false;
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = r->findings->pdata[i];
        g_autofree char *topic = path_component(f->path, 2);
        is_needed |= f->has_steps && strcmp(f->rule, "log-dir-leftover") != 0 &&
                     (s->edited || (topic && is_name_reused(s, topic)));
        /* As in Kafka, a broker that has heard of a new controller refuses the old one's word of a deletion. */
        is_needed |= s->count.elections > 1 && strcmp(f->rule, "topic-cache-leftover") == 0;
    }
    check_report_free(r);
    return is_needed;
}

bool way_out(struct sim *s)
{
    enum { ROUNDS = 3 }; /* as many as .state/repair has */
    for (int round = 0; !s->failed; round++) {
        struct check_report *r = check(s);
        bool is_stuck = r->sequence->len > 0;
        for (guint i = 0; i < r->findings->len; i++)
            sim_log(s, "finding: %s: %s", ((struct finding *)r->findings->pdata[i])->path,
                    ((struct finding *)r->findings->pdata[i])->words);
        for (guint i = 0; i < r->sequence->len; i++)
            sim_log(s, "step: %s", (char *)r->sequence->pdata[i]);
        /* Only a person can choose a leader if an edit has left none that is known to have the messages. */
        if (is_stuck && s->edited &&
                strstr(r->sequence->pdata[0], "this needs a person: repair state-leader-stranger")) {
            check_report_free(r);
            return false;
        }
        if (is_stuck && round == ROUNDS) {
            sim_fail(s, "still stuck after %d rounds, before the step: %s", ROUNDS, (char *)r->sequence->pdata[0]);
        } else if (is_stuck) {
            s->count.stuck += round == 0;
            run_steps(s, r->steps, STEP_WRITE);
            run_steps(s, r->steps, STEP_ELECT);
            for (int32_t id = 1; id <= s->profile.nodes; id++)
                run_broker_steps(&s->machines[id], r->steps);
            run_steps(s, r->steps, STEP_RESTORE);
        }
        check_report_free(r);
        if (!is_stuck)
            break;
    }
    return true;
}
