"""What --check finds after a topic's znodes were removed by hand. The suite log-dirs runs these."""
import re
import threading

from story import equal, eventually, find, scaled


def check(c, *arguments, source=None):
    status, report = c.attempt(f'"$KAFKAFS" --check --fail-on= {" ".join(map(str, arguments))} {source or c.source}')
    assert status == 0, report
    return report


def leftover_dirs(report):
    return sorted(re.findall(r'^note log-dir-leftover \S+ (\S+) on broker', report, re.M))


def on_disk(c, topic):
    return sorted(str(path) for path in c.dir.glob(f'**/{topic}-[0-9]') if 'mnt' not in path.parts)


def topics_that_come_meanwhile_are_no_leftovers(c):
    with c.second_mount('creator', c.source, 'write') as other:
        done = threading.Event()

        def create():
            for n in range(scaled(30, 500)):
                if not done.is_set():
                    other.sh(f'echo \'{{"partitions":1,"replication_factor":2}}\' > brokers/topics/meanwhile{n}')
        creator = threading.Thread(target=create)
        creator.start()
        try:
            reports = [check(c) for _ in range(scaled(3, 50))]
        finally:
            done.set()
            creator.join()
    eventually(lambda: find('meanwhile0', c.ask('topics')))
    for report in reports:
        assert '-leftover' not in report and ', logs (' not in report, report


def a_topic_that_was_removed_by_hand_is_found_and_its_repairs_work(c):
    c.topic('folk', '1,2', 'retention.ms=1000')
    c.produce('folk', days=0)
    dirs = on_disk(c, 'folk')
    equal(len(dirs), 2)
    with c.mounted_with('raw'):
        c.sh('rm -r brokers/topics/folk')

    report = check(c)
    equal(leftover_dirs(report), dirs)
    find('^note topic-cache-leftover /brokers/topics/folk: .* brokers 1,2 ', report)
    find('^note topic-config-orphan /config/topics/folk: .* keeps the config', report)
    find('folk', c.ask('topics'))
    find('^error .*TopicExists', c.ask('create folk 1'))
    equal(leftover_dirs(check(c, '-b', c.servers.prepare(2))), dirs)

    for command in 'echo \'{"partitions":1}\' > brokers/topics/folk', 'mkdir -p brokers/topics/folk/partitions/0':
        c.refused(command, 'EPERM', 'keeps retention.ms=1000.*"config":{}')

    c.sh(find('remove it: (rm config/topics/folk)$', report))
    for broker in 1, 2:
        c.kill_broker(broker)
        c.sh(find(rf'stop broker {broker}, .*: (rm -r .*)$', report))
        c.servers.start(broker)
        c.connect(c.brokers)
        c.shows('brokers', '1 2')
    eventually(lambda: equal(re.findall('.*folk.*', check(c)), []))
    equal(on_disk(c, 'folk'), [])
    c.topic('folk', '1,2')
    c.shows('config topics/folk', 'none')
    c.produce('folk', days=0)
    c.shows('count folk', '100')
