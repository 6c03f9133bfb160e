#!/usr/bin/env python3
"""Changes a hosted cluster at random, and checks that all files about its health agree with the znodes.

  health_model.py MOUNT SEED ROUNDS [FILE]

MOUNT has brokers 1 to 4 and the option -o notify. The files are read there, and through kafka:// with $KAFKAFS.
As a control, FILE loses its first line.
"""
import json
import os
import random
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

BROKERS = [1, 2, 3, 4]
MIN_ISR = 'min.insync.replicas'
RULES = {'unavailable': 'partition-offline', 'under_min_isr': 'partition-under-min-isr', 'under_replicated': 'partition-under-replicated'}
HEADLINES = {'partition-offline': 'no leader', 'partition-under-min-isr': 'under min', 'partition-under-replicated': 'under-replicated'}


def append(path, line):
    with open(path, 'a') as file:
        file.write(f'{line}\n')


def running():
    return sorted(map(int, os.listdir('brokers/ids')))


def change(rng):
    topics, broker = sorted(os.listdir('brokers/topics')), rng.choice(BROKERS)
    action = rng.choice(['topic', 'broker', 'broker', 'minimum', 'minimum', 'move', 'group']) if len(topics) > 2 else 'topic'
    if action == 'topic':
        name, factor = f't{len(topics)}', rng.randint(1, min(3, len(running())))
        append(f'brokers/topics/{name}', json.dumps({'partitions': {p: rng.sample(running(), factor) for p in range(rng.randint(1, 3))}}))
        append(f'.state/topics/{name}/offsets', f'{name} * 0 100 2020-01-01T00:00:00Z')
    elif action == 'broker' and broker not in running():
        Path(f'brokers/ids/{broker}').touch()
    elif action == 'broker' and len(running()) > 2:
        os.remove(f'brokers/ids/{broker}')
    elif action == 'minimum':
        entity = rng.choice([f'topics/{rng.choice(topics)}', f'brokers/{broker}', f'brokers/{broker}', 'brokers/<default>'])
        append(f'config/{entity}', f'{MIN_ISR}={rng.randint(1, 3)}')
    elif action == 'move' and not Path('admin/reassign_partitions').exists():
        move = {'topic': rng.choice(topics), 'partition': 0, 'replicas': rng.sample(BROKERS, 2)}
        append('admin/reassign_partitions', json.dumps({'version': 1, 'partitions': [move]}))
    elif action == 'group' and (led := [p for p in partitions() if p.leader]):
        group, p = Path(f'.state/groups/g{len(os.listdir(".state/groups"))}'), rng.choice(led)
        group.mkdir()
        append(group / 'offsets', f'{p.topic} {p.id} {rng.choice([0, 98, 99, 100])}')


@dataclass
class Partition:
    topic: str
    id: int
    leader: int | None
    replicas: list[int]
    adding: list[int]
    isr: list[int]

    def minimum(self, broker):
        for entity in f'topics/{self.topic}', f'brokers/{broker}', 'brokers/<default>':
            path = Path('config', entity)
            if path.exists() and MIN_ISR in (config := json.loads(path.read_text())['config']):
                return int(config[MIN_ISR])
        return 1

    def is_in(self, name):
        minimum = self.minimum(self.leader or running()[0])
        return {'unavailable': not self.leader, 'under_replicated': len(self.isr) < len(self.replicas) - len(self.adding),
                'under_min_isr': not self.leader or len(self.isr) < minimum, 'at_min_isr': len(self.isr) == minimum}[name]

    def can_spare(self, broker):
        left = [b for b in self.isr if b != broker and b in running()]
        return broker not in self.replicas or (left and len(left) >= max(map(self.minimum, left)))


def partitions():
    for topic in sorted(os.listdir('brokers/topics')):
        znode = json.loads(Path(f'brokers/topics/{topic}/.data').read_text())
        for p in sorted(znode['partitions']):
            state = json.loads(Path(f'brokers/topics/{topic}/partitions/{p}/state').read_text())
            leader = state['leader'] if state['leader'] in running() else None
            yield Partition(topic, int(p), leader, znode['partitions'][p], znode.get('adding_replicas', {}).get(p, []), state['isr'])


