#include "controller/state/for_commands.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>
#include "controller/check/findings.h"
#include "controller/state/files.h"
#include "controller/state/hosted_survey.h"
#include "fs/base/relocation.h"

char *directory_identity(const struct stat *st)
{
    return g_strdup_printf("%ju %ju", (uintmax_t)st->st_dev, (uintmax_t)st->st_ino);
}

void read_own_directory(struct state_file *f)
{
    struct stat st;
    g_autofree char *path = relocation_identify(&st);
    if (!path) {
        query_fail(f->query, ENOENT, "this is no mount of a cluster directory");
        return;
    }
    g_autofree char *identity = directory_identity(&st);
    g_string_append_printf(f->text, "%s\n%s", identity, path);
}

/* The file's mode does not decide, because -o uid can give the files to a user who may not read the store. */
void read_store_copy(struct state_file *f)
{
    const struct source_port *source = &f->query->readers->config.source;
    g_autofree char *why = NULL;
    if (f->question->requester.uid != geteuid()) {
        query_fail(f->query, EACCES, "only the user who runs the daemon may read the store");
        return;
    }
    int rc = source->copy_store(source->ctx, &f->shared_text, &why);
    if (rc < 0)
        query_fail(f->query, -rc, "the store cannot be copied for a command: %s", why);
}

void read_findings(struct state_file *f)
{
    struct state *s = f->state;
    pthread_mutex_lock(&s->checking);
    g_autoptr(Survey) survey = hosted_survey(f->query->tree, f->query->readers->config.brokers, &s->stuck_scan);
    struct check_report *report = check_with_survey(f, survey);
    pthread_mutex_unlock(&s->checking);
    if (survey->brokers->len == 0 && survey->failure)
        query_fail(f->query, EIO, "cannot read the %s", survey->failure);
    findings_encode(report, f->text);
    check_report_free(report);
}
