#include "fs/fuse/planner.h"

#include <glib.h>
#include <pthread.h>
#include "fs/base/queue.h"

struct planner {
    struct queue *queue;
    pthread_t thread;
};

static void *run(void *queue)
{
    pthread_setname_np(pthread_self(), "planner");
    while (!queue_ended(queue))
        queue_pop(queue, -1);
    return NULL;
}

int planner_start(struct planner **ret)
{
    struct queue *queue = queue_new(NULL);
    pthread_t thread;
    int err = pthread_create(&thread, NULL, run, queue);
    if (err != 0) {
        queue_free(queue);
        return -err;
    }
    *ret = g_new(struct planner, 1);
    **ret = (struct planner){queue, thread};
    return 0;
}

void planner_stop(struct planner *p)
{
    if (!p)
        return;
    queue_close(p->queue);
    pthread_join(p->thread, NULL);
    queue_free(p->queue);
    g_free(p);
}

void planner_run(struct planner *p, void (*work)(void *arg), void *arg)
{
    queue_ask(p->queue, work, arg);
}
