#include "fs/tree/state_question.h"
#include <errno.h>

bool state_wants_content(struct state_question *q, enum state_kind kind)
{
    bool directory = kind == STATE_DIRECTORY, link = kind == STATE_LINK;
    if (q->query == STATE_LOOKUP)
        state_answer_kind(q, kind);
    else if (q->query == STATE_WRITE)
        state_answer_error(q, EACCES);
    else if (q->query == STATE_LIST && !directory)
        state_answer_error(q, ENOTDIR);
    else if (q->query == STATE_READ && directory)
        state_answer_error(q, EISDIR);
    else if ((q->query == STATE_READLINK) != link)
        state_answer_error(q, EINVAL);
    else
        return true;
    return false;
}

void state_answer_error(struct state_question *q, int err)
{
    q->answer(q, &(struct state_answer){.err = err});
}

void state_answer_kind(struct state_question *q, enum state_kind kind)
{
    q->answer(q, &(struct state_answer){.kind = kind});
}

void state_answer_found(struct state_question *q, enum state_kind kind, const char *data, size_t len)
{
    q->answer(q, &(struct state_answer){.kind = kind, .data = data, .len = len});
}

void state_answer_presumed(struct state_question *q, enum state_kind kind, const char *doubt)
{
    q->answer(q, &(struct state_answer){.kind = kind, .doubt = doubt});
}

void state_answer_bytes(struct state_question *q, const char *data, size_t len)
{
    q->answer(q, &(struct state_answer){.data = data, .len = len});
}

void state_answer_shared(struct state_question *q, struct bytes *data)
{
    q->answer(q, &(struct state_answer){.data = data->data, .len = data->len, .shared = data});
}

void state_answer_list(struct state_question *q, const struct state_entry *entries, size_t n)
{
    q->answer(q, &(struct state_answer){.entries = entries, .len = n});
}

void state_answer_done(struct state_question *q)
{
    q->answer(q, &(struct state_answer){0});
}

void state_ask_worker(struct worker *w, struct state_question *q)
{
    int err = worker_add(w, q);
    if (err != 0)
        state_answer_error(q, err);
}
