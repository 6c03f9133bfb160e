"""Brokers that are far away: the round trips of daily tasks, and how old a polled config can get."""
import contextlib
import functools
import queue
import re
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import health
import mounts
from bootstrap import KAFKA, PARTITIONS, Bare, create_groups, create_topics, mounted, produce, servers, topic_names


class Distance:
    """Delays connections, and counts the longest chain of requests of which each was sent after a response came."""

    def __init__(self) -> None:
        self.round_trip, self.trips, self.requests = 0.0, 0, 0

    def listen(self, target: int) -> int:
        server = socket.create_server(('127.0.0.1', 0))
        threading.Thread(target=self.accept, args=[server, target], daemon=True).start()
        return int(server.getsockname()[1])

    def accept(self, server: socket.socket, target: int) -> None:
        while True:
            threading.Thread(target=self.connect, args=[server.accept()[0], target], daemon=True).start()

    def connect(self, client: socket.socket, target: int) -> None:
        handshake = served = self.trips + 1
        unfinished = b''

        def request_arrives(trip: int, data: bytes) -> None:
            nonlocal served, unfinished
            served, unfinished = trip, unfinished + data
            while len(unfinished) >= (end := 4 + int.from_bytes(unfinished[:4], 'big')):
                self.requests += 1
                unfinished = unfinished[end:]

        def response_arrives(trip: int, _: bytes) -> None:
            self.trips = max(self.trips, trip)

        time.sleep(self.round_trip)
        with contextlib.suppress(OSError), client, socket.create_connection(('127.0.0.1', target)) as broker:
            threading.Thread(target=self.carry, args=[broker, client, lambda: served, response_arrives], daemon=True).start()
            self.carry(client, broker, lambda: max(self.trips, handshake) + 1, request_arrives)

    def carry(self, source: socket.socket, sink: socket.socket, trip_now: Callable[[], int],
              arrives: Callable[[int, bytes], None]) -> None:
        under_way: queue.Queue[tuple[float, int, bytes]] = queue.Queue()

        def receive() -> None:
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 20):
                    under_way.put((time.monotonic() + self.round_trip / 2, trip_now(), data))
            under_way.put((0, 0, b''))

        threading.Thread(target=receive, daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for due, trip, data in iter(under_way.get, (0, 0, b'')):
                time.sleep(max(due - time.monotonic(), 0))
                arrives(trip, data)
                sink.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def count(self, work: Callable[[], object]) -> int:
        time.sleep(1.1)  # no response of an earlier task is shared
        before = self.trips
        work()
        return self.trips - before


class FarKraft(servers.Kraft):
    """Each broker advertises a delayed port on its listener FAR."""

    def __init__(self, directory: str, distance: Distance) -> None:
        settings = f'{self.AUTHORIZER}super.users=User:ANONYMOUS\nlog.index.size.max.bytes=4096\noffsets.topic.num.partitions=6\n'
        super().__init__(directory, KAFKA, settings + 'broker.session.timeout.ms=600000\n', ['PLAINTEXT', 'FAR:PLAINTEXT'], controller=1)
        self.distance = distance

    def properties(self, node: int) -> dict[str, Any]:
        far = self.distance.listen(self.port(node, 'FAR'))
        return {**super().properties(node), 'advertised.listeners': f'PLAINTEXT://{self.address(node)},FAR://127.0.0.1:{far}'}

    def far_bootstrap_port(self) -> int:
        """It is no advertised one, as with a load balancer or a DNS alias."""
        return self.distance.listen(self.port(1, 'FAR'))


def tasks(names: list[str], groups: list[str]) -> Iterator[tuple[str, int | None, str]]:
    """The name, the goal and the command. A held write fails."""
    yield 'the first config', 7, f'echo segment.ms=9000000 >> config/topics/{names[0]}'
    yield 'set a config', 4, f'echo segment.ms=9000000 >> config/topics/{names[1]}'
    yield 'raise a retention', 5, f'echo retention.ms=9100000000 >> config/topics/{names[2]}'
    yield 'hold a retention', 9, f'! echo retention.ms=7 >> config/topics/{names[3]} && grep -q "messages expire" .state/held/*'
    yield 'hold a deletion', 7, f'! mkdir admin/delete_topics/{names[4]} && grep -q "with up to" .state/held/*'
    yield 'hold a skip', 6, f'! echo "{names[0]} * latest" >> .state/groups/{groups[0]}/offsets && grep -q "can skip" .state/held/*'
    yield 'add an ACL', 4, f'echo "Allow Read * User:new" >> kafka-acl/Topic/{names[0]}'
    yield 'create a topic', 5, """echo '{"partitions":1,"replication_factor":1}' > brokers/topics/new"""
    yield 'settled', 6, 'cat .state/settled'
    yield 'the first status', None, 'cat .state/status'
    yield 'status', 8, health.STATUS
    yield 'tables/partitions', None, 'cat .state/tables/partitions'
    yield 'tables/groups', 7, 'cat .state/tables/groups'
    yield f'the lag of {len(groups)} groups by a glob', 40, 'grep . .state/groups/*/lag'
    yield f'the groups of {len(names)} topics by a glob', 20, 'grep . .state/topics/*/groups'
    yield 'ls -l brokers/1/logs', 10, 'ls -l .state/brokers/1/logs'


def tasks_with_confirm_all(names: list[str], groups: list[str]) -> Iterator[tuple[str, str]]:
    """The name and the command. The skip also opens the connections, and lets the group go back."""
    offsets = f'.state/groups/{groups[0]}/offsets'
    yield 'a skip and its confirmation', f'! echo "{names[0]} * latest" >> {offsets} && ls .state/held > .state/confirm'
    yield 'hold a rewind', f'! echo "{names[0]} * earliest" >> {offsets} && grep -q again .state/held/* && rm .state/held/*'
    yield 'hold a config', f'! echo flush.ms=8000000 >> config/topics/{names[1]} && grep -q "flush.ms .*default" .state/held/*'
    yield 'confirm it', 'ls .state/held > .state/confirm'


def count_with_old_lags(distance: Distance, port: int) -> Iterator[tuple[str, tuple[int, int]]]:
    """With max_lag=1, every group has old messages."""
    with tempfile.NamedTemporaryFile('w') as file, mounted(port, '-o', f'refresh=0,max_lag=1,ignore={file.name}') as (root, _):
        for ages, level, lines in (0, 'warning', ''), (2, 'ignored', 'group-* *[0-4] 2h\ngroup-* *[5-9] 26h\n'):
            file.write(lines)
            file.flush()
            read = functools.partial(mounts.sh, 'grep', '-c', f'^{level} group-stopped', f'{root}/.state/tables/problems')
            read()  # This opens the connections.
            yield f'problems with old lags and {ages} ages', (distance.count(read), 8 + ages)


def count_trips(tools: Any, brokers: int) -> dict[str, tuple[int, int | None]]:
    distance, found = Distance(), {}
    with FarKraft(f'{tools.W}/kafka-far-{brokers}', distance) as kafka, contextlib.ExitStack() as stack:
        kafka.start(*range(1, brokers + 1))
        bares = [Bare(kafka.port(broker, 'PLAINTEXT')) for broker in kafka.brokers]
        names, groups = topic_names(tools, 500), [f'g{i:04d}' for i in range(2000 // tools.SCALE)]
        create_topics(bares[0], names, bares)
        create_groups(bares[0], names, groups, bares)
        for bare in bares * 2:  # each takes those that it leads
            produce(bare, names)
        with mounted(kafka.port(1, 'PLAINTEXT')) as (root, _):
            health.check_lag(root, len(groups), PARTITIONS)
        distance.round_trip, port, roots = 0.04, kafka.far_bootstrap_port(), []
        trips = distance.count(lambda: roots.append(stack.enter_context(mounted(port, '-o', 'confirm,refresh=0'))[0]))
        found['mount'] = trips, 9
        for name, goal, command in tasks(names, groups):
            found[name] = distance.count(lambda: mounts.sh('bash', '-c', f'exec 2>/dev/null; {command}', cwd=roots[0])), goal
        with mounted(port, '-o', 'confirm=all,refresh=0') as (root, _):
            for name, command in tasks_with_confirm_all(names, groups):
                found[f'confirm=all: {name}'] = distance.count(lambda: mounts.sh('bash', '-c', f'exec 2>/dev/null; {command}', cwd=root)), None
        found.update(count_with_old_lags(distance, port))
        for name, path in ('a config', f'config/topics/{names[1]}'), ("a group's lag", f'.state/groups/{groups[1]}/lag'):
            found[f'--cat of {name}'] = distance.count(lambda: mounts.sh(mounts.kafkafs, '--cat', f'kafka://127.0.0.1:{port}', path)), None
        if brokers > 1:
            # The exit status is the verdict, which also depends on how full this machine's disk is.
            status = ['sh', '-c', f'"$0" --status kafka://127.0.0.1:{port} | {health.FIND_VERDICT}', mounts.kafkafs]
            tools.row('three brokers: --status', [distance.count(lambda: mounts.sh(*status))], 'round trips')
            health.real(tools, kafka, len(groups))
    return found


def round_trips(tools: Any) -> None:
    one, three = count_trips(tools, 1), count_trips(tools, 3)
    for name, (trips, goal) in one.items():
        tools.row(f'one broker: {name}', [trips], 'round trips', goal, 'lower')
        tools.row(f'three brokers: {name}', [three[name][0]], 'round trips', goal, 'lower')


def config_age(tools: Any) -> None:
    distance = Distance()
    with FarKraft(f'{tools.W}/kafka-far-configs', distance) as kafka:
        kafka.start(1)
        names, ages = topic_names(tools, 5000), []
        create_topics(Bare(kafka.port(1, 'PLAINTEXT')), names, partitions=1)
        distance.round_trip = 0.15
        with mounted(kafka.far_bootstrap_port()) as (root, _):
            end = time.monotonic() + 240 / tools.SCALE
            while time.monotonic() < end:
                ages += map(int, re.findall(r'of the oldest config (\d+) s', mounts.sh('cat', f'{root}/.state/source')))
                time.sleep(0.5)
    tools.row(f'{len(names)} topics at 150 ms: highest age of a config', [max(ages)], 's', 120, 'lower')
