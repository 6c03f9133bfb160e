#!/usr/bin/env python3
"""Compares the model of access (controller/kafka/acl_model.h) with Kafka's authorizers.

  acl_oracle.py record DIR SEED                          writes random requests, and Kafka's answers to them, into DIR
  acl_oracle.py compare DIR/VERSION PATTERN COMMAND...   compares the command's answers to the matching requests with Kafka's

A request is a line with tabs between its fields. Types, patterns, operations and permissions are Kafka's numbers.

  put TYPE PATTERN NAME [PERMISSION OPERATION HOST PRINCIPAL]...   gives a resource its entries
  ask TYPE NAME OPERATION HOST PRINCIPAL                           is answered by allowed, denied or undecided
  end                                                              removes all entries
  network HOST LABEL                                               is answered by valid or invalid
  operations TYPE                                                  is answered by the set of its operations, as bits
"""
import contextlib
import random
import re
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'lib'))
import jvm
from ports import reserve_ports

ROUNDS, QUESTIONS = 36, 600
TYPES, CLUSTER = range(2, 8), 4
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
ALL = 2
# Kafka 3.9 does not have the last one, TwoPhaseCommit.
OPERATIONS = {'3.9.1': range(3, 15), '4.4.0': range(3, 16)}
# Read, Write, Delete, Alter and AlterConfigs, and the two operations that they imply.
IMPLYING, IMPLIED = [3, 4, 6, 7, 11], [8, 10]

# Two of these have the same first byte in UTF-8.
LETTERS = ['a', 'a', 'a', 'b', 'A', '-', '*', '!', ' ', 'é', 'è', '日']
PRINCIPALS = ['User:anna', 'User:Anna', 'User:ann', 'User:an*', 'User:anna ', 'user:anna', 'Group:anna', 'Group:*', 'user:*',
              'User:CN=anna,O=x', 'User:CN=anna, O=x', 'User:a:b', 'User:jürgen', 'User:']
# The addresses of clients, as Java prints them.
ADDRESSES = ['127.0.0.1', '10.0.0.0', '10.0.0.1', '10.0.0.255', '10.0.1.1', '10.127.255.255', '10.128.0.0', '10.255.255.255',
             '11.0.0.0', '8.0.0.1', '192.168.1.7', '255.255.255.255', '0:0:0:0:0:0:0:1', '2001:db8:0:0:0:0:0:1',
             '2001:db8:0:0:0:0:0:0', '2001:db8:8000:0:0:0:0:a', '2001:db9:0:0:0:0:0:1', 'a00:1:0:0:0:0:0:0',
             '0:0:0:0:0:0:a00:1', 'fe80:0:0:0:0:0:0:1', 'fe80:0:0:0:0:0:0:1%1']
OTHER_SPELLINGS = ['::1', '[::1]', '[0:0:0:0:0:0:0:1]', '2001:db8::1', '2001:DB8:0:0:0:0:0:1', '2001:0db8:0:0:0:0:0:1',
                   '::ffff:10.0.0.1', '0:0:0:0:0:ffff:a00:1', 'fe80::1%1', '010.0.0.1', '10.1', '10.0.0.1 ', '10.0.0.*',
                   '10.0.0.1:9092', '/10.0.0.1', '10.0.0.1,127.0.0.1', 'localhost', 'broker.test', '**', '']
NETWORKS = ['0.0.0.0/0', '10.0.0.1/0', '0.0.0.0/1', '128.0.0.0/1', '8.0.0.0/6', '10.0.0.0/7', '10.0.0.0/8', '10.0.0.0/9',
            '10.0.0.0/23', '10.0.0.0/24', '10.0.0.0/31', '10.0.0.1/32', '127.0.0.0/8', '10.200.3.4/8', '010.000.0.0/08',
            '::/0', '::/96', '::1/128', '::10.0.0.0/104', 'a00::/8', '2001:db8::/31', '2001:db8::/32', '2001:db8::/33',
            '2001:DB8::1/127', '2001:0db8:0:0:0:0:0:ffff/64', '[2001:db8::]/32', '2001:db8::/032', '2001:db8::/+32', 'fe80::/10',
            'fe80::%1/64']
NO_NETWORKS = ['10.0.0.0/33', '10.0.0.0/008', '0010.0.0.0/8', '10.0.0/8', '10.0.0.256/8', '10.0.0.0/', '10.0.0.0/+8',
               '10.0.0.0/255.0.0.0', '10.0.0.0/8/8', '10.0.0.0/8 ', '[10.0.0.0]/8', '*/0', '::ffff:10.0.0.0/104', '::ffff:a00:0/8',
               '::/129', '::/-1', '2001:db8::/', '2001:db8/32', '2001::db8::/32']


def name(rng):
    return ''.join(rng.choices(LETTERS, k=rng.randint(1, 4)))


