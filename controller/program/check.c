#include "controller/program/check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/diagnosis/check/findings.h"
#include "controller/diagnosis/check/report.h"
#include "controller/diagnosis/health/ignore.h"
#include "controller/mount/namespace/paths.h"
#include "controller/program/cluster.h"
#include "controller/brokers/engine/cluster_files.h"
#include "controller/brokers/engine/properties_file.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"
#include "controller/remote/client/client.h"
#include "controller/remote/client/settings.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/log.h"
#include "controller/program/ask_roles.h"
#include "controller/program/ask_survey.h"
#include "controller/program/asked.h"
#include "controller/program/log_dirs.h"
#include "controller/program/find_source.h"
#include "controller/mount/state/for_commands.h"

/* What is known of the source. */
struct findings {
    struct source source;
    struct survey *survey;
    struct client *client; /* NULL if no brokers run elsewhere */
    struct mirror *tree;
    struct dialect dialect;
    GPtrArray *brokers; /* struct check_broker */
    GPtrArray *faults;  /* of the store: char*, where and what in turn */
    GPtrArray *unread;  /* char*: broker files and log dirs, each with the cause */
    char *accepted;     /* the text of --ignore; NULL: none */
    bool is_mounted;    /* the tree is from the daemon of a cluster directory */
};

static void keep_fault(void *arg, const char *where, const char *what)
{
    GPtrArray *faults = arg;
    bool path = *where == '/';
    g_ptr_array_add(faults, g_strdup(path ? where : "/"));
    g_ptr_array_add(faults, path ? g_strdup(what) : g_strdup_printf("%s: %s", where, what));
}

/* ---- reading ---- */

