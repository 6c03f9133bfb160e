"""The cluster of state_matrix.py: brokers 1 to 3, of which 1 dies first and 3 never, and the truth about it."""
import json
import re

import state_people
import state_truth as truth
from clusters import LISTENERS, SETTINGS, Real
from servers import Servers
from state_truth import has
from story import equal, eventually

HELD = '''\
# only a controlled shutdown changes the cluster's view of a broker, so the seconds after a crash last for the whole test
broker.session.timeout.ms=600000
zookeeper.session.timeout.ms=600000
replica.lag.time.max.ms=600000
# a throttled move copies one batch and then stands still
replication.quota.window.num=2
replication.quota.window.size.seconds=600
min.insync.replicas=2
log.retention.ms=-1
'''
OFFSETS = '__consumer_offsets'
# `pair` alone has the min.insync.replicas of server.properties. `moving` is on its way to broker 1.
TOPICS = {OFFSETS: '3,1', 'orders': '3,2/2,3', 'shared': '1,3', 'pair': '1,2', 'solo': '1', 'moving': '2'}
COMMITS = {'billing': {'orders:0': 40, 'orders:1': 5}, 'audit': {'orders:0': 100, 'solo': 70}}
THROTTLE = 'replication.throttled'


def defines_topics(text):
    return json.loads(text)['topics'] == {
        topic: {'partitions': len(assignment.split('/')), 'replication_factor': len(assignment.split('/')[0].split(',')),
                'config': {} if topic == 'pair' else {'min.insync.replicas': '1'}}
        for topic, assignment in TOPICS.items() if topic != OFFSETS}


