"""What the stories of shared throttles and of paced plans are written with. Their moves go from broker 1 to broker 2."""
import contextlib

from held import delete
from story import equal
from throttles import FOLLOWER, LEADER

MESSAGES = 40  # At a few kilobytes a second, a copy of them takes minutes.
BROKERS = 'brokers/1', 'brokers/2'
NO_LISTS = 'retention.ms=-1'
# After many config changes, Kafka 2.8 applies the next one so late that a copy of these few messages can be over first.
# A story needs this trait if it starts a move without waiting for a new rate to reach the brokers.
PROMPT_CONFIGS = 'recent'


@contextlib.contextmanager
def slow_topics(c, *topics, partitions=1):
    """Afterwards the topics and the rates are gone, and the mount is a new one."""
    for topic in topics:
        c.topic(topic, '/'.join('1' * partitions), NO_LISTS)
        for n in range(partitions):
            c.produce(f'{topic}:{n}', MESSAGES, 10000)
    try:
        yield
    finally:
        c.mount()  # This drops the queued moves, which would otherwise start after the cancel.
        c.ask('cancel-moves')
        request_rates(c, '')  # The check after the story waits until the brokers have applied this.
        delete(c, *topics)


def colleague(c, options='write'):
    return c.second_mount(f'{c.name}-colleague', c.source, options)


def rates(value):
    return f'{FOLLOWER}.rate={value} {LEADER}.rate={value}'


def request_rates(c, value):
    for broker in BROKERS:
        c.shows(f'set-config {broker} {rates(value)}', 'none')


def set_rates(c, value):
    request_rates(c, value)
    c.catch_up()


def has_rates(c, value):
    """Both brokers have this rate, and no other. None: they have none."""
    c.catch_up()
    for broker in BROKERS:
        c.shows(f'config {broker}', rates(value) if value else 'none')


def has_no_lists(c, *topics):
    for topic in topics:
        c.shows(f'config topics/{topic}', NO_LISTS)


def is_throttled(c, topic, rate):
    """Only this topic's move is running, and it has its throttle."""
    has_rates(c, rate)
    c.shows(f'config topics/{topic}', f'{FOLLOWER}.replicas=0:2 {LEADER}.replicas=0:1 {NO_LISTS}')
    c.shows('moves', f'{topic}-0')


def has_arrived(c, topic, assignment='2'):
    c.shows(f'replicas {topic}', assignment)
    for n in range(assignment.count('/') + 1):
        c.shows(f'count {topic}:{n}', str(MESSAGES))
    equal(c.ask('moves'), 'none')
