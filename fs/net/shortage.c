#include "fs/net/shortage.h"

#include <errno.h>

static _Atomic int last;

void shortage_note(int err)
{
    if (err == EMFILE || err == ENFILE || err == ENOMEM || err == ENOBUFS || err == EAGAIN)
        last = err;
}

int shortage_last(void)
{
    return last;
}
