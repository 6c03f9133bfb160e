#include "controller/diagnosis/check/steps.h"

#include <stdarg.h>
#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "fs/base/text.h"

#define SETTLE "cat .state/settled > /dev/null"

struct sequence {
    const GArray *steps;
    const struct survey *survey;
    GPtrArray *lines;
    char *set_aside; /* quoted; NULL unless the brokers are those of this mount */
};

#define FOREACH_STEP(each, s)                                                                                          \
    for (const struct step *(each) = (const void *)(s)->steps->data;                                                   \
            (each) < &g_array_index((s)->steps, struct step, (s)->steps->len); (each)++)

static void clear_step(gpointer step)
{
    g_free(((struct step *)step)->text);
    g_free(((struct step *)step)->unless);
}

void append_quoted(GString *out, const char *text)
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,@+=%";
    g_autoptr(GString) printable = g_string_new(NULL);
    size_t len = strlen(text);
    text_append_printable(printable, text, len);
    if (strspn(text, safe) == len) {
        g_string_append(out, text);
    } else if (strcmp(printable->str, text) == 0) {
        g_autofree char *quoted = g_shell_quote(text);
        g_string_append(out, quoted);
    } else {
        bool needs_bash = text[len - 1] == '\n'; /* A command substitution would drop it. */
        g_string_append(out, needs_bash ? "$'" : "\"$(printf -- '");
        for (const unsigned char *c = (const unsigned char *)text; *c; c++)
            if (*c < 0x20 || *c >= 0x7F || strchr("'\\%", *c))
                g_string_append_printf(out, "\\%03o", *c);
            else
                g_string_append_c(out, (char)*c);
        g_string_append(out, needs_bash ? "'" : "')\"");
    }
}

static char *quote(const char *text)
{
    GString *out = g_string_new(NULL);
    append_quoted(out, text);
    return g_string_free(out, FALSE);
}

GArray *steps_new(void)
{
    GArray *steps = g_array_sized_new(FALSE, FALSE, sizeof(struct step), 1);
    g_array_set_clear_func(steps, clear_step);
    return steps;
}

/* The sort is stable, so the writes stay in the order in which the rules have added them. */
static gint compare_steps(gconstpointer a, gconstpointer b)
{
    const struct step *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : (x->broker > y->broker) - (x->broker < y->broker);
}

static bool has_step(const struct sequence *s, enum step_kind kind, int32_t broker)
{
    FOREACH_STEP (step, s)
        if (step->kind == kind && (broker < 0 || step->broker == broker))
            return true;
    return false;
}

G_GNUC_PRINTF(2, 3) static void add_line(struct sequence *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_ptr_array_add(s->lines, g_strdup_vprintf(fmt, args));
    va_end(args);
}

/* Returns a command that prints the two texts as one line on stderr. The echo of dash would interpret backslashes. */
static char *say(const char *start, const char *rest)
{
    g_autofree char *text = g_strconcat(start, rest, NULL), *word = quote(text);
    return g_strdup_printf("%s %s >&2", strchr(text, '\\') ? "printf '%s\\n'" : "echo", word);
}

/* Adds a command that says what a person must do and fails, unless the command `unless` succeeds. */
static void need_person(struct sequence *s, const char *unless, const char *what)
{
    g_autofree char *command = say("this needs a person: ", what);
    add_line(s, "%s%s{ %s; false; }", unless ? unless : "", unless ? " || " : "", command);
}

/* With -o raw, a write fails only at close, which a shell ignores. So `printf [%s] WORD > FILE` is read back. */
static void add_write(struct sequence *s, const char *command)
{
    add_line(s, "%s", command);
    if (!g_str_has_prefix(command, "printf "))
        return;
    const char *word = command + strlen(g_str_has_prefix(command, "printf %s ") ? "printf %s " : "printf "),
               *end = word;
    for (bool is_quoted = false; *end && (is_quoted || !g_str_has_prefix(end, " > ")); end++) {
        is_quoted ^= *end == '\'';
        end += !is_quoted && *end == '\\';
    }
    const char *file = end + strspn(end, " >");
    g_autofree char *test = g_strdup_printf("[ \"$(cat %s)\" = %.*s ]", file, (int)(end - word), word);
    g_autofree char *what = g_strdup_printf("%s was not written; see .state/errors", file);
    need_person(s, test, what);
}

