"""Plans that weigh the bytes which real brokers report."""
from plans import apply, assignments, has_nothing_to_do, planned, remove, restore
from story import equal, eventually, story_on

ORDER = -3  # as for plans.py
NEEDS = 'primary',


def loads(c):
    load = {'1': 0, '2': 0}
    for row in c.sh('cat .state/tables/replicas').splitlines():
        _, _, broker, size = row.split()
        load[broker] += int(size)
    return sorted(load.values())


@story_on('real')
def balance_bytes_evens_out_the_disks_and_loses_no_message(c):
    before = assignments(c)
    c.topic('heavy', '1/1/2/2', 'retention.ms=-1')
    for partition in 0, 1:
        c.produce(f'heavy:{partition}', 1000, 2000)
    least, most = loads(c)
    assert most > 2 * least, (least, most)
    moved = [entry for entry in planned(c, 'balance_bytes') if entry['topic'] == 'heavy']
    equal([(entry['partition'] < 2, entry['replicas']) for entry in moved], [(True, [2])])
    # Kafka 2 does not report the free space.
    equal('may fill a disk' in c.logged('errors', lambda: apply(c, 'balance_bytes')), 'recent' not in c.traits)

    def is_even():
        least, most = loads(c)
        assert most < 1.05 * least, (least, most)
    eventually(is_even)
    has_nothing_to_do(c, 'balance_bytes')
    for partition in 0, 1:
        c.shows(f'count heavy:{partition}', '1000')
    c.refused('cat .state/plans/drain/1,2', 'EINVAL', 'cannot drain brokers 1,2: .* no spare broker')
    restore(c, before)
    remove(c, 'heavy')
