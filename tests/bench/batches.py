"""Whole commands that make 200 changes on a real Kafka with 1,000 topics: --apply of each kind, and the writes of lists."""
import collections
import itertools
import json
import shlex
import shutil
import time
from pathlib import Path

import mounts
from bootstrap import FULL_SPEED, KAFKA, Bare, compare, create_groups, create_topics, servers, shell_seconds, topic_names
from directory_commands import kafkafs
from waiting import with_run

SERIAL = itertools.count(int(time.time()))
SETTINGS = f'{servers.Kraft.AUTHORIZER}super.users=User:ANONYMOUS\n'
NEW_TOPIC = {'partitions': 1, 'replication_factor': 1}


class Bench:
    def __init__(self, tools, port):
        self.tools, self.port, self.bare = tools, port, Bare(port)
        self.source, self.names = f'kafka://127.0.0.1:{port}', topic_names(tools, 1000)
        self.count, self.directory = max(200 // tools.SCALE, 2), Path(tools.W, 'batches')
        self.seconds = collections.defaultdict(list)
        self.directory.mkdir()
        create_topics(self.bare, self.names)
        create_groups(self.bare, self.names)

    def new_names(self):
        serial = next(SERIAL)
        return [f'n{serial}-{i}' for i in range(self.count)]

    def await_logs(self, names, exist):
        """The broker creates and renames the logs after it has responded. That work must not fall into the next measurement."""
        while True:
            logs = {t['Name'] for d in self.bare.ask('DescribeLogDirs', 2, Topics=None)['Results'] for t in d['Topics']}
            if all((name in logs) == exist for name in names):
                return
            time.sleep(0.05)

    def apply(self, program, kind, edit):
        """Saves the cluster, lets `edit` change the topics and the directory, and times the --apply."""
        kafkafs(self.directory, 0, '--save', self.source, '.')
        document = json.loads((self.directory / 'topics.json').read_text())
        edit(document['topics'])
        (self.directory / 'topics.json').write_text(json.dumps(document))
        kafkafs(self.directory, 1, '--diff', self.source, '.', program=program)
        (self.directory / 'output').rename(self.directory / 'changes')
        seconds, _ = kafkafs(self.directory, 0, '--apply', '--expect=changes', self.source, '.', program=program)
        assert len((self.directory / 'output').read_text().splitlines()) == self.count
        self.seconds[program, kind].append(seconds)

    def put(self, parent, names, document):
        (self.directory / parent).mkdir(parents=True, exist_ok=True)
        for name in names:
            (self.directory / parent / name).write_text(json.dumps({'version': 1, **document}))

    def apply_each_kind(self, program):
        some, new, value = self.names[:self.count], self.new_names(), str(next(SERIAL))
        acl = {'principal': f'User:{value}', 'permissionType': 'Allow', 'operation': 'Read', 'host': '*'}
        self.apply(program, 'configs', lambda topics: [topics[name]['config'].update({'flush.ms': value}) for name in some])
        self.apply(program, 'quotas', lambda _: self.put('access/config/clients', some, {'config': {'producer_byte_rate': value}}))
        self.apply(program, 'ACLs', lambda _: self.put('access/kafka-acl/Group', new, {'acls': [acl]}))
        self.bare.ask('DeleteAcls', 2, Filters=[{'ResourceTypeFilter': 1, 'ResourceNameFilter': None, 'PatternTypeFilter': 1, 'Operation': 1,
                                                 'PrincipalFilter': acl['principal'], 'HostFilter': None, 'PermissionType': 1}])
        self.apply(program, 'new topics', lambda topics: topics.update(dict.fromkeys(new, NEW_TOPIC)))
        self.await_logs(new, exist=True)
        ids = {name: json.loads(line)['topic_id'] for name, line in zip(new, mounts.sh(
            mounts.kafkafs, '--cat', self.source, *(f'brokers/topics/{name}/.data' for name in new)).splitlines())}
        self.apply(program, 'deletions', lambda topics: topics.update({name: {'delete': ids[name]} for name in new}))
        self.await_logs(new, exist=False)

    def create_and_delete(self, who, new, create, delete):
        for kind, command in ('create_topics', create), ('delete_topics/.data', delete):
            self.seconds[who, kind].append(shell_seconds(self.directory, command, 0))
            self.await_logs(new, exist=command is create)

    def write_lists(self):
        new = self.new_names()
        (self.directory / 'create').write_text(json.dumps({'topics': dict.fromkeys(new, NEW_TOPIC)}))
        (self.directory / 'delete').write_text(json.dumps({'version': 1, 'topics': new}))
        self.create_and_delete('write', new, *(with_run(mounts.kafkafs, self.port, f'cat {self.directory}/{file} >{path}') for file, path in (
            ('create', '.state/admin/create_topics'), ('delete', 'admin/delete_topics/.data'))))

    def use_kcl(self):
        """kcl returns before the broker shows the change, so it lists the topics until the last one has appeared or gone."""
        new, kcl = self.new_names(), f'kcl --no-config-file -X seed_brokers=127.0.0.1:{self.port} topic'
        is_listed = f'{kcl} list | grep -cw {new[-1]}'
        self.create_and_delete('kcl', new, f'{kcl} create -p 1 -r 1 {shlex.join(new)} && until {is_listed}; do :; done',
                               f'{kcl} delete {shlex.join(new)} && while {is_listed}; do :; done')

    def run(self):
        tools, ours, release = self.tools, mounts.kafkafs, self.tools.A.release
        for _ in tools.rounds(9):
            for program in filter(None, (ours, release)):
                self.apply_each_kind(program)
            self.write_lists()
            if shutil.which('kcl'):
                self.use_kcl()
        for kind in 'deletions', 'quotas', 'new topics', 'ACLs':
            compare(tools, f'--apply of {self.count} {kind}, to as many configs', self.seconds[ours, kind], self.seconds[ours, 'configs'], 1.5, 'lower')
        for kind in ('configs', 'new topics', 'ACLs', 'quotas', 'deletions') if release else ():
            compare(tools, f'--apply of {self.count} {kind}, to the release', self.seconds[ours, kind], self.seconds[release, kind], 0.5, 'lower')
        for kind in ('create_topics', 'delete_topics/.data') if shutil.which('kcl') else ():
            compare(tools, f'--run of {kind}, to kcl and its listing', self.seconds['write', kind], self.seconds['kcl', kind], 1.2, 'lower')


def bench(tools):
    with servers.Kraft(tools.W + '/kafka-batches', KAFKA, SETTINGS, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)
        Bench(tools, kafka.port(1, 'PLAINTEXT')).run()