/* ---- brokers ---- */

static void add_set_aside(struct sequence *s, const struct step *step)
{
    if (s->set_aside)
        add_line(s, "mkdir -p \"$aside/broker-%d\" && { [ ! -e %s ] || mv --backup=t %s \"$aside/broker-%d\"; }",
                step->broker, step->text, step->text, step->broker);
    else
        add_line(s, "#   move this to a place outside its log dirs: %s", step->text);
}

/* Returns false if this broker's steps cannot be done at all. */
static bool add_conditions(struct sequence *s, const struct surveyed_broker *b, int32_t id, bool starts)
{
    FOREACH_STEP (step, s) {
        if (starts && step->kind == STEP_BLOCKS_START && (step->broker < 0 || step->broker == id)) {
            need_person(s, NULL, step->text);
            return false;
        }
        if (s->set_aside && step->kind == STEP_SET_ASIDE && step->broker == id) { /* mv would copy and remove it. */
            g_autofree char *test = g_strdup_printf(
                    "[ ! -e %s ] || [ \"$(stat -c %%d %s)\" = \"$(stat -c %%d \"$aside\")\" ]", step->text, step->text);
            g_autofree char *what = g_strdup_printf(
                    "%s is on another filesystem. Stop broker %d, and move it out of the log dir", step->text, id);
            need_person(s, test, what);
        }
    }
    if (s->set_aside && (!b || b->is_paused)) {
        g_autofree char *what = b ? g_strdup_printf("a restart of broker %d would end the pause of its deletions", id)
                                  : g_strdup_printf("broker %d is needed, but is not one of this mount", id);
        need_person(s, NULL, what);
        return false;
    }
    /* A broker would make empty replicas in the place of a disk that is not mounted. */
    for (guint i = 0; s->set_aside && starts && i < b->unread_dirs->len; i++) {
        g_autofree char *dir = quote(b->unread_dirs->pdata[i]);
        g_autofree char *test = g_strdup_printf("[ -f %s/meta.properties ]", dir);
        g_autofree char *what = g_strdup_printf("restore the log dir %s, and start broker %d", dir, id);
        need_person(s, test, what);
    }
    return true;
}

static bool add_broker(struct sequence *s, int32_t id, bool runs)
{
    bool starts = runs || has_step(s, STEP_START, id);
    if (!add_conditions(s, survey_broker(s->survey, id), id, starts))
        return false;
    if (runs && s->set_aside)
        add_line(s, "{ [ ! -e brokers/ids/%d ] || rm brokers/ids/%d; } && " SETTLE, id, id);
    else if (runs)
        add_line(s, "# stop broker %d when .state/brokers/%d/safe_to_stop says yes, or if you accept its reason", id,
                id);
    else if (!s->set_aside && has_step(s, STEP_SET_ASIDE, id))
        add_line(s, "# while broker %d is stopped:", id);
    FOREACH_STEP (step, s)
        if (step->kind == STEP_SET_ASIDE && step->broker == id)
            add_set_aside(s, step);
        else if (step->kind == STEP_RESTORE && step->broker == id)
            add_write(s, step->text);
    if (starts && s->set_aside)
        add_line(s, "touch brokers/ids/%d && " SETTLE " && [ -e brokers/ids/%d ]", id, id);
    else if (starts)
        add_line(s, "# start broker %d", id);
    return true;
}

/* The stopped brokers come first, so that their replicas can lead while the others restart. */
static bool add_brokers(struct sequence *s)
{
    g_autoptr(GHashTable) restarted = g_hash_table_new(NULL, NULL), done = g_hash_table_new(NULL, NULL);
    FOREACH_STEP (step, s)
        if (step->kind == STEP_RESTART)
            g_hash_table_add(restarted, GINT_TO_POINTER(step->broker));
    for (int runs = 0; runs <= 1; runs++)
        FOREACH_STEP (step, s)
            if (step->kind >= STEP_SET_ASIDE && step->kind <= STEP_RESTART &&
                    g_hash_table_contains(restarted, GINT_TO_POINTER(step->broker)) == runs &&
                    g_hash_table_add(done, GINT_TO_POINTER(step->broker)) && !add_broker(s, step->broker, runs))
                return false;
    return true;
}

