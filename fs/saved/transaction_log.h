#pragma once
/*
 * ZooKeeper's logs of transactions (`log.ZXID`), as versions 3.4 to 3.9 write them: Jute, with an Adler-32 checksum for
 * each transaction. The server fills a file with zeros in advance. Pure.
 */
#include "fs/saved/data_tree.h"

/* Does such a file begin like this? */
bool transaction_log_begins(const uint8_t *bytes, size_t size);

/* The upper half of a zxid is the leader's epoch. The lower half counts from 1 in each epoch, and epochs may be empty.
 */
static inline int64_t zxid_epoch(int64_t zxid)
{
    return zxid >> 32;
}
/* The first zxid that is certainly missing between two transactions; 0: `next` can follow `last`. */
int64_t transaction_log_gap(int64_t last, int64_t next);

/* What was found behind `zxid`, the last transaction that the tree has. */
struct transaction_log_end {
    int64_t zxid;        /* the last one now */
    int64_t in_log;      /* the last one in the log, also if the tree had it before; 0: there is none */
    int64_t missing;     /* the first one that is missing between the two; 0: none is */
    bool missing_inside; /* that gap is not before the log's first transaction */
    int64_t misfit;      /* the last one that needs a node or a version that the tree lacks; 0: none does */
    size_t at;           /* if the log is damaged: where */
    const char *why; /* and what is wrong there; NULL: it is not. The last transaction may be incomplete: it was being
                        written, and nobody was told that it had happened */
};
/* Applies the transactions after `zxid`, up to the end or to the first that is damaged. */
struct transaction_log_end transaction_log_read(const uint8_t *bytes, size_t size, int64_t zxid, struct data_tree *t);
