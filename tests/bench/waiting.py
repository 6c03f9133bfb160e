"""What a user waits for: whole commands on a real Kafka, in a mount, with Kafka's tools, and with kcl if it is on PATH."""
import itertools
import shlex
import shutil
import statistics
import tempfile

import mounts
from bootstrap import (FULL_SPEED, GROUPS, KAFKA, PARTITIONS, Bare, compare, create_groups, create_topics, fresh_seconds,
                       kafka_tool, mounted, produce, servers, shell_seconds, topic_names)

CONFIGS = 'kafka.admin.ConfigCommand --entity-type topics'
LOG_DIRS = 'org.apache.kafka.tools.LogDirsCommand --describe'
CONSUMER_GROUPS = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'
ROUNDS = 9


def tasks(names):
    """The command in a mount, the least lines that it prints, the goal for its speedup, Kafka's tool, and kcl.
    VALUE is new in each command, and OFFSET alternates, so that each write is a change."""
    topic, group = names[0], GROUPS[0]
    return (
        ('ls brokers/topics', len(names), None, 'org.apache.kafka.tools.TopicCommand --list', 'topic list'),
        (f'cat config/topics/{topic}', 1, 200, f'{CONFIGS} --describe --entity-name {topic}', f'config describe {topic}'),
        ('grep -r . config/topics', len(names), 15, f'{CONFIGS} --describe', f'topic describe --section configs {" ".join(names)}'),
        ('cat .state/tables/replicas', PARTITIONS * len(names), 20, LOG_DIRS, 'logdirs describe'),
        ('grep . .state/topics/*/size', len(names), 2, LOG_DIRS, 'logdirs describe --aggregate-into topic'),
        (f'cat .state/groups/{group}/offsets', PARTITIONS, None, f'{CONSUMER_GROUPS} --describe --group {group}',
         f'group describe --section lag {group}'),
        (f'echo segment.ms=VALUE >> config/topics/{topic}', 0, None,
         f'{CONFIGS} --alter --entity-name {topic} --add-config segment.ms=VALUE', f'config alter -i -s segment.ms=VALUE {topic}'),
        (f"echo '{topic} * OFFSET' >> .state/groups/{group}/offsets", 0, None,
         f'{CONSUMER_GROUPS} --group {group} --topic {topic} --reset-offsets --to-offset OFFSET --execute',
         f'group seek {group} --to OFFSET --yes'))


def cat_path(command):
    """The path for --cat, if the command reads one."""
    program, *operands = command.split()
    return operands[0] if program in ('ls', 'cat') else None


def measure(tools, port, names):
    serial, spare = itertools.count(900001), tempfile.mkdtemp(dir=mounts.where)

    def filled(command):
        n = next(serial)
        return command.replace('VALUE', str(n)).replace('OFFSET', str(n % 2))

    def from_nothing(command):
        return f'{shlex.quote(mounts.kafkafs)} -o write kafka://127.0.0.1:{port} {spare} && (cd {spare} && {command}) && umount {spare}'

    with mounted(port, '-o', 'write') as (root, _):
        for command, lines, goal, tool, kcl in tasks(names):
            others = {'with mount and umount': from_nothing(command), 'Kafka': shlex.join(kafka_tool(port, *tool.split()))}
            if cat_path(command):
                others['--cat'] = f'{shlex.quote(mounts.kafkafs)} --cat kafka://127.0.0.1:{port} {cat_path(command)}'
            if shutil.which('kcl'):
                others['kcl'] = f'kcl --no-config-file -X seed_brokers=127.0.0.1:{port} {kcl}'
            ours, theirs = [], {name: [] for name in others}
            for _ in tools.rounds(ROUNDS):
                ours.append(fresh_seconds(root, filled(command), lines))
                for name, other in others.items():
                    theirs[name].append(shell_seconds(mounts.where, filled(other), min(lines, 1)))
            kafka = theirs.pop('Kafka')
            compare(tools, f"Kafka's tool to {command}", kafka, ours, goal, 'higher',
                    ''.join(f'; {name} {statistics.median(times) * 1000:.1f} ms' for name, times in theirs.items()))
            if '--cat' in theirs and 'kcl' in theirs:
                compare(tools, f'kcl to --cat {cat_path(command)}', theirs['kcl'], theirs['--cat'], 1, 'higher')


def bench(tools):
    with servers.Kraft(tools.W + '/kafka-waiting', KAFKA, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)
        port, names = kafka.port(1, 'PLAINTEXT'), topic_names(tools, 1000)
        bare = Bare(port)
        create_topics(bare, names)
        create_groups(bare, names)
        produce(bare, names)
        measure(tools, port, names)
