"""Share groups, whose offsets only Kafka's tool can change."""
from clone_offsets import clone_of
from story import equal, eventually, story_on
from suite import WRECKING

ORDER = WRECKING + 1  # the group stays


@story_on('kafka4')
def a_share_group_is_refused_with_the_name_of_its_tool(c):
    c.topic('queue')
    c.given('share workers queue')
    eventually(lambda: c.sh('ls .state/groups | grep -x workers'))
    for command in 'echo queue 0 0 >> .state/groups/workers/offsets', 'rmdir .state/groups/workers':
        c.refused(command, 'EOPNOTSUPP', 'kafka-share-groups.sh')


# log_dirs.py runs this, because a clone with offsets needs all brokers that have a replica of __share_group_state.
def a_share_group_that_has_processed_all_does_not_keep_the_messages(c):
    """Kafka stores the group's start offset only with a later acknowledgement, so it is still 0 here."""
    delete_all = "echo 'jobs * latest' > .state/admin/delete_records"
    c.topic('jobs', '1/1', 'retention.ms=-1')
    c.given('share runners jobs')
    c.produce('jobs:0')
    c.produce('jobs:1')
    equal(c.ask('process runners 200'), '200')
    eventually(lambda: equal(c.read('.state/groups/runners/offsets'), 'jobs 0 0 100 0\njobs 1 0 100 0\n'))
    c.produce('jobs:1', 5)
    with clone_of(c, 'shared', '--with-offsets') as (clone, _):
        equal(clone.read('.state/groups/runners/offsets'), 'jobs 0 100 100 0\njobs 1 0 105 105\n')
    c.refused(delete_all, 'EBUSY', 'group runners has not read .* in jobs-1')
    c.sh(delete_all.replace('*', '0'))
    equal((c.ask('count jobs:0'), c.ask('count jobs:1')), ('0', '105'))
