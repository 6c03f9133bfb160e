"""What a user waits for: whole commands on a real Kafka, in a mount, with Kafka's tools, and with kcl if it is on PATH."""
import itertools
import shlex
import shutil
import statistics

import mounts
from bootstrap import (FULL_SPEED, GROUPS, KAFKA, PARTITIONS, Bare, compare, create_groups, create_topics, fresh_seconds,
                       kafka_tool, mounted, produce, servers, shell_seconds, topic_names)

CONFIGS = 'kafka.admin.ConfigCommand --entity-type topics'
LOG_DIRS = 'org.apache.kafka.tools.LogDirsCommand --describe'
CONSUMER_GROUPS = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'
ROUNDS = 9
SERIAL = itertools.count(900001)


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


def is_write(command):
    return command.startswith('echo ')


def filled(command):
    n = next(SERIAL)
    return command.replace('VALUE', str(n)).replace('OFFSET', str(n % 2))


def with_run(program, port, command):
    """The undo scripts stay in the benchmark's directory, and the line that names them is not shown."""
    words = [program, '-o', 'write', '--run', f'kafka://127.0.0.1:{port}', '--', 'sh', '-c', command]
    return f'XDG_STATE_HOME={shlex.quote(mounts.where)}/state {shlex.join(words)} 2>&1'


def with_cat(port, path):
    return f'{shlex.quote(mounts.kafkafs)} --cat kafka://127.0.0.1:{port} {path}'


def alternate(tools, root, command, lines, others):
    """Times the command in the mount, and each of the others. Returns the seconds of all rounds by their names."""
    times = {name: [] for name in ('mount', *others)}
    for _ in tools.rounds(ROUNDS):
        times['mount'].append(fresh_seconds(root, filled(command), lines))
        for name, other in others.items():
            times[name].append(shell_seconds(mounts.where, filled(other), min(lines, 1)))
    return times


def measure(tools, port, names):
    with mounted(port, '-o', 'write') as (root, _):
        for command, lines, goal, tool, kcl in tasks(names):
            others = {'Kafka': shlex.join(kafka_tool(port, *tool.split())), '--run': with_run(mounts.kafkafs, port, command)}
            if tools.A.release:
                others['--run of the release'] = with_run(tools.A.release, port, command)
            if cat_path(command):
                others['--cat'] = with_cat(port, cat_path(command))
            if shutil.which('kcl'):
                others['kcl'] = f'kcl --no-config-file -X seed_brokers=127.0.0.1:{port} {kcl}'
            times = alternate(tools, root, command, lines, others)
            kafka, ours = times.pop('Kafka'), times.pop('mount')
            compare(tools, f"Kafka's tool to {command}", kafka, ours, goal, 'higher',
                    ''.join(f'; {name} {statistics.median(each) * 1000:.1f} ms' for name, each in times.items()))
            if '--cat' in times and 'kcl' in times:
                compare(tools, f'kcl to --cat {cat_path(command)}', times['kcl'], times['--cat'], 1, 'higher')
            if is_write(command) and 'kcl' in times:
                compare(tools, f'--run of {command}, to kcl', times['--run'], times['kcl'], 2, 'lower')
            if command.startswith('grep -r') and tools.A.release:
                compare(tools, f'--run of {command}, to the release', times['--run'], times['--run of the release'], 1, 'lower')


def measure_writes(tools, port, names):
    """--run has to list the topics and to make the change. It should spend little on anything else."""
    with mounted(port, '-o', 'write') as (root, _):
        for command, *_ in tasks(names):
            if not is_write(command):
                continue
            others = {'--cat': with_cat(port, 'brokers/topics'), '--run': with_run(mounts.kafkafs, port, command)}
            times = alternate(tools, root, command, 0, others)
            parts = [listing + write for listing, write in zip(times['--cat'], times['mount'])]
            compare(tools, f'{len(names)} topics: --run of {command}, to --cat brokers/topics and the write in a mount',
                    times['--run'], parts, 1.5, 'lower')


def bench(tools):
    with servers.Kraft(tools.W + '/kafka-waiting', KAFKA, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)
        port, names = kafka.port(1, 'PLAINTEXT'), topic_names(tools, 1000)
        bare = Bare(port)
        create_topics(bare, names)
        create_groups(bare, names)
        produce(bare, names)
        measure(tools, port, names)
        more = topic_names(tools, 10000)
        create_topics(bare, more[len(names):], partitions=1)
        measure_writes(tools, port, more)
