"""Reading configs on a real Kafka when the mount's copy is older than `refresh`, against kcl if it is on PATH."""
import contextlib
import itertools
import shutil
import time
from collections.abc import Iterator
from typing import Any

import mounts
from bootstrap import FULL_SPEED, Bare, compare, create_topics, mounted, shell_seconds, topic_names
from far import Distance, FarKraft

ROUNDS = 9
INTERVAL = 5  # the default of -o refresh
VALUES = itertools.count(900001)


@contextlib.contextmanager
def outdated(port: int, bare: Bare, topic: str) -> Iterator[tuple[str, int]]:
    """Yields a mount, and a value that another client has given to the topic. The mount has polled once since it read
    that config, and its next poll is seconds away, so no poll falls into a measurement."""
    with mounted(port) as (root, _):
        value = next(VALUES)
        resource = {'ResourceType': 2, 'ResourceName': topic, 'Configs': [{'Name': 'segment.ms', 'Value': str(value)}]}
        assert bare.ask('IncrementalAlterConfigs', 1, Resources=[resource])['Responses'][0]['ErrorCode'] == 0
        time.sleep(INTERVAL + 0.3)
        yield root, value


def commands(names: list[str]) -> Iterator[tuple[str, str, str, float]]:
    """The name, the command, that of kcl, and the goal for the speedup. Each command must find VALUE."""
    yield 'one config', f'grep VALUE config/topics/{names[-1]}', f'config describe {names[-1]}', 1
    yield 'all configs', 'grep -r VALUE config/topics', f'topic describe --section configs {" ".join(names)}', 4


def timing(tools: Any, port: int, bare: Bare, names: list[str]) -> None:
    with mounted(port, '-o', 'refresh=0') as (unpolled, _):
        for name, command, kcl, goal in commands(names):
            first, again, copied, theirs = [], [], [], []
            for _ in tools.rounds(ROUNDS):
                with outdated(port, bare, names[-1]) as (root, value):
                    search = command.replace('VALUE', str(value))
                    first.append(shell_seconds(root, search, 1))
                    mounts.sh('cat', f'{unpolled}/.state/settled')
                    shell_seconds(unpolled, search, 1)  # Both mounts now have the names in the kernel's cache.
                    pairs = [(shell_seconds(root, search, 1), shell_seconds(unpolled, search, 1)) for _ in range(5)]
                again += [pair[0] for pair in pairs]
                copied += [pair[1] for pair in pairs]
                if shutil.which('kcl'):
                    theirs.append(shell_seconds(mounts.where, f'kcl --no-config-file -X seed_brokers=127.0.0.1:{port} {kcl}', 1))
            tools.row(f'{name}, outdated', [seconds * 1000 for seconds in first], 'ms')
            if theirs:
                compare(tools, f'{name}: kcl to an outdated copy', theirs, first, goal, 'higher')
            compare(tools, f'{name}: again at once, to a mount that never asks', again, copied, 1.1, 'lower')


def counting(tools: Any, kafka: FarKraft, bare: Bare, names: list[str]) -> None:
    distance = kafka.distance
    distance.round_trip = 0.01
    for (name, command, _, _), most_trips, most_requests in zip(commands(names), (1, None), (None, 10)):
        with outdated(kafka.far_bootstrap_port(), bare, names[-1]) as (root, value):
            for label, trips_goal, requests_goal in ('outdated', most_trips, most_requests), ('again at once', 0, 0):
                trips, requests = distance.trips, distance.requests
                shell_seconds(root, command.replace('VALUE', str(value)), 1)
                tools.row(f'{name}, {label}: round trips', [distance.trips - trips], '', trips_goal, 'lower')
                tools.row(f'{name}, {label}: requests', [distance.requests - requests], '', requests_goal, 'lower')


def bench(tools: Any) -> None:
    with FarKraft(tools.W + '/kafka-fresh', Distance()) as kafka:
        kafka.java_options = FULL_SPEED
        kafka.start(1)
        port, names = kafka.port(1, 'PLAINTEXT'), topic_names(tools, 1000)
        bare = Bare(port)
        create_topics(bare, names)
        for _ in tools.rounds(10):  # until the JVM has compiled its code
            with mounted(port):
                pass
        counting(tools, kafka, bare, names)
        timing(tools, port, bare, names)
