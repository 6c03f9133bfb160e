#!/usr/bin/env python3
"""Checks that each acknowledged change of 16 parallel writers has happened, at once and at the end.

usage: parallel_writers.py MOUNT LOG_DIRS SEED ROUNDS [KIND...]

The cluster needs the brokers 1 to 3, with their logs in LOG_DIRS/ID. The writers share the plan, the election, one topic,
its config and its ACL file, but each has its own partition, key and entries. So every write is valid, and must succeed.
"""
import concurrent.futures
import json
import os
import pathlib
import random
import sys
import threading

WRITERS = 16
BROKERS = [1, 2, 3]
KEYS = ['retention.ms', 'retention.bytes', 'segment.ms', 'segment.bytes', 'flush.ms', 'flush.messages', 'max.message.bytes',
        'delete.retention.ms', 'file.delete.delay.ms', 'index.interval.bytes', 'segment.index.bytes', 'segment.jitter.ms',
        'min.compaction.lag.ms', 'min.insync.replicas', 'message.timestamp.after.max.ms', 'message.timestamp.before.max.ms']
mount, log_dirs, seed, rounds, *kinds = sys.argv[1:]
stopping = threading.Event()


def read(path):
    return pathlib.Path(path).read_text()


def write(path, document):
    pathlib.Path(path).write_text(json.dumps(document))


def append(path, line):
    with open(path, 'a') as file:
        file.write(line + '\n')


def holders(topic, partition):
    return [b for b in BROKERS if os.path.exists(f'{log_dirs}/{b}/{topic}-{partition}')]


class Writer:
    def __init__(self, number):
        self.number, self.dice = number, random.Random(f'{seed} {number}')
        self.topic = f'own{number}'
        self.replicas = {('shared', number): [1]}  # An empty list is a partition that was deleted.
        self.value, self.users = None, []

    def place(self):
        return self.dice.sample(BROKERS, self.dice.randint(1, 3))

    def partitions(self):
        return [partition for partition, replicas in self.replicas.items() if replicas]

    def grow(self):
        number = sum(topic == self.topic for topic, _ in self.partitions())
        self.replicas[self.topic, number] = self.place()
        assignment = {p: self.replicas[self.topic, p] for p in range(number + 1)}
        write(f'brokers/topics/{self.topic}' + ('/.data' if number else ''), {'version': 1, 'partitions': assignment})

    def delete(self):
        if (self.topic, 0) in self.partitions():
            os.mkdir(f'admin/delete_topics/{self.topic}')
            self.replicas.update({partition: [] for partition in self.replicas if partition[0] == self.topic})

    def move(self):
        targets = {partition: self.place() for partition in self.partitions()}
        self.replicas.update(targets)
        entries = [{'topic': t, 'partition': p, 'replicas': replicas} for (t, p), replicas in targets.items()]
        write('admin/reassign_partitions', {'version': 1, 'partitions': entries})

    def elect(self):
        write('admin/preferred_replica_election', {'version': 1, 'partitions': [{'topic': 'shared', 'partition': self.number}]})
        leader = json.loads(read(f'brokers/topics/shared/partitions/{self.number}/state'))['leader']
        assert leader == self.replicas['shared', self.number][0], f'not done: the election of shared-{self.number}'

    def configure(self):
        self.value = self.dice.randint(100000, 900000)
        append('config/topics/shared', f'{KEYS[self.number]}={self.value}')
        write('config/changes/config_change_', {'version': 2, 'entity_path': 'topics/shared'})

    def allow(self):
        self.users.append(f'User:u{self.number}x{len(self.users)}')
        append('kafka-acl/Topic/shared', f'Allow Read * {self.users[-1]}')

    def check(self):
        for (topic, partition), replicas in self.replicas.items():
            assert holders(topic, partition) == sorted(replicas), f'not done: the replicas of {topic}-{partition}'
        applied = read('.state/brokers/1/config/topics/shared').splitlines()
        assert not self.value or f'{KEYS[self.number]}={self.value}' in applied, f'not done: {KEYS[self.number]}'
        acls = read('kafka-acl/Topic/shared') if self.users else ''
        assert all(f'"{user}"' in acls for user in self.users), f'not done: the ACLs of writer {self.number}'

    def run(self):
        for _ in range(int(rounds)):
            if stopping.is_set():
                break
            getattr(self, self.dice.choice(kinds or ['grow', 'delete', 'move', 'move', 'elect', 'configure', 'allow']))()
            self.check()


def main():
    os.chdir(mount)
    os.makedirs('kafka-acl/Topic')
    # The last partition keeps the topic on broker 1.
    write('brokers/topics/shared', {'version': 1, 'partitions': {p: [1] for p in range(WRITERS + 1)}})
    writers = [Writer(number) for number in range(WRITERS)]
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        runs = [pool.submit(writer.run) for writer in writers]
        concurrent.futures.wait(runs, return_when=concurrent.futures.FIRST_EXCEPTION)
        stopping.set()
    for run in runs:
        run.result()
    for writer in writers:
        writer.check()


main()
