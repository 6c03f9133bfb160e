"""What the log, the faults and the authorizer add to a request of a hosted broker."""
import json
import os
import struct
import time
from typing import Any

from mounts import Cluster

AUTHORIZER = 'authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n'
# The bytes of each request, so that the client spends no time on encoding and decoding.
API_VERSIONS = struct.pack('>hhih', 18, 0, 1, 5) + b'bench'
ONE_TOPIC = struct.pack('>hhih', 3, 1, 1, 5) + b'bench' + struct.pack('>ih', 1, 11) + b'team0.app0.'
ALL_TOPICS = struct.pack('>hhih', 3, 1, 1, 5) + b'bench' + struct.pack('>i', -1)


def cluster_with(tools: Any, topics: int, **options: Any) -> Cluster:
    cluster = Cluster(1, at=tools.SHM, **options)
    names = {f'team{n // 10}.app{n % 10}.': {'partitions': 1} for n in range(topics)}
    cluster.write('/.state/admin/create_topics', json.dumps({'version': 1, 'topics': names}))
    cluster.settle()
    return cluster


def ratios(tools: Any, first: Cluster, second: Cluster, request: bytes, repeats: int) -> list[float]:
    """Returns the time of the first cluster over that of the second, for each round."""
    brokers = [tools.Broker(cluster.port(1)) for cluster in (first, second)]
    assert len({len(broker.exchange(request)) for broker in brokers}) == 1 or request == API_VERSIONS

    def seconds(broker: Any) -> float:
        start = time.monotonic()
        for _ in range(repeats):
            broker.exchange(request)
        return time.monotonic() - start

    return [seconds(brokers[0]) / seconds(brokers[1]) for _ in tools.rounds(41)]


def run(tools: Any) -> None:
    count = 10000 // tools.SCALE
    plain, checked = cluster_with(tools, count), cluster_with(tools, count, extra=AUTHORIZER)
    acl = json.dumps({'version': 1, 'acls': [
        {'principal': 'User:ANONYMOUS', 'permissionType': 'Allow', 'operation': 'Read', 'host': '*'}]})
    for parent in '/kafka-acl/Topic', '/kafka-acl-extended/prefixed/Topic':
        os.makedirs(checked.m + parent, exist_ok=True)
    for n in range(count):  # Each topic has one file, and half of the files are prefixes.
        name = f'team{n // 10}.app{n % 10}'
        checked.write(f'/kafka-acl/Topic/{name}.' if n % 2 else f'/kafka-acl-extended/prefixed/Topic/{name}', acl)
    tools.row(f'Metadata of {count} topics under {count} ACLs, to none', ratios(tools, checked, plain, ALL_TOPICS, 3), 'times', 2, 'lower')
    checked.close()
    if tools.A.release:
        release = cluster_with(tools, count, program=tools.A.release)
        for name, request, repeats in ('ApiVersions', API_VERSIONS, 500), ('Metadata of one topic', ONE_TOPIC, 500), \
                (f'Metadata of {count} topics', ALL_TOPICS, 3):
            tools.row(f'{name}, to the release', ratios(tools, plain, release, request, repeats), 'times', 1.05, 'lower')
        release.close()
    plain.close()
