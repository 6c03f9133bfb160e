"""max_moves on a real Kafka. The figures come from the controller's metadata log, which has the time of each change."""
import itertools
import json
import pathlib
import struct

import mounts
from bootstrap import FULL_SPEED, KAFKA, PARTITIONS, Bare, create_topics, mounted, produce, servers, topic_names

LIMIT = 5
PARTITION_CHANGE, ADDING_REPLICAS = 5, 4  # A type of metadata record, and the tag of one of its fields.


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, n):
        self.at += n
        return self.data[self.at - n:self.at]

    def unsigned(self):
        byte = self.take(1)[0]
        return byte if byte < 0x80 else byte - 0x80 + (self.unsigned() << 7)

    def signed(self):
        n = self.unsigned()
        return n >> 1 ^ -(n & 1)


def records(kafka):
    """The time in seconds and the value of each record of the metadata log."""
    log = Reader(b''.join(file.read_bytes() for file in sorted(kafka.log_dir(kafka.controller).glob('__cluster_metadata-0/*.log'))))
    while log.at + 12 <= len(log.data):
        batch = Reader(log.take(struct.unpack('>qi', log.take(12))[1]))
        attributes, base_ms, count = struct.unpack('>9xh4xq22xi', batch.take(49))
        for _ in range(0 if attributes & 0x20 else count):  # A control batch has no metadata.
            record = Reader(batch.take(batch.signed()))
            record.take(1)
            ms, _, _ = base_ms + record.signed(), record.signed(), record.take(max(0, record.signed()))
            yield ms / 1000, Reader(record.take(record.signed()))


def changes(kafka):
    """In the log's order: the time, and 1 for a copy that starts or -1 for one that ends."""
    for at, value in records(kafka):
        _, kind, _ = value.unsigned(), value.unsigned(), value.unsigned()
        if kind == PARTITION_CHANGE:
            value.take(20)  # These are the partition and the id of its topic.
            fields = {value.unsigned(): value.take(value.unsigned()) for _ in range(value.unsigned())}
            if ADDING_REPLICAS in fields:
                yield at, 1 if len(fields[ADDING_REPLICAS]) > 1 else -1


def move_all(kafka, root, names, broker):
    """Returns the changes that the plan has made."""
    before = len(list(changes(kafka)))
    entries = [{'topic': name, 'partition': n, 'replicas': [broker]} for name in names for n in range(PARTITIONS)]
    (root / 'admin/reassign_partitions').write_text(json.dumps({'version': 1, 'partitions': entries}))
    mounts.sh('cat', root / '.state/settled')
    return list(changes(kafka))[before:]


def report(tools, label, steps, count):
    starts, ends = ([at for at, step in steps if step == wanted] for wanted in (1, -1))
    assert len(starts) == len(ends) == count, f'{len(starts)} of {count} moves have started, and {len(ends)} have ended'
    # All copies go to one broker, so the first slot that is freed is the first to be used again.
    waits = sorted(start - end for start, end in zip(starts[LIMIT:], ends))
    tools.row(f'{label}: most copies into one broker', [max(itertools.accumulate(step for _, step in steps))], 'copies', LIMIT, 'lower',
              f'{count} moves in {ends[-1] - starts[0]:.1f} s')
    tools.row(f'{label}: longest time that a slot is free', waits[-1:], 's', 1, 'lower',
              f'median {waits[len(waits) // 2]:.3f} s, p95 {waits[len(waits) * 95 // 100]:.3f} s')


def bench(tools):
    names = topic_names(tools, max(100, 3 * tools.SCALE))
    with servers.Kraft(tools.SHM + '/kafka-pacing', KAFKA, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)  # Broker 2 starts later, so that it gets no partitions.
        port = kafka.port(1, 'PLAINTEXT')
        bare = Bare(port)
        create_topics(bare, names)
        produce(bare, names)
        kafka.start(2)
        with mounted(port, '-o', 'write') as (directory, _):
            root = pathlib.Path(directory)
            (root / '.state/admin/max_moves').write_text(f'{LIMIT}\n')
            for rate, broker in ('none', 2), ('10M', 1):
                (root / '.state/admin/throttle').write_text(f'{rate}\n')
                report(tools, f'max_moves {LIMIT}, throttle {rate}', move_all(kafka, root, names, broker), len(names) * PARTITIONS)
