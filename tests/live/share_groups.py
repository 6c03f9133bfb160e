"""Share groups, whose offsets only Kafka's tool can change."""
from story import eventually, story_on
from suite import OUTAGES

ORDER = OUTAGES + 2  # the group stays


@story_on('kafka4')
def a_share_group_is_refused_with_the_name_of_its_tool(c):
    c.topic('queue')
    c.given('share workers queue')
    eventually(lambda: c.sh('ls .state/groups | grep -x workers'))
    for command in 'echo queue 0 0 >> .state/groups/workers/offsets', 'rmdir .state/groups/workers':
        c.refused(command, 'EOPNOTSUPP', 'kafka-share-groups.sh')
