#include "controller/program/run_undo.h"

#include <string.h>
#include "controller/admin/admin.h"
#include "controller/admin/undo_script.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/cluster.h"
#include "controller/program/run_saved.h"
#include "controller/program/run_report.h"
#include "fs/base/text.h"

/* Appends the prefix and the quoted value, or nothing if `value` is NULL. */
static void add_word(GString *command, const char *prefix, const char *value)
{
    if (!value)
        return;
    g_autofree char *word = text_shell_word(value);
    g_string_append_printf(command, "%s%s%s", command->len > 0 ? " " : "", prefix, word);
}

static void add_file(GString *command, const char *prefix, const char *file)
{
    g_autofree char *path = file ? g_canonicalize_filename(file, NULL) : NULL;
    add_word(command, prefix, path);
}

static void add_connection(GString *command, const struct options *o)
{
    add_file(command, "--command-config=", o->command_config);
    add_word(command, "--token-command=", o->token_command);
    add_file(command, "--zk-auth-file=", o->zk_auth_file);
    add_file(command, "--zk-tls-config-file=", o->zk_tls_file);
    for (guint i = 0; i < o->detour_words->len; i++)
        add_word(command, "", o->detour_words->pdata[i]);
    for (guint i = 0; i < o->broker_files->len; i++)
        add_file(command, "--broker=", o->broker_files->pdata[i]);
    add_word(command, "--name=", o->name);
    add_word(command, "--chroot=", o->chroot);
    add_word(command, "-o listener=", o->listener);
    add_word(command, "-o cluster_id=", o->cluster_id);
}

/* Appends the mount's mode, but not -o confirm, which would stop the script at a write that needs confirmation. A
 * hosted cluster gets -o guard, because without either option it lacks `.state/undo`, which the script checks for. */
static void add_mode(GString *command, const struct options *o, const struct source *source)
{
    if (o->adopt)
        add_word(command, "-o ", "adopt");
    if (o->raw)
        add_word(command, "-o ", "raw");
    if (o->guard == GUARD_OFF && (o->interactive || source->kind.live))
        add_word(command, "-o ", "noguard");
    if (o->interactive) {
        add_word(command, "", "-i");
        return;
    }
    add_word(command, "-o ", source->kind.live ? "write" : "guard");
    add_word(command, "", "--run");
}

char *run_undo_command(const struct options *o, const struct source *source)
{
    GString *command = g_string_new(NULL);
    if (strchr(o->program, '/'))
        add_file(command, "", o->program);
    else
        add_word(command, "", o->program);
    add_connection(command, o);
    add_mode(command, o, source);
    add_word(command, "", source->name);
    return g_string_free(command, FALSE);
}

/* Returns a command that renames the saved plan, so that no later greeting offers to continue the undone moves. */
static char *retire_plan_command(const char *plan)
{
    g_autofree char *undone = g_strconcat(plan, ".undone", NULL);
    g_autofree char *from = text_shell_word(plan), *to = text_shell_word(undone);
    return g_strdup_printf("[ ! -e %s ] || mv %s %s", from, from, to);
}

static const struct saved_kind script = {"the undo script", "undo", ".sh"};

char *run_undo_save_draft(const struct app *a)
{
    struct undo_script *undo = kafka_policy_admin(cluster_policy(a->cluster))->undo;
    g_autoptr(Bytes) text = undo_script_text(undo, a->mirror, NULL);
    struct saved_kind quiet = script;
    quiet.what = NULL;
    return run_save(a->source.name, &quiet, text->data);
}

void run_undo_save(const struct app *a, const char *command, const char *plan)
{
    struct undo_script *undo = kafka_policy_admin(cluster_policy(a->cluster))->undo;
    enum cluster_change change = undo ? undo_script_change(undo) : CLUSTER_UNCHANGED;
    if (change == CLUSTER_UNCHANGED)
        return;
    g_autofree char *last_step = plan ? retire_plan_command(plan) : NULL;
    g_autoptr(Bytes) text = undo_script_text(undo, a->mirror, last_step);
    g_autofree char *path = run_save(a->source.name, &script, text->data);
    if (!path)
        return;
    g_autofree char *word = text_shell_word(path);
    const char *was = change == CLUSTER_CHANGED ? "was" : "may have been";
    if (undo_script_has_commands(undo))
        run_say("the cluster %s changed. To undo that: %s -- sh %s", was, command, word);
    else
        run_say("the cluster %s changed, and the script has no step that takes this back. It has only comments: cat %s",
                was, word);
}
