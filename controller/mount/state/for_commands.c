#include "controller/mount/state/for_commands.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>
#include "controller/diagnosis/check/findings.h"
#include "controller/mount/state/files.h"
#include "fs/base/relocation.h"
#include "fs/store/tree_text.h"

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
    if (f->question->requester.uid != geteuid()) {
        query_fail(f->query, EACCES, "only the user who runs the daemon may read the store");
        return;
    }
    struct tree_text *text = tree_text_new();
    mirror_visit(f->query->tree, tree_text_add, text);
    tree_text_append(text, f->text);
    tree_text_free(text);
}

static void add_store_fault(void *report, const char *where, const char *what)
{
    g_autofree char *words = *where == '/' ? g_strdup(what) : g_strdup_printf("%s: %s", where, what);
    check_report_add(report, "store-damaged", *where == '/' ? where : "/", words,
            "# the mount may have the only good copy: save it now with kafkafs --dump\n"
            "# then make a new store from that dump with kafkafs --load\n");
}

void read_findings(struct state_file *f)
{
    struct state *s = f->state;
    pthread_mutex_lock(&s->checking);
    g_autofree char *failure = NULL;
    struct check_report *report = check_settled(f, &failure);
    pthread_mutex_unlock(&s->checking);
    const struct source_port *source = &f->query->readers->config.source;
    g_autofree char *why = NULL;
    if (source->inspect_store(source->ctx, add_store_fault, report, &why) < 0)
        add_store_fault(report, "the store", why);
    if (failure)
        query_fail(f->query, EIO, "cannot read the %s", failure);
    findings_encode(report, f->text);
    check_report_free(report);
}
