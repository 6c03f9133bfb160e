#!/usr/bin/env python3
"""usage: from_kafka.py PROGRAM

For make-data. Starts a real Kafka 4 with a dead broker and a move that waits for it. PROGRAM then stores that cluster in
the current directory: as kafka.dump and kafka-clone through kafka://, and as kraft-clone from the metadata log. A release
that has --with-offsets also stores offsets-clone.
"""
import subprocess
import sys
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parent.parent / name) for name in ('lib', 'live')]
from clusters import Bootstrap
from suite import Report, Run

VERSION = '4.4.0'


def has_option(program, option):
    """The short help leaves out some options, and the first releases have no --help=all."""
    return any(option in subprocess.run([program, flag], capture_output=True, text=True).stdout for flag in ('--help', '--help=all'))


def store(program):
    report = Report()
    with Run(report, program, '', None) as run:
        c = run.cluster(Bootstrap, run.judge(VERSION))
        c.start(VERSION)
        c.topic('orders', '1,2/2,1', 'retention.ms=60000 min.cleanable.dirty.ratio=0.25')
        c.topic('moving', '1')
        c.given('move moving 1,9', 'set-config brokers/1 num.io.threads=9', 'set-password anna secret',
                'set-quota user=anna producer_byte_rate=1000')
        # These cannot be file names, and the first is too long for a key of the store.
        c.given(f'set-quota client-id=long{"@" * 300} consumer_byte_rate=31', 'add-acl x/y LITERAL slash DENY',
                'add-acl x%2Fy LITERAL percent DENY')
        c.catch_up()
        with open('kafka.dump', 'w') as dump:
            subprocess.run([program, '--dump', c.source], stdout=dump, check=True)
        subprocess.run([program, '--clone', c.source, 'kafka-clone'], check=True)
        subprocess.run([program, '--clone', c.log_dir(c.servers.controller) / '__cluster_metadata-0', 'kraft-clone'], check=True)
        if has_option(program, '--with-offsets'):
            c.produce('orders', 100, 10, 0)
            c.given('trim orders 10', 'commit billing orders 40', 'commit team/app orders 50')
            subprocess.run([program, '--clone', '--with-offsets', c.source, 'offsets-clone'], check=True)
    return int(report.failed)


if __name__ == '__main__':
    sys.exit(store(str(Path(sys.argv[1]).resolve())) if len(sys.argv) == 2 else __doc__)
