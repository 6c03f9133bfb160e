"""Brokers and the controller are killed while four writers use one kafka:// mount.

Each change has its own name, so that a later one cannot hide its loss.
"""
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

from clusters import Bootstrap
from kafka_outages import WRITE_LIMIT
from story import equal, eventually, scaled, write_acls, write_json
from suite import suite

PAUSE = 0.1  # between a writer's steps; it limits the number of topics


class Writers:
    def __init__(self, cluster):
        self.c, self.stop = cluster, threading.Event()
        self.expected = {}  # the judge's response to each request
        self.acknowledged = dict.fromkeys([self.topics, self.quotas, self.acls, self.recreations], 0)

    def write(self, command, request, response):
        """A call that hangs fails the test."""
        if self.c.attempt(command, WRITE_LIMIT)[0] != 0:
            return False
        self.expected[request] = response
        return True

    def create(self, topic):
        return self.write(write_json({'partitions': 1}, f'brokers/topics/{topic}'), f'topics {topic}', topic)

    def topics(self, n):
        return self.create(f't{n}') and self.write(f'echo flush.ms={n} >> config/topics/t{n}', f'config topics/t{n}', f'flush.ms={n}')

    def quotas(self, n):
        return self.write(f'echo producer_byte_rate={n} >> config/clients/c{n}', f'quotas client-id=c{n}', f'producer_byte_rate={n}')

    def acls(self, n):
        return self.write(write_acls(f'a{n}', kim='Allow'), f'acls a{n}', 'kim=ALLOW')

    def recreations(self, n):
        """Whatever became of the deletion, another client then creates the topic again, and that one must stay."""
        topic = f'r{n}'
        if not self.create(topic):
            return False
        deleted = self.c.attempt(f'mkdir admin/delete_topics/{topic}', WRITE_LIMIT)[0] == 0

        def recreate():
            if not deleted:
                self.c.ask(f'delete {topic}')
            # the judge repeats a request whose response is lost, so the config tells whether it succeeded
            self.c.ask(f'create {topic} 1,2 flush.ms=1')
            self.c.shows(f'config topics/{topic}', 'flush.ms=1')
        eventually(recreate)
        self.expected[f'config topics/{topic}'] = 'flush.ms=1'
        return deleted

    def run(self, step):
        for n in itertools.count(1000):
            if self.stop.wait(PAUSE):
                return
            self.acknowledged[step] += step(n)

    def await_progress(self):
        for step, count in list(self.acknowledged.items()):
            def advanced():
                assert self.acknowledged[step] >= count + 3, f'the writer of {step.__name__} makes no progress'
            eventually(advanced, 2 * WRITE_LIMIT)

    def lost(self):
        self.c.catch_up()
        return [request for request, response in self.expected.items() if self.c.ask(request) != response]


def kill_nodes(c, writers):
    controller = c.servers.controller
    with ThreadPoolExecutor() as pool:
        running = [pool.submit(writers.run, step) for step in writers.acknowledged]
        try:
            for nodes in [[1], [controller], [2], [controller, 1]] * scaled(1, 5):
                writers.await_progress()
                for node in nodes:
                    c.servers.kill(node)
                c.servers.start(*nodes)
            writers.await_progress()
        finally:
            writers.stop.set()
            for writer in running:
                writer.result()
    print(f'# {len(writers.expected)} acknowledged changes')


def mount_has_all_topics(c):
    c.settle()
    equal(c.sh('ls brokers/topics').split(), c.ask('topics').split())


def detects_a_deletion(c, writers):
    topic = next(request for request in writers.expected if request.startswith('topics r')).split()[1]
    c.given(f'delete {topic}')
    equal(writers.lost(), [f'topics {topic}', f'config topics/{topic}'])


@suite('kills')
def kills(run):
    c = run.cluster(Bootstrap, run.judge('4.4.0'), 'kills')
    c.start('4.4.0', 'auto.create.topics.enable=false\nlog.retention.check.interval.ms=300000')
    writers, test = Writers(c), run.report.test
    test('kills: no call hangs, and all writers go on after each kill', kill_nodes, c, writers)
    test('kills: no acknowledged change is lost, and no recreated topic', lambda: equal(writers.lost(), []))
    test('kills: the mount ends with the topics of the cluster', mount_has_all_topics, c)
    test('kills: control: the loss of a recreated topic is detected', detects_a_deletion, c, writers)