/* ---- the whole ---- */

static void add_copy(struct sequence *s, const struct step *step)
{
    if (!s->set_aside)
        add_line(s, "# on broker %d, copy this to a place outside its log dirs: %s", step->broker, step->text);
    else if (step->broker < 0)
        add_line(s, "cp --parents %s \"$aside\"", step->text);
    else
        add_line(s, "mkdir -p \"$aside/copy-of-%d\" && cp -a %s \"$aside/copy-of-%d\"", step->broker, step->text,
                step->broker);
}

static void add_block(struct sequence *s, const struct step *step)
{
    need_person(s, step->unless, step->text);
}

static void add_command(struct sequence *s, const struct step *step)
{
    add_write(s, step->text);
}

/* This is said before the change, so that it is known however the sequence ends. */
static void announce_restore(struct sequence *s, const struct step *step)
{
    g_ptr_array_add(
            s->lines, say("if the steps stop half way, restore this setting once the partitions have their leaders: ",
                              step->text));
}

static void add_restore(struct sequence *s, const struct step *step)
{
    if (!s->set_aside)
        add_line(s, "# when those brokers lead: %s", step->text);
    else if (step->broker < 0)
        add_write(s, step->text);
}

static void add_all(struct sequence *s, enum step_kind kind, void (*add)(struct sequence *s, const struct step *step))
{
    FOREACH_STEP (step, s)
        if (step->kind == kind)
            add(s, step);
}

/* Several rules can add the same step. */
static void drop_repeated(GArray *steps)
{
    g_autoptr(GHashTable) seen = text_set_new();
    struct step *all = (void *)steps->data;
    guint kept = 0;
    for (guint i = 0; i < steps->len; i++) {
        const struct step step = all[i];
        if (g_hash_table_add(seen, g_strdup_printf("%d %d %s", step.kind, step.broker, step.text))) {
            all[i] = all[kept];
            all[kept++] = step;
        }
    }
    g_array_set_size(steps, kept);
}

GPtrArray *steps_sequence(GArray *steps, const struct survey *survey)
{
    g_autofree char *set_aside = survey->set_aside ? quote(survey->set_aside) : NULL;
    struct sequence s = {steps, survey, g_ptr_array_new_with_free_func(g_free), set_aside};
    for (guint i = 0; set_aside && !survey->has_roles && has_step(&s, STEP_ELECT, -1) && i < survey->brokers->len;
            i++) {
        const struct surveyed_broker *b = survey->brokers->pdata[i]; /* An election takes a running broker. */
        if (b->is_stopped)
            g_array_append_vals(steps, &(struct step){STEP_START, b->id, g_strdup(""), NULL}, 1);
    }
    drop_repeated(steps);
    g_array_sort(steps, compare_steps);
    /* A restart elects too, if it is the controller's broker. */
    if (has_step(&s, STEP_ELECT, -1) || has_step(&s, STEP_RESTART, -1))
        add_all(&s, STEP_BLOCKS_ELECTION, add_block);
    if (set_aside && (has_step(&s, STEP_COPY, -1) || has_step(&s, STEP_SET_ASIDE, -1)))
        add_line(&s, "aside=$(mkdir -p %s && mktemp -d %s/\"$(date +%%Y%%m%%d-%%H%%M%%S)\"-XXX)", set_aside, set_aside);
    add_all(&s, STEP_COPY, add_copy);
    add_all(&s, STEP_RESTORE, announce_restore);
    if (!survey->is_hosted && has_step(&s, STEP_WRITE, -1))
        add_line(&s, "# on a live cluster, this needs -o raw:");
    add_all(&s, STEP_WRITE, add_command);
    if (has_step(&s, STEP_ELECT, -1))
        add_line(&s, "rm -f controller%s", set_aside ? " && " SETTLE : "");
    if (add_brokers(&s))
        add_all(&s, STEP_RESTORE, add_restore);
    return s.lines;
}