class Trio(Real):
    kind = 'kafka'

    def create(self, mode, version, **options):
        self.servers = mode(self.dir, version, f'{SETTINGS}{mode.AUTHORIZER}{HELD}', LISTENERS, ['-Xmx256m'], **options)
        self.source = 'kafka://' + ','.join(map(self.address, (1, 2, 3)))
        self.kraft, self.crashed = hasattr(self.servers, 'voters'), set()

    def populate(self):
        for topic, assignment in TOPICS.items():
            self.topic(topic, assignment, '' if topic == 'pair' else 'min.insync.replicas=1')
        for partition in 'orders:0', 'orders:1', 'shared', 'pair', 'solo':
            self.produce(partition)
        self.produce('moving', 200, 1000)
        self.given('trim orders:1 3', 'add-acl orders LITERAL owner ALLOW', 'set-quota user=anna producer_byte_rate=7000',
                   f'set-config brokers/1 follower.{THROTTLE}.rate=1', f'set-config topics/moving follower.{THROTTLE}.replicas=0:1',
                   *(f'commit {group} {partition} {offset}' for group in COMMITS for partition, offset in COMMITS[group].items()),
                   'join billing app orders classic')
        self.shows('members billing', 'app=orders-0,orders-1')
        self.catch_up()
        self.given('move moving 1')
        eventually(self.measure)

    def crash(self, node):
        """Unlike ZooKeeperMode.kill, it leaves the broker registered."""
        Servers.kill(self.servers, node)
        self.crashed.add(node)
        self.connect(self.brokers)

    def stop_broker_1(self):
        # when it starts again, it may fetch before it knows its own throttle
        self.given(f'set-config brokers/2 leader.{THROTTLE}.rate=1', f'set-config topics/moving leader.{THROTTLE}.replicas=0:2')
        self.servers.stop(1)
        self.connect(self.brokers)
        self.shows('brokers', '2 3')
        self.shows('leaders solo', '-1')
        self.catch_up()

    def restart_broker_1(self):
        if self.kraft:
            equal(self.ask('unregister 1'), 'none')  # ends its session, which outlasts even a controlled shutdown
        self.servers.start(1)
        self.connect(self.brokers)

    def await_broker_1(self):
        for topic in OFFSETS, 'shared', 'pair':
            self.shows(f'isr {topic}', ','.join(sorted(TOPICS[topic].split(','))))
        self.shows('leaders solo', '1')
        self.catch_up()
        eventually(self.measure)

    def measure(self):
        """Records what only a complete cluster can tell, once the replicas have stopped growing."""
        logs = self.rows('log-rows')
        sizes = {(topic, partition, broker): int(size) for topic, partition, broker, size in logs}
        assert sizes.get(('moving', '0', '1'), 0) > 0
        for (topic, partition, _), size in sizes.items():
            assert topic == 'moving' or {size} == {s for key, s in sizes.items() if key[:2] == (topic, partition)}
        offsets = {topic: self.rows(f'offset-rows {topic}') for topic in TOPICS}
        users = {topic: [group for group in COMMITS if any(p.split(':')[0] == topic for p in COMMITS[group])] for topic in TOPICS}
        topics = {topic: truth.topic_row(topic, logs, offsets[topic], len(users[topic])) for topic in TOPICS}
        known = {'tables/topics': list(topics.values()), 'tables/replicas': logs, 'tables/disks': truth.disks(self),
                 'tables/moves': [['moving', '0', '1', str(sizes['moving', '0', '1']), str(sizes['moving', '0', '2'])]]}
        for topic in TOPICS:
            known |= {f'topics/{topic}/offsets': offsets[topic], f'topics/{topic}/size': topics[topic][1],
                      f'topics/{topic}/groups': '\n'.join(users[topic]), f'topics/{topic}/deletion': 'none'}
        for group in COMMITS:
            rows = truth.group_offsets(self, group)
            known |= {f'groups/{group}/offsets': rows, f'groups/{group}/lag': str(sum(int(row[4]) for row in rows))}
        known['tables/offsets'] = [[group, *row] for group in COMMITS for row in truth.group_offsets(self, group)]
        known['tables/groups'] = [['audit', 'Empty', '0', known['groups/audit/lag']], ['billing', 'Stable', '1', known['groups/billing/lag']]]
        value, source = self.ask('effective topics/pair min.insync.replicas').split()
        equal(value, '2')
        for broker in 1, 3:
            known |= {f'brokers/{broker}/config/topics/pair': has('^min.insync.replicas=2$'),
                      f'brokers/{broker}/config_source/topics/pair': has(f'^min.insync.replicas={source}$')}
        equal(self.rows('log-rows'), logs)
        self.measured = known

    def partitions(self):
        """Name -> leader, replicas and ISR, as the cluster has recorded them."""
        found = {}
        for topic in TOPICS:
            columns = (self.ask(f'{request} {topic}').replace('none', '').split('/') for request in ('leaders', 'replicas', 'isr'))
            for n, (leader, replicas, isr) in enumerate(zip(*columns)):
                found[f'{topic}-{n}'] = int(leader), json.loads(f'[{replicas}]'), json.loads(f'[{isr}]')
        return found

    def truth(self, controlled=True):
        """Path -> a table, its text, or a test of the text. Not `controlled`: no controller is active."""
        partitions = self.partitions()
        registered = sorted({*self.brokers, *self.crashed} & {1, 2, 3})

        def listed(test):
            return [[name] for name, (leader, replicas, isr) in partitions.items()
                    if test(leader, len(isr), len(replicas) - (name == 'moving-0'), 2 if name == 'pair-0' else 1)]

        def drains_3(text):
            plan = {f'{entry["topic"]}-{entry["partition"]}': entry['replicas'] for entry in json.loads(text)['partitions']}
            return ({name: sorted(replicas) for name, replicas in plan.items()}
                    == {name: [1, 2] for name, (_, replicas, _) in partitions.items() if 3 in replicas})

        def planned(wanted):
            return lambda text: wanted == {f'{entry["topic"]}-{entry["partition"]}': entry.get('replicas')
                                           for entry in json.loads(text)['partitions']}

        def shows_partition(text):
            entry = json.loads(text)
            return (entry['leader'], entry['replicas'], sorted(entry['isr'])) == partitions['shared-0']

        def describes_partitions(text):
            rows = {f'{topic}-{n}': (int(leader), json.loads(f'[{replicas}]'), sorted(json.loads(f'[{isr.replace("none", "")}]')))
                    for topic, n, leader, replicas, isr in truth.table(text)}
            return rows == partitions

        offline = listed(lambda leader, *_: leader < 0)
        known = {
            **self.measured,
            'README': has('^tables/topics '), 'settled': has(r'\A\d+\n\Z'), 'errors': has(''), 'events': has(''),
            'lost_writes': has(r'\A\Z'),
            'last': has('^/brokers/topics/orders '), 'undo': has('^#!/bin/sh'),
            'admin/create_topics': has('"topics"'), 'admin/delete_records': has('^# .*POSITION'), 'admin/throttle': 'none\n',
            'admin/max_moves': 'none\n', 'admin/topics': defines_topics,
            'source': has('^(connected|metadata log)' if controlled else '^(?!connected)'),
            'check': has(r'(?i)\bbroker 1\b') if 1 not in registered else has('.' if controlled else 'present state'),
            'metrics': has('^kafkafs_up 1$', rf'^\w*offlinepartitionscount {len(offline)}$') if controlled else has('^kafkafs_up 0$'),
            'bootstrap': lambda text: any(text == ','.join(self.address(broker, listener) for broker in registered) + '\n'
                                          for listener in LISTENERS),
            'controller/epoch': has(r'\A[1-9]\d*\n\Z'), 'controller/queue': '',
            'controller/broker': has(r'\A\d+\n\Z'),
            'tables/partitions': describes_partitions, 'partitions/unavailable': offline,
            'partitions/under_replicated': listed(lambda leader, in_sync, wanted, least: in_sync < wanted),
            'partitions/under_min_isr': listed(lambda leader, in_sync, wanted, least: leader < 0 or in_sync < least),
            'partitions/at_min_isr': listed(lambda leader, in_sync, wanted, least: in_sync == least),
            'partitions/reassigning': 'moving-0', 'plans/drain/3': drains_3,
            'plans/replicas/orders/1': planned({name: [partitions[name][0]] for name in ('orders-0', 'orders-1')}),
            'plans/preferred_leaders': planned({name: None for name, (leader, replicas, isr) in partitions.items()
                                                if leader >= 0 and leader != replicas[0] and replicas[0] in isr}),
            'topics/moving/0/adding': '1', 'topics/moving/0/removing': '2',
            'groups/billing/state': 'Stable', 'groups/audit/state': 'Empty',
            'groups/billing/members': has(r'\A\S+ app /?127.0.0.1 orders-0,orders-1\n\Z'),
            'brokers/3/safe_to_stop': 'yes'}
        self.acls = truth.acls(self) if controlled else self.acls
        known['tables/acls'] = self.acls
        known['topics/orders/access'] = truth.access(self.acls, 'orders', self.kraft)
        if controlled and self.kraft:
            known['tables/quorum'] = truth.quorum(self)
            known['controller/broker'] = next(row[0] for row in known['tables/quorum'] if row[1] == 'leader')
        elif controlled:
            known['controller/broker'] = str(self.servers.controller)
        for name, (leader, replicas, _) in partitions.items():
            path = 'topics/' + name.replace('-', '/')
            known |= {f'{path}/state': 'OfflinePartition' if leader < 0 else 'OnlinePartition',
                      f'{path}/assignment': ','.join(map(str, replicas)),
                      f'{path}/replicas/1': 'OnlineReplica' if 1 in registered else 'OfflineReplica'}
        for broker in 1, 3:
            path, log_dir = f'brokers/{broker}', f'127.0.0.1:{self.log_dir(broker)}'
            known |= {f'{path}/state': 'running' if broker in registered else 'fenced',
                      f'{path}/logs/shared-0': f'{log_dir}/shared-0', f'{path}/log_dirs/0': log_dir,
                      f'{path}/offline_log_dirs/': '', f'{path}/metadata/shared/0': shows_partition,
                      f'{path}/quotas/anna/etl': has(re.escape('producer_byte_rate=7000')),
                      f'{path}/throttled/follower/moving': '0' if broker == 1 else ''}
        return known | state_people.truth(known, down=1 not in self.brokers, controlled=controlled)
