/* Chooses the command. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "controller/diagnosis/health/problems.h"
#include "controller/program/app.h"
#include "controller/program/cat.h"
#include "controller/program/check.h"
#include "controller/program/clone.h"
#include "controller/program/daemon.h"
#include "controller/program/dump.h"
#include "controller/program/find_source.h"
#include "controller/program/options.h"
#include "controller/program/repository.h"
#include "controller/program/run.h"
#include "controller/program/run_report.h"
#include "controller/program/status.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/fuse/mountpoint.h"
#include "fs/tree/path.h"

static int find_mountpoint(struct app *a, const char *mountpoint, char **why)
{
    a->mountpoint = mountpoint_resolve(mountpoint);
    if (!a->mountpoint) {
        int err = errno;
        return explain(-err, why, "mount point %s: %s%s", mountpoint, strerror(err),
                err == ENOENT ? " (create it with mkdir)" : "");
    }
    if (path_is_under(a->source.name, a->mountpoint))
        return explain(-EINVAL, why, "%s: the mount would hide its own source %s", a->mountpoint, a->source.name);
    return mountpoint_prepare(a->mountpoint, why);
}

/* `ls` does not show `.state`, so a person is told about it. */
static void greet(const struct app *a)
{
    g_autofree char *directory = g_build_filename(a->options->mountpoint, ".state", NULL);
    g_autofree char *word = text_shell_word(directory);
    run_say("mounted. Start with `cat %s/status`; .state/README lists the other files", word);
}

static void go_to_background(struct app *a)
{
    if (isatty(STDERR_FILENO) && !a->options->quiet)
        greet(a);
    daemon_ready(/* keeps_stderr= */ false);
}

static int mount_source(const struct options *o)
{
    struct app a = {.options = o, .ready = go_to_background};
    g_autofree char *why = NULL;
    int rc = find_source(o, &a.source, &why);
    if (rc == 0)
        rc = find_mountpoint(&a, o->mountpoint, &why);
    if (rc == 0 && !o->foreground)
        rc = daemon_begin();
    if (rc == 0)
        return app_run_daemon(&a, options_pass_to_fuse(o, "auto_unmount")) == 0 ? 0 : 1;
    daemon_fail(why ? why : strerror(-rc));
    app_close(&a);
    return 1;
}

/* `--dump`, `--load`: the exit status. */
static int work_offline(const struct options *o)
{
    struct source s;
    g_autofree char *why = NULL;
    int rc = find_source(o, &s, &why);
    if (rc == 0)
        rc = o->command == COMMAND_DUMP ? dump_source(&s, &why) : source_load(&s, &why);
    if (rc < 0)
        daemon_fail(why ? why : strerror(-rc));
    source_clear(&s);
    return rc == 0 ? 0 : 1;
}

static int work_check(const struct options *o)
{
    g_autofree char *why = NULL;
    int status = check_source(o, &why);
    if (why || status < 0)
        daemon_fail(why ? why : strerror(-status));
    return status < 0 ? 2 : status;
}

static int work_clone(const struct options *o)
{
    g_autofree char *why = NULL;
    int rc = clone_source(o, &why);
    if (rc < 0)
        daemon_fail(why ? why : strerror(-rc));
    return rc == 0 ? 0 : 1;
}

/* A text longer than the buffer fails here, a shorter one at the flush. */
static int print(const char *text)
{
    if (fputs(text, stdout) >= 0)
        return 0;
    daemon_fail(strerror(errno));
    return 1;
}

int main(int argc, char **argv)
{
    struct options o;
    g_autofree char *why = NULL;
    int status = 1;
    if (daemon_take_descriptors() < 0)
        return 1;
    int parsed = options_parse(argc, argv, &o, &why);
    int failed = o.command == COMMAND_CHECK ? 2 : o.command == COMMAND_RUN ? RUN_FAILED : 1;
    if (command_uses_repository(o.command))
        failed = REPOSITORY_FAILED;
    daemon_catch_memory_limits(o.command == COMMAND_STATUS ? VERDICT_UNKNOWN : failed);
    if (o.command == COMMAND_STATUS) {
        status = parsed < 0 ? fail_status(why) : print_status(&o);
    } else if (parsed < 0) {
        daemon_fail(why);
        status = failed;
    } else if (command_uses_repository(o.command)) {
        status = repository_command(&o);
    } else if (o.command == COMMAND_HELP) {
        g_autofree char *help = options_help(o.full_help);
        status = print(help);
    } else if (o.command == COMMAND_VERSION)
        status = print("kafkafs " KAFKAFS_VERSION "\n");
    else if (o.command == COMMAND_MOUNT)
        status = mount_source(&o);
    else if (o.command == COMMAND_RUN)
        status = run_command(&o);
    else if (o.command == COMMAND_CAT)
        status = cat_paths(&o);
    else if (o.command == COMMAND_CHECK)
        status = work_check(&o);
    else if (o.command == COMMAND_CLONE)
        status = work_clone(&o);
    else
        status = work_offline(&o);
    if (o.command != COMMAND_MOUNT && status == 0 && fflush(stdout) != 0) {
        daemon_fail(strerror(errno));
        status = 1;
    }
    options_clear(&o);
    return status;
}