static const struct broker_config *find_broker(const GPtrArray *brokers, int32_t id)
{
    for (guint i = 0; i < brokers->len; i++) {
        const struct broker_config *config = ((const struct check_broker *)brokers->pdata[i])->config;
        if (config->broker_id == id)
            return config;
    }
    return NULL;
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat x, y;
    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

static int add_broker(struct findings *f, const char *file,
        int (*load)(const struct dialect *d, const char *file, struct broker_config **ret, char **ret_why),
        char **ret_why)
{
    struct broker_config *config;
    int rc = load(&f->dialect, file, &config, ret_why);
    if (rc < 0)
        return rc;
    const struct broker_config *other = config->broker_id >= 0 ? find_broker(f->brokers, config->broker_id) : NULL;
    if (other) {
        if (!is_same_file(file, other->file))
            g_ptr_array_add(f->unread,
                    g_strdup_printf("%s: broker.id %d is already used by %s", file, config->broker_id, other->file));
        broker_config_free(config);
        return 0;
    }
    for (guint i = 0; i < config->warnings->len; i++)
        log_warning("%s: %s", file, (char *)config->warnings->pdata[i]);
    log_dirs_add(f->brokers, config, f->unread);
    return 0;
}

/* The brokers that are named, and those of a cluster directory. */
static int read_brokers(struct findings *f, const struct options *o, const char *cluster_dir, char **ret_why)
{
    GPtrArray *files = NULL;
    int rc = 0;
    for (guint i = 0; rc == 0 && i < o->broker_files->len; i++)
        rc = add_broker(f, o->broker_files->pdata[i], broker_config_inspect, ret_why);
    if (rc < 0 || !cluster_dir || (rc = cluster_files_list(cluster_dir, &files, ret_why)) < 0)
        return rc;
    for (guint i = 0; i < files->len; i++) {
        char *why = NULL;
        if (add_broker(f, files->pdata[i], broker_config_load, &why) < 0)
            g_ptr_array_add(f->unread, why);
    }
    g_ptr_array_unref(files);
    return 0;
}

/* The settings, logs and caches of those that run elsewhere. What is known from a file is not asked for. */
static int ask_brokers(struct findings *f, char **ret_why)
{
    int rc = source_client_new(&f->source, &f->client, ret_why);
    if (!f->client)
        return rc;
    g_autoptr(GArray) settings = remote_settings_ask(f->client, f->tree);
    ask_survey(f->client, f->tree, f->brokers, f->survey);
    if (dialect_has_znodes(&f->dialect) && !lookup_is_migrating(f->tree))
        ask_roles(f->client, f->tree, f->survey);
    for (guint i = 0; i < settings->len; i++) {
        struct remote_settings *r = &g_array_index(settings, struct remote_settings, i);
        if (r->config && !find_broker(f->brokers, r->broker))
            log_dirs_add_settings(f->brokers, g_steal_pointer(&r->config));
    }
    g_autofree char *in_vain = asked_in_vain(settings);
    if (in_vain)
        fprintf(stderr, "kafkafs: cannot read the settings of %s\n", in_vain);
    return rc;
}

static int read_source(struct findings *f, const struct options *o, char **ret_why)
{
    struct source *s = &f->source;
    int rc = find_source(o, s, ret_why);
    const struct source_reader reader = {mirror_load, f->tree, keep_fault, f->faults, .is_mounted = &f->is_mounted};
    if (rc == 0)
        rc = source_read(s, &reader, ret_why);
    if (rc == 0 || rc == -EUCLEAN) { /* nobody has the log dirs any more */
        char *why = NULL;
        f->dialect = dialect_of(f->tree);
        f->survey->is_hosted = s->cluster_dir && o->broker_files->len == 0;
        f->survey->is_of_copy = !s->kind.live && !f->survey->is_hosted;
        int brokers = read_brokers(f, o, s->cluster_dir, &why);
        if (brokers == 0)
            brokers = ask_brokers(f, &why);
        if (brokers < 0) {
            g_free(*ret_why);
            *ret_why = why;
            rc = brokers;
        }
    }
    return rc;
}

/* Reads the assignments again, now that the brokers have been read (check/survey.h). Returns false if the source cannot
 * change. */
static bool reread_assignments(const struct findings *f)
{
    if (!f->source.kind.remote_brokers && !f->source.kind.hosted_brokers)
        return false;
    struct mirror *tree = mirror_new(kafka_always_directory, NULL);
    g_autofree char *why = NULL;
    const struct source_reader reader = {.visit = mirror_load, .arg = tree, .is_repeated = true};
    if (source_read(&f->source, &reader, &why) == 0)
        f->survey->assignments = survey_assignments(tree);
    f->survey->is_unconfirmed = !f->survey->assignments;
    if (f->survey->is_unconfirmed)
        survey_add_unseen(f->survey, "possible leftovers of deleted topics (the topics could not be read again%s%s)",
                why ? ": " : "", why ? why : "");
    f->survey->later = tree;
    return true;
}

/* Brokers apply a state a moment after it is written, so a difference counts only if it is still there after a pause.
 * The tree is read again afterwards, which shows whether the state has changed meanwhile. */
static void ask_roles_again(const struct findings *f)
{
    enum { PAUSE_SECONDS = 2 };
    sleep(PAUSE_SECONDS);
    ask_roles(f->client, f->tree, f->survey);
}

/* ---- reporting ---- */

static int accept(struct check_report *report, const char *file, const char *text, char **ret_why)
{
    g_autofree char *why = NULL;
    g_autoptr(GHashTable) keys = report_keys(report);
    if (!ignore_mark_findings(text, keys, &why))
        return explain(-EINVAL, ret_why, "%s: %s", file, why);
    if (why)
        log_warning("%s: %s", file, why);
    report_accept(report, keys);
    return 0;
}

static void add_store_faults(struct check_report *report, const GPtrArray *faults)
{
    for (guint i = 0; i < faults->len; i += 2)
        check_report_add(report, "store-damaged", faults->pdata[i], faults->pdata[i + 1],
                "# restore the cluster directory from a backup\n"
                "# without a backup, save what is readable with kafkafs --dump, and restore it with kafkafs --load\n");
}

/* Only the daemon knows what its brokers have in memory, such as their caches and the removals that have failed. */
static int add_findings_of_mount(struct check_report *report, const char *directory, char **ret_why)
{
    g_auto(Mounted) m = mounted_by_directory(directory, MOUNTED_PATIENCE_MS);
    g_autoptr(GString) encoded = g_string_new(NULL);
    int rc = m.err;
    if (rc == 0)
        rc = m.directory ? mounted_file_read(m.mount, FINDINGS_FILE, MOUNTED_PATIENCE_MS, encoded) : -ENOTCONN;
    if (rc == 0 && !findings_merge(report, encoded))
        rc = -EPROTO;
    return rc == 0 ? 0
                   : explain(rc, ret_why, "%s: its daemon has not checked the brokers: %s", directory, strerror(-rc));
}

static int print_report(const struct check_report *report, const struct options *o)
{
    g_autofree char *text = o->json ? report_json(report) : report_text(report, isatty(STDOUT_FILENO));
    return fputs(text, stdout) < 0 || fflush(stdout) != 0 ? -errno : 0;
}

/* The source has been read, if only in part. */
static int report_source(const struct findings *f, const struct options *o, bool incomplete, char **ret_why)
{
    const struct check_source source = {.tree = f->tree,
            .at_start = f->dialect,
            .brokers = f->brokers,
            .unread = f->unread,
            .survey = f->survey,
            .incomplete = incomplete || f->faults->len > 0};
    struct check_report *report = check_run(&source);
    if (report->role_findings > 0)
        ask_roles_again(f);
    if ((report->unassigned > 0 || report->unproven->len > 0 || report->role_findings > 0) && reread_assignments(f)) {
        if (f->client && !f->survey->is_unconfirmed)
            ask_by_name(f->client, f->tree, report->unproven, f->survey);
        check_report_free(report);
        report = check_run(&source);
    }
    int rc = f->is_mounted ? add_findings_of_mount(report, f->source.name, ret_why) : 0;
    if (rc == 0 && o->ignore)
        rc = accept(report, o->ignore, f->accepted, ret_why);
    add_store_faults(report, f->faults); /* these cannot be accepted */
    if (rc == 0)
        rc = print_report(report, o);
    if (rc == 0)
        rc = report_count(report, o->fail_on) > 0 || f->faults->len > 0;
    check_report_free(report);
    return rc;
}

int check_source(const struct options *o, char **ret_why)
{
    struct findings f = {
            .tree = mirror_new(kafka_always_directory, NULL),
            .survey = survey_new(),
            .brokers = log_dirs_new(),
            .faults = g_ptr_array_new_with_free_func(g_free),
            .unread = g_ptr_array_new_with_free_func(g_free),
    };
    int rc = o->ignore ? input_read_text(o->ignore, INPUT_TEXT, MAX_IGNORE_FILE, &f.accepted, ret_why) : 0;
    if (rc == 0)
        rc = read_source(&f, o, ret_why);
    bool incomplete = rc == -EUCLEAN;
    if (rc == 0 || incomplete)
        rc = report_source(&f, o, incomplete, ret_why);
    for (guint i = 0; rc >= 0 && i < f.unread->len; i++)
        log_error("%s", (char *)f.unread->pdata[i]);
    incomplete |= f.unread->len > 0;
    client_free(f.client);
    source_clear(&f.source);
    survey_free(f.survey);
    mirror_free(f.tree);
    g_ptr_array_unref(f.unread);
    g_free(f.accepted);
    g_ptr_array_unref(f.brokers);
    g_ptr_array_unref(f.faults);
    return rc >= 0 && incomplete ? 2 : rc;
}