def one_round(rng, version, types):
    """Each round has few names, principals, operations and addresses, so that several entries match most questions."""
    stem = name(rng)
    names = [stem, *(stem[:rng.randint(0, len(stem))] + name(rng) for _ in range(4))]
    # StandardAuthorizer overlooks the entries of the resource `*` if the name begins with `*`. If it begins with an earlier
    # character, the authorizer can throw or loop forever. The model imitates neither, and no topic has such a name.
    if version == '4.4.0':
        names = [text if text[0] > '*' else f'a{text}' for text in names]
    names = {kind: ['kafka-cluster'] if kind == CLUSTER else [text for text in names if text != '*'] for kind in types}
    principals = rng.sample(PRINCIPALS, 3)
    operations = [*rng.sample(OPERATIONS[version], 2), rng.choice(IMPLYING), *IMPLIED]
    addresses = rng.sample(ADDRESSES, 6)

    def entry():
        hosts, = rng.choices([['*'], addresses, OTHER_SPELLINGS, NETWORKS, NO_NETWORKS], [5, 3, 2, 6, 1])
        return (rng.choice([ALLOW, ALLOW, DENY]), rng.choice([ALL, *operations]), rng.choice(hosts),
                rng.choice(['User:*', *principals]))

    for kind in types:
        resources = {rng.choice([(LITERAL, '*'), (LITERAL, '*'), (PREFIXED, '*')])}
        for text in rng.choices(names[kind], k=7):
            resources.add((rng.choice([LITERAL, PREFIXED]), rng.choice([text, text[:rng.randint(1, len(text))]])))
        for pattern, text in sorted(resources):
            entries = dict.fromkeys(entry() for _ in range(rng.randint(1, 24)))
            yield 'put', kind, pattern, text, *(field for fields in entries for field in fields)
    for kind in rng.choices(types, k=QUESTIONS):
        # To the model, the name `*` and the principal `User:*` mean all others, so no question has them.
        text = rng.choice(names[kind]) + rng.choice(['', '', '', rng.choice(LETTERS)])
        yield 'ask', kind, text, rng.choice(operations), rng.choice(addresses), rng.choice([*principals, *principals, 'User:other'])
    yield 'end',


def mistyped(rng, network):
    """Adds, removes or replaces a character."""
    at = rng.randrange(len(network) + 1)
    return network[:at] + rng.choice(['', *'0001259f:.[]/+- ']) + network[at + rng.randint(0, 1):]


def requests(seed, version):
    rng = random.Random(seed)
    for _ in range(ROUNDS):
        yield from one_round(rng, version, rng.sample(TYPES, 2))
    if version == '4.4.0':
        yield from (('operations', kind) for kind in TYPES)
        yield from (('network', host, 'listed') for host in NETWORKS + NO_NETWORKS)
        for host in sorted({mistyped(rng, rng.choice(NETWORKS)) for _ in range(5000)}):
            # A scope that is no number names an interface, and only the broker knows its interfaces.
            if '/' in host and not re.search(r'%\d*[^\d/]', host):
                yield 'network', host, 'ipv6' if ':' in host else 'ipv4'


def record(directory, seed, version):
    base = f'{directory}/{version}'
    Path(f'{base}.requests').write_text(''.join('\t'.join(map(str, fields)) + '\n' for fields in requests(seed, version)), 'utf-8')
    Path(f'{base}.hosts').touch()  # With this file, Java does not ask DNS.
    command = jvm.command(base, f'-Djdk.net.hosts.file={base}.hosts', str(Path(__file__).with_name('AclAnswers.java')),
                          f'{base}.requests', f'{base}.answers', kafka=version)
    with contextlib.ExitStack() as stack:
        if version == '3.9.1':
            port, = reserve_ports(1)
            ensemble = jvm.Ensemble(f'{directory}/zookeeper', [port], ['forceSync=no', 'preAllocSize=1024', 'maxSessionTimeout=60000'])
            stack.callback(ensemble.close)
            ensemble.start_all()
            command.append(f'127.0.0.1:{port}')
        subprocess.run(command, check=True, timeout=jvm.LIMIT)


def compare(base, pattern, *command):
    """Prints how often Kafka has given each answer, and the differences. Returns whether there are none."""
    text = Path(f'{base}.requests').read_text('utf-8')
    asked = [(n, line) for n, line in enumerate(text.splitlines(), 1) if not line.startswith(('put', 'end'))]
    of_kafka = Path(f'{base}.answers').read_text().split()
    of_model = subprocess.run(command, input=text, stdout=subprocess.PIPE, encoding='utf-8', check=True).stdout.split()
    rows = [(n, line, kafka, model) for (n, line), kafka, model in zip(asked, of_kafka, of_model, strict=True)
            if re.search(pattern, line)]
    for answer, count in sorted(Counter(kafka for _, _, kafka, _ in rows).items()):
        print(answer, count)
    differences = [f'line {n}, {line!r}: Kafka says {kafka}, and the model {model}' for n, line, kafka, model in rows if kafka != model]
    print(f'{len(differences)} of {len(rows)} answers differ', *differences[:40], sep='\n')
    return bool(rows) and not differences


def main(action, *args):
    if action == 'compare':
        return 0 if compare(*args) else 1
    try:
        for version in OPERATIONS:  # This fetches missing jars, which two threads must not do at once.
            jvm.class_path(version)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda version: record(*args, version), OPERATIONS))
    except jvm.Skip as reason:
        print(f'skipped: {reason}')
        return 77
    return 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
