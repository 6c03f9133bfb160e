"""The faults and their schedule. The seed decides the order, the nodes and the durations; a sleep is a fault's duration."""
import contextlib
import os
import random
import signal
import time

import reads
import world
import writes
from cluster import SESSION


class Faults:
    KINDS = ('leaders', 'coordinators', 'newcomers', 'one_address', 'swapped_addresses', 'kill_broker', 'kill_controller',
             'restart', 'freeze', 'freeze_quorum')

    def __init__(self, cluster, history, clients, seed):
        self.cluster, self.history, self.clients, self.random = cluster, history, clients, random.Random(seed)
        self.new_groups = []

    def run(self, seconds, kinds):
        """Each kind occurs at least once, however slow the machine is."""
        end, first_round = self.history.now() + seconds, True
        while True:
            for kind in self.random.sample(kinds, len(kinds)):
                if self.clients.stopped.is_set() or (not first_round and self.history.now() > end):
                    return
                self.inject(kind)
            first_round = False

    def inject(self, kind):
        with self.history.span(self.history.faults, kind):
            getattr(self, kind)()
            self.cluster.heal()
            self.cluster.commit_again()

    def reorder(self, topics, times):
        for _ in range(times):
            self.cluster.lead({topic: [self.random.sample(brokers, len(brokers)) for brokers in world.replicas(topic)]
                               for topic in topics})
            time.sleep(self.random.uniform(0.05, 0.3))

    def leaders(self):
        self.history.note('the leaders move')
        self.reorder([topic for topic in world.ASSIGNMENTS if topic != world.OFFSETS], 4)

    def coordinators(self):
        self.history.note('the coordinators move')
        self.reorder([world.OFFSETS], 10)
        with self.clients.racing():
            orders = world.replicas(world.OFFSETS)
            for n in range(40):  # All groups move at once, so that any read can meet the gap.
                self.cluster.lead({world.OFFSETS: [orders[n % len(orders)]] * len(orders)})
                time.sleep(self.random.uniform(0.05, 0.3))
        self.cluster.lead({world.OFFSETS: orders})

    def newcomers(self):
        """A group's first commit comes just before its coordinator changes, so the new one may not show it yet."""
        self.history.note('the coordinators of new groups move')
        orders = world.replicas(world.OFFSETS)
        with self.clients.racing():
            for n in range(6):
                group = f'newcomer{len(self.new_groups)}'
                self.new_groups.append(group)
                order = {world.OFFSETS: [orders[n % len(orders)]] * len(orders)}
                self.cluster.prefer(order)
                self.cluster.ask(f'commit {group} {world.REPLAYED} 0')
                self.cluster.elect(order)
                self.clients.probe(writes.delete_unread(world.REPLAYED) if n % 2 else reads.newcomers(self.new_groups))
                self.cluster.ask(f'commit {group} {world.REPLAYED} {world.MESSAGES}')
        self.cluster.lead({world.OFFSETS: orders})

    def cross(self, routes):
        self.history.note('addresses lead to other brokers: ' + ', '.join(f'{a} to {b}' for a, b in routes.items() if a != b))
        with self.cluster.relay.crossed(routes):
            time.sleep(self.random.uniform(5, 7))
        self.history.note('the addresses are right again')

    def one_address(self):
        """The reachable broker leads the topics but coordinates only some groups, so a wrong deletion would succeed."""
        orders = world.replicas(world.OFFSETS)
        order = self.random.choice(orders)
        self.cluster.lead({world.OFFSETS: orders, **{f'{name}{n}': [order] for name in ('ledger', 'idle') for n in world.SHARDS}})
        self.clients.probe(*map(reads.settled, self.cluster.mounts))
        self.cross(dict.fromkeys(world.BROKERS, order[0]))

    def swapped_addresses(self):
        a, b = self.random.sample(world.BROKERS, 2)
        self.cross({a: b, b: a})

    def outage(self, nodes, state, shortest, longest):
        """The nodes are down. They stay so until safe_to_stop has been read for a broker that they endanger."""
        names = ' and '.join(f'node {node}' for node in nodes)
        self.history.note(f'{state}: {names}')
        with self.history.span(self.history.outages, nodes) as span:
            end = span.start + self.random.uniform(shortest, longest)
            self.clients.probe(reads.safe_to_stop(next(broker for broker in world.BROKERS if world.lost_without(broker, nodes))))
            time.sleep(max(0, end - self.history.now()))
        self.history.note(f'coming back: {names}')

    def kill_broker(self):
        """It outlasts the session, so the clients see both a stale and a shrunken ISR, and an offline partition."""
        self.cluster.kill(world.PLAIN_BROKER)
        self.outage([world.PLAIN_BROKER], 'killed', SESSION + 2, SESSION + 4)

    def kill_controller(self):
        node = self.cluster.controller()
        self.cluster.kill(node)
        self.outage([node], 'killed', 1, SESSION + 2)

    def restart(self):
        node = self.random.choice(world.BROKERS)
        self.history.note(f'shutting down: node {node}')
        self.cluster.stop(node)
        self.outage([node], 'stopped', 1, 2)

    @contextlib.contextmanager
    def frozen(self, *processes):
        for process in processes:
            process.send_signal(signal.SIGSTOP)
        try:
            for process in processes:  # The signal is asynchronous, and an outage must not begin before it acts.
                if process.returncode is None:
                    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            yield
        finally:
            for process in processes:
                process.send_signal(signal.SIGCONT)

    def freeze_nodes(self, nodes):
        with self.frozen(*(self.cluster.servers.processes[node] for node in nodes)):
            self.outage(nodes, 'frozen', 3, 2 * SESSION)

    def freeze(self):
        self.freeze_nodes([self.random.choice(world.BROKERS)])

    def freeze_quorum(self):
        if self.cluster.kraft:
            self.freeze_nodes(self.random.sample(world.VOTERS, 2))
            return
        self.history.note('frozen: ZooKeeper')
        with self.frozen(*self.cluster.servers.ensemble.processes):
            time.sleep(self.random.uniform(3, 2 * SESSION))
        self.history.note('coming back: ZooKeeper')
