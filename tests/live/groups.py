"""Consumer groups, lag and topic sizes in .state."""
from story import equal, eventually, find, story_on

ORDER = 1


@story_on('real')
def lag_and_size_are_what_clients_see(c):
    for topic in 'lagging', 'unread':
        c.topic(topic, '1', 'retention.ms=-1')
    c.produce('lagging', 17)
    c.given('commit team/billing lagging 10')
    equal(c.sh('cat .state/groups/team%2Fbilling/{state,offsets,lag,members}').strip(), 'Empty\nlagging 0 10 17 7\n7')
    equal((c.read('.state/topics/lagging/groups'), c.read('.state/topics/unread/groups')), ('team%2Fbilling\n', ''))
    equal(c.read('.state/topics/lagging/size').strip(), c.ask('size lagging'))
    find('No such file', c.attempt('cat .state/groups/nobody/lag')[1])
    c.given('delete lagging', 'delete unread')


@story_on('real')
def a_lag_of_0_needs_a_commit_in_each_partition_with_messages(c):
    def shown():
        return [find(rf'(?m)^{name} Empty 0 (\S+)$', c.sh('cat .state/tables/groups')) for name in ('partial', 'thorough')]
    c.topic('partial', '1/2/1', 'retention.ms=-1')
    c.produce('partial', 5)
    c.given('commit partial partial 5', 'commit thorough partial 5')
    equal((c.read('.state/groups/partial/lag'), shown()), ('0\n', ['0', '0']))
    c.produce('partial:1', 7)
    c.given('commit thorough partial:1 7')
    equal([c.ask(request) for request in ('count partial:1', 'committed partial', 'committed thorough')], ['7', '5', '5 7'])
    c.refused('cat .state/groups/partial/lag', 'ENODATA', 'no offset in partial-1, which has messages')
    equal((c.read('.state/groups/partial/offsets'), shown()), ('partial 0 5 5 0\n', ['-', '0']))
    c.given('trim partial:1 7')
    equal((c.read('.state/groups/partial/lag'), shown()), ('0\n', ['0', '0']))
    c.given('delete partial')


def shows_member(c, protocol):
    name = f'by_{protocol}'
    c.topic(name, '1/2')
    c.given(f'join {name} app {name} {protocol}')
    c.shows(f'members {name}', f'app={name}-0,{name}-1')
    eventually(lambda: equal(c.read(f'.state/groups/{name}/state'), 'Stable\n'))
    find(rf'^\S+ app /?127.0.0.1 {name}-0,{name}-1$', c.read(f'.state/groups/{name}/members'))
    equal(c.read(f'.state/topics/{name}/groups'), f'{name}\n')
    c.given(f'leave {name} app')
    eventually(lambda: equal(c.read(f'.state/topics/{name}/groups'), ''))
    c.given(f'delete {name}')


@story_on('real')
def a_classic_consumer_without_offsets_uses_its_topic(c):
    shows_member(c, 'classic')


@story_on('kafka4')
def so_does_one_of_the_new_protocol(c):
    shows_member(c, 'consumer')