def expected_rows(known):
    """Maps (level, rule, subject) to the number of partitions."""
    rows = {}
    for name, rule in RULES.items():
        for topic in {p.topic for p in known if p.is_in(name)}:
            listed, level = [p for p in known if p.topic == topic and p.is_in(name)], 'warning'
            if name != 'under_replicated':
                failing = [p for p in listed if not p.leader or len(p.isr) < len(p.replicas)]
                listed, level = failing or listed, 'critical' if failing else 'note'
            rows[level, rule, topic] = len(listed)
    for file in Path('.').glob('consumers/*/offsets/*/*'):
        _, group, _, topic, number = file.parts
        if not next(p for p in known if (p.topic, p.id) == (topic, int(number))).leader:
            rows['unknown', 'group-stopped', group] = 1
        elif int(file.read_text()) < 99:
            rows['warning', 'group-stopped', group] = 1
    return rows


def expected_facts(known):
    rows = expected_rows(known)
    facts = {f'partitions/{name}': [f'{p.topic}-{p.id}' for p in known if p.is_in(name)] for name in [*RULES, 'at_min_isr']}
    facts['metrics'] = [len(facts['partitions/unavailable']), len(facts['partitions/under_replicated'])]
    facts['tables/problems'] = sorted(rows)
    facts['status'] = [sum(n for row, n in rows.items() if row[1] == rule) for rule in HEADLINES]
    facts['views/groups'] = sorted((row[2], row[0]) for row in rows if row[1] == 'group-stopped')
    for topic in {p.topic for p in known}:
        facts[f'topics/{topic}/status'] = sorted(row[:2] for row in rows if row[2] == topic)
    for broker in running():
        facts[f'brokers/{broker}/safe_to_stop'] = all(p.can_spare(broker) for p in known)
    return facts


def fact_in(file, text):
    if file == 'metrics':
        return list(map(int, re.findall(r'^kafka\w+(?:offlinepartitionscount|underreplicatedpartitions) (\d+)', text, re.M)))
    if file == 'tables/problems':
        return sorted(re.findall(r'^(\w+) (partition-\S+|group-stopped) (\S+)', text, re.M))
    if file == 'status':
        return [sum(map(int, re.findall(rf'(\d+) partitions? \w+ {words}', text))) for words in HEADLINES.values()]
    if file == 'views/groups':
        return sorted(re.findall(r'^(g\d+) .* (\w+): .*group-stopped', text, re.M))
    if file.startswith('topics/'):
        return sorted(re.findall(r'^(\w+) +(partition-\S+):', text.lower(), re.M))
    return text == 'yes\n' if file.endswith('safe_to_stop') else text.split()


def through_brokers(files):
    """.state/README separates the files."""
    source = 'kafka://' + Path('.state/bootstrap').read_text().strip()
    paths = [f'.state/{name}' for file in files for name in (file, 'README')]
    done = subprocess.run([os.environ['KAFKAFS'], '--cat', source, *paths], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return dict(zip(files, done.stdout.split(Path('.state/README').read_text())))


def main(mount, seed, rounds, damaged=None):
    os.chdir(mount)
    rng = random.Random(seed)
    for number in range(int(rounds)):
        for _ in range(4):
            change(rng)
        facts = expected_facts(list(partitions()))
        for way, texts in ('mount', {file: Path('.state', file).read_text() for file in facts}), ('kafka://', through_brokers(facts)):
            where = f'seed {seed}, round {number}, {way}'
            for file, expected in facts.items():
                text = texts[file].partition('\n')[2] if file == damaged else texts[file]
                assert fact_in(file, text) == expected, f'{where}: {file} disagrees with {expected}:\n{text}'
            worst = texts['tables/problems'].partition(' ')[0]
            assert texts['status'].startswith('Healthy' if worst in ('', 'note') else worst.upper()), f'{where}: {texts["status"]}'


if __name__ == '__main__':
    main(*sys.argv[1:])
