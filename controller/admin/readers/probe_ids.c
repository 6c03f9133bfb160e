#include "controller/admin/readers/probe_ids.h"

#include <string.h>

/* Kafka's hash is Java's String.hashCode(), which reads a text as digits to the base 31. So ids that count in this base
 * have consecutive hashes, and any N of them in a row belong to N different partitions. The prefix keeps the hashes far
 * from a change of sign. */
#define ID_FORMAT "_kafkafs-probe-%c%c%c"
enum { BASE = 31, N_IDS = BASE * BASE * BASE };

/* ---- Redpanda's hash ---- */

static uint64_t rotate(uint64_t x, int bits)
{
    return x << bits | x >> (64 - bits);
}

static uint64_t little_endian(const char *bytes, size_t n)
{
    uint64_t value = 0;
    while (n-- > 0)
        value = value << 8 | (uint8_t)bytes[n];
    return value;
}

/* XXH64 with the seed 0, without the steps for 32 bytes or more. */
static uint64_t short_xxh64(const char *text)
{
    const uint64_t p1 = 0x9E3779B185EBCA87, p2 = 0xC2B2AE3D27D4EB4F, p3 = 0x165667B19E3779F9, p4 = 0x85EBCA77C2B2AE63,
                   p5 = 0x27D4EB2F165667C5;
    size_t left = strlen(text);
    uint64_t hash = p5 + left;
    for (; left >= 8; left -= 8, text += 8)
        hash = rotate(hash ^ rotate(little_endian(text, 8) * p2, 31) * p1, 27) * p1 + p4;
    for (; left >= 4; left -= 4, text += 4)
        hash = rotate(hash ^ little_endian(text, 4) * p1, 23) * p2 + p3;
    for (; left > 0; left--, text++)
        hash = rotate(hash ^ (uint8_t)*text * p5, 11) * p1;
    hash = (hash ^ hash >> 33) * p2;
    hash = (hash ^ hash >> 29) * p3;
    return hash ^ hash >> 32;
}

/* This is the jump consistent hash of Lamping and Veach. */
int32_t redpanda_offsets_partition(const char *id, int32_t partitions)
{
    uint64_t key = short_xxh64(id);
    int64_t partition = -1;
    for (int64_t next = 0; next < partitions;) {
        partition = next;
        key = key * 2862933555777941757 + 1;
        next = (int64_t)((double)(partition + 1) * ((double)(1LL << 31) / (double)((key >> 33) + 1)));
    }
    return (int32_t)partition;
}

/* ---- the ids ---- */

/* Gives an id to each partition that lacks one, and returns how many still lack one. With `fits_both`, it uses only ids
 * that Kafka's hash maps to the same partition. */
static int32_t fill(struct arena *memory, const group_ids *ids, int32_t missing, enum group_hash hash, bool fits_both)
{
    for (int32_t n = 0; missing > 0 && n < N_IDS; n++) {
        char id[sizeof ID_FORMAT];
        g_snprintf(id, sizeof id, ID_FORMAT, 'A' + n / BASE / BASE, 'A' + n / BASE % BASE, 'A' + n % BASE);
        int32_t partition = hash == GROUP_HASH_REDPANDA ? redpanda_offsets_partition(id, ids->n)
                                                        : group_offsets_partition(id, ids->n);
        if (ids->items[partition] || (fits_both && group_offsets_partition(id, ids->n) != partition))
            continue;
        ids->items[partition] = arena_text(memory, id, strlen(id));
        missing--;
    }
    return missing;
}

/* That a cluster uses Redpanda's hash is only a guess from its cluster id, so this prefers ids that are right under
 * both hashes. */
group_ids probe_ids(struct arena *memory, int32_t partitions, enum group_hash hash)
{
    group_ids ids = {0};
    if (partitions > N_IDS)
        return ids;
    for (int32_t k = 0; k < partitions; k++)
        *wire_add(memory, ids) = NULL;
    int32_t missing = fill(memory, &ids, partitions, hash, /* fits_both= */ true);
    missing = fill(memory, &ids, missing, hash, /* fits_both= */ false);
    return missing == 0 ? ids : (group_ids){0};
}
