"""The number in a held line, against what a real broker deletes after the confirmation."""
from dataclasses import dataclass

from held import DAY, confirm, confirming, delete, hold
from story import equal, find, story_on

# Batches are (messages, age in days). A segment ends when a batch is over 7 days (segment.ms) younger than its first.
FOUR_SEGMENTS = [(10, 30), (20, 20), (40, 10), (80, 1)]
KEEP = 'retention.ms=-1'
COMPACT = f'cleanup.policy=compact min.compaction.lag.ms={100 * DAY}'  # the batches repeat keys
FIFTEEN_DAYS = f'retention.ms={15 * DAY}'


@dataclass
class Case:
    topic: str
    config: str
    write: str
    said: int
    deleted: int
    partitions: tuple = (FOUR_SEGMENTS,)
    trimmed: int = 0

    def fill(self, c):
        c.topic(self.topic, '/'.join('1' * len(self.partitions)), self.config)
        for partition, batches in enumerate(self.partitions):
            for count, days in batches:
                c.produce(f'{self.topic}:{partition}', count, 100, days)
        if self.trimmed:
            c.given(f'trim {self.topic} {self.trimmed}')

    def count(self, c):
        return sum(int(c.ask(f'count {self.topic}:{partition}')) for partition in range(len(self.partitions)))


def check(c, *cases):
    for case in cases:
        case.fill(c)
    try:
        with confirming(c):
            held = [hold(c, f'echo {case.write} >> config/topics/{case.topic}') for case in cases]
            c.catch_up()
            c.await_retention(cases[0].topic)
            before = [case.count(c) for case in cases]
            confirm(c, *(name for name, _ in held))
        c.catch_up()
        c.await_retention(cases[0].topic)
        for case, (_, line), messages in zip(cases, held, before):
            said, deleted = int(find(rf'up to (\d+) of {messages} messages expire', line)), messages - case.count(c)
            assert said >= deleted, f'the broker deleted {deleted} messages after: {line}'
            equal((case.topic, said, deleted), (case.topic, case.said, case.deleted))
    finally:
        delete(c, *(case.topic for case in cases))


@story_on('real')
def a_cut_by_time_between_segments_is_counted_exactly(c):
    check(c, Case('cut_between', KEEP, FIFTEEN_DAYS, 30, 30),
          Case('cut_nothing', KEEP, f'retention.ms={40 * DAY}', 0, 0),
          Case('cut_to_default', KEEP, '-retention.ms', 70, 70),
          Case('cut_trimmed', KEEP, FIFTEEN_DAYS, 15, 15, trimmed=15),
          Case('cut_partitions', KEEP, FIFTEEN_DAYS, 37, 37, (FOUR_SEGMENTS, [(7, 30)], [(9, 1)], [])),
          Case('cut_disordered', KEEP, FIFTEEN_DAYS, 10, 10, ([(10, 30), (20, 1), (40, 30)],)))


@story_on('real')
def a_cut_inside_a_segment_or_by_size_gives_an_upper_bound(c):
    # a message takes about 115 bytes, so the last segment has 9 kB and the last two have 14 kB
    check(c, Case('cut_inside', KEEP, FIFTEEN_DAYS, 30, 10, ([(10, 30), (20, 16), (40, 14), (80, 1)],)),
          Case('cut_by_size', KEEP, 'retention.bytes=13000', 150, 30),
          Case('cut_to_no_size', KEEP, 'retention.bytes=0', 150, 150),
          Case('cut_above_size', KEEP, 'retention.bytes=1000000', 0, 0))


@story_on('real')
def the_end_of_compaction_is_counted_by_the_limits_that_then_apply(c):
    check(c, Case('uncompacted', COMPACT, 'cleanup.policy=delete', 70, 70),
          Case('uncompacted_by_age', f'{COMPACT} {FIFTEEN_DAYS}', '-cleanup.policy', 30, 30),
          Case('uncompacted_by_size', f'{COMPACT} {KEEP} retention.bytes=13000', 'cleanup.policy=delete', 150, 30),
          Case('still_compacted', f'{COMPACT} {KEEP}', 'retention.ms=7', 0, 0))
