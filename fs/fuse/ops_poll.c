/* poll(2): of use for the journals, where it waits for the next line; all else is always ready. */
#include <errno.h>
#include <poll.h>
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/state/virtual.h"

void op_poll(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct fuse_pollhandle *ph)
{
    struct mount *m = mount_of(req);
    struct handle *h = handle_get(m->handles, fi->fh);
    unsigned events = POLLIN | POLLRDNORM | POLLOUT | POLLWRNORM;
    if (h && h->inode->type == INODE_VIRTUAL && h->inode->virtual_file->kind == VIRTUAL_JOURNAL) {
        /* Until its first poll a journal has no observer, so its lines wake no thread. */
        journal_observe(h->inode->virtual_file->journal, notify_journals, m->notifier);
        if (ph) /* first: a line that comes now wakes it, one that came before is seen below */
            notify_poll(m->notifier, h, g_steal_pointer(&ph));
        events = handle_has_news(h) ? POLLIN | POLLRDNORM : 0;
    }
    if (ph)
        fuse_pollhandle_destroy(ph);
    if (h)
        fuse_reply_poll(req, events);
    else
        fuse_reply_err(req, EBADF);
    handle_unref(h);
}
