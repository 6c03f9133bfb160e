#!/usr/bin/env python3
"""Checks that no work of a change is left when its wait ends, beside elections and restarts.

usage: parallel_waits.py MOUNT LOG_DIRS wait|settled SEED ROUNDS

The cluster needs the brokers 1 to 5, with their logs in LOG_DIRS/ID. Brokers 1 and 2 are restarted, each by one thread.
The writers' changes need only the other three, so they are never stuck. The seed chooses the changes, but the kernel
chooses how they interleave.
"""
import concurrent.futures
import errno
import json
import os
import pathlib
import random
import sys
import threading

STABLE = [3, 4, 5]
PARTITIONS = range(4)
mount, log_dirs, mode, seed, rounds = sys.argv[1:]
stopping = threading.Event()


def read(path):
    return json.loads(pathlib.Path(path).read_text())


def wait():
    if mode == 'settled':
        pathlib.Path('.state/settled').read_text()


def write(path, document):
    pathlib.Path(path).write_text(json.dumps(document))
    wait()


def expect(condition, what):
    assert condition, f'not done: {what}'


def holders(topic, partition, brokers):
    return [b for b in brokers if os.path.exists(f'{log_dirs}/{b}/{topic}-{partition}')]


def create(topic, replicas):
    write(f'brokers/topics/{topic}', {'version': 1, 'partitions': {p: replicas for p in PARTITIONS}})
    for p in PARTITIONS:
        expect(set(holders(topic, p, STABLE)) == set(replicas) & set(STABLE), f'the creation of {topic}-{p}')


def plan(topic, replicas):
    entries = [{'topic': topic, 'partition': p, 'replicas': replicas} for p in PARTITIONS]
    write('admin/reassign_partitions', {'version': 1, 'partitions': entries})


def move(topic, replicas):
    plan(topic, replicas)
    assignment = read(f'brokers/topics/{topic}/.data')['partitions']
    for p in PARTITIONS:
        expect(assignment[str(p)] == replicas, f'the move of {topic}-{p}')
        expect(set(replicas) <= set(holders(topic, p, STABLE)), f'the new logs of {topic}-{p}')


def mark(topic):
    os.mkdir(f'admin/delete_topics/{topic}')
    wait()


def expect_deleted(topic, brokers):
    expect(not os.path.exists(f'brokers/topics/{topic}'), f'the deletion of {topic}')
    expect(not any(holders(topic, p, brokers) for p in PARTITIONS), f'the logs of {topic}')


def change_topics(dice, name):
    for n in range(int(rounds)):
        topic, target = f'{name}{n}', dice.sample(STABLE, 2)
        create(topic, [dice.choice([1, 2]), dice.choice(STABLE)])
        move(topic, target)
        mark(topic)
        expect_deleted(topic, target)


def restart(dice, broker):
    """A move and a deletion wait for the broker, and its return must finish both."""
    n = 0
    while not stopping.is_set():
        n += 1
        topic, origin = f'needs{broker}x{n}', dice.sample(STABLE, 2)
        create(topic, origin)
        os.unlink(f'brokers/ids/{broker}')
        wait()
        plan(topic, [broker, origin[1]])
        mark(topic)
        pathlib.Path(f'brokers/ids/{broker}').touch()
        wait()
        expect_deleted(topic, [broker, origin[1]])
        for p in PARTITIONS:
            expect(broker in read(f'brokers/topics/everywhere/partitions/{p}/state')['isr'], f'the return of {broker}')


def elect(dice, _):
    while not stopping.wait(dice.uniform(0, 0.02)):
        try:
            if dice.random() < 0.7:
                os.unlink('controller')
                wait()
            else:
                topics = set(os.listdir('brokers/topics')) - set(os.listdir('admin/delete_topics'))
                entries = [{'topic': t, 'partition': p} for t in sorted(topics) for p in PARTITIONS]
                write('admin/preferred_replica_election', {'version': 1, 'partitions': entries})
        except OSError as error:  # The other threads remove the controller, delete topics and stop preferred replicas.
            if error.errno not in (errno.ENOENT, errno.EBUSY, errno.EINVAL):
                raise


def main():
    os.chdir(mount)
    create('everywhere', [1, 2, *STABLE])
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        def start(actor, argument):
            return pool.submit(actor, random.Random(f'{seed} {argument}'), argument)

        writers = [start(change_topics, name) for name in 'ab']
        others = [start(restart, 1), start(restart, 2), start(elect, None)]
        concurrent.futures.wait(writers)
        stopping.set()
    failures = [repr(actor.exception()) for actor in writers + others if actor.exception()]
    if failures:
        sys.exit('\n'.join(failures))


main()
