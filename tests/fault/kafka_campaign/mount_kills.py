"""kill -9 of a mount during a paced, throttled plan. A second mount writes the same plan again, and must finish it."""
import contextlib
import itertools
import random
import subprocess
import time

import world
from history import Kill
from story import PATIENCE, PLAN, eventually, write_moves

NAME = 'kill_mount'
POINTS = 'write', 'moves', 'end'
# Whether the second mount has the rate, and when it starts a plan of its own.
HEIRS = (True, None), (False, None), (True, 'before'), (True, 'after')
SHARED, OWN = ('paced0', 'paced1'), ('own',)
PARTITIONS, RATE, MESSAGES, BYTES = 3, '1M', 20, 5000
SETTLE = 'cat .state/settled'


class MountKills:
    def __init__(self, cluster, history, seed):
        self.cluster, self.history, self.random = cluster, history, random.Random(seed)
        self.replicas = {(topic, n): self.random.sample(world.BROKERS, 2) for topic in SHARED + OWN for n in range(PARTITIONS)}
        self.write_seconds = 0.1  # The last write of a plan took so long.

    def run(self, seconds):
        """Each point occurs at least once, and so does a kill that leaves a throttle."""
        self.populate()
        kills, end = self.history.kills, self.history.now() + seconds
        points, heirs = (itertools.cycle(self.random.sample(items, len(items))) for items in (POINTS, HEIRS))
        while (len(kills) < len(POINTS) or self.history.now() < end
               or (not any(kill.left for kill in kills) and self.history.now() < end + PATIENCE)):
            kills.append(self.one_round(next(points), *next(heirs)))
            if kills[-1].wrong:  # It would spoil the next round.
                return

    def populate(self):
        for topic in SHARED + OWN:
            self.cluster.ask(f'create {topic} {self.assignment(topic)}', 'TopicExists')
            for n in range(PARTITIONS):
                self.cluster.ask(f'produce {topic}:{n} {MESSAGES} {BYTES}')
        self.counts = self.ask_all(f'count {topic}:{n}' for topic, n in self.replicas)

    # ---- the judge ----

    def assignment(self, topic):
        return '/'.join(','.join(map(str, self.replicas[topic, n])) for n in range(PARTITIONS))

    def ask_all(self, requests):
        return {request: self.cluster.ask(request) for request in requests}

    def arrived(self):
        """How many partitions of the shared plan are at their target."""
        return sum(now == target for topic in SHARED
                   for now, target in zip(self.cluster.ask(f'replicas {topic}').split('/'), self.assignment(topic).split('/')))

    def throttles(self):
        entities = [*(f'brokers/{broker}' for broker in world.BROKERS), *(f'topics/{topic}' for topic in SHARED + OWN)]
        return {request: text for request, text in self.ask_all(f'config {e}' for e in entities).items() if 'throttled' in text}

    def differences(self):
        """The responses that do not suit a finished plan."""
        expected = {'moves': 'none', **{f'replicas {topic}': self.assignment(topic) for topic in SHARED + OWN}, **self.counts}
        return self.throttles() | {request: f'{text}, not {expected[request]}' for request, text in self.ask_all(expected).items()
                                   if text != expected[request]}

    def lasting_differences(self):
        """Brokers learn of a change later than the controller."""
        end = self.history.now() + PATIENCE
        while (wrong := self.differences()) and self.history.now() < end:
            time.sleep(0.1)
        return wrong

    # ---- the mounts ----

    def new_plan(self, topics):
        """Each partition gets one or two new brokers."""
        targets = {key: self.random.choice([list(pair) for pair in itertools.permutations(world.BROKERS, 2) if set(pair) != set(now)])
                   for key, now in self.replicas.items() if key[0] in topics}
        self.replicas.update(targets)
        return write_moves(targets)

    @staticmethod
    def write(mount, command):
        """A busy machine adds failovers of its own, and a user would then repeat the write."""
        eventually(lambda: mount.sh(command))

    @contextlib.contextmanager
    def mounted(self, name, has_rate, limit):
        mount = self.cluster.new_mount(name, 'write')
        try:
            mount.mount()
            self.write(mount, f'echo {RATE if has_rate else "none"} > .state/admin/throttle; echo {limit} > .state/admin/max_moves')
            yield mount
        finally:
            mount.unmount()

    def kill_at(self, point, victim, plan):
        """The sleeps choose the moment of the kill."""
        if point == 'write':
            with subprocess.Popen(['sh', '-c', plan], cwd=victim.root, stderr=subprocess.DEVNULL):
                time.sleep(self.random.random() * self.write_seconds)
                victim.kill()
            return
        started = self.history.now()
        self.write(victim, plan)
        self.write_seconds = self.history.now() - started
        total = len(SHARED) * PARTITIONS
        due, delay = (total, 0.1) if point == 'end' else (self.random.randrange(total), 0.3)

        def is_due():
            assert self.arrived() >= due, f'the plan does not go on: {victim.read(".state/errors")}'
        eventually(is_due)
        time.sleep(self.random.random() ** 2 * delay)
        victim.kill()

    def one_round(self, point, has_rate, own_start):
        has_rate |= point == 'write'  # Without a rate, a mount takes the throttle of an unbegun plan for one set by hand.
        limit, plan = self.random.randint(1, 2), self.new_plan(SHARED)
        own_plan = own_start and self.new_plan(OWN)
        kill = Kill(point, f'max_moves {limit}, and the second mount has {"the" if has_rate else "no"} rate'
                    + (f' and starts a plan {own_start} the kill' if own_start else ''))
        self.history.note(f'killing a mount at "{point}": {kill.setting}')
        with self.mounted('victim', True, limit) as victim, self.mounted('heir', has_rate, limit) as heir:
            if own_start == 'before':
                self.write(heir, own_plan)
            self.kill_at(point, victim, plan)
            kill.left = bool(self.throttles())
            if own_start == 'after':
                self.write(heir, own_plan)
            self.write(heir, plan)
            # settled also returns while no move can go on, as after a failover.
            self.write(heir, f'{SETTLE}; test ! -e {PLAN}; {SETTLE}')
            kill.wrong, kill.errors = self.lasting_differences(), heir.read('.state/errors')
        return kill
