"""A first ACL is held where it locks other users out, and only there."""
from clusters import Bootstrap, Clone, Zk
from confirm_rows import DENIED, FirstAcl
from confirm_tools import stories_of
from held import confirming
from story import story, write_acls
from suite import suite
from undo import run_undo

ALLOW_EVERYONE = 'allow.everyone.if.no.acl.found=true\n'


@story
def a_first_acl_passes_where_brokers_deny_by_default(c):
    c.full_topic('first_acl')
    c.given('set-password newcomer secret')
    c.catch_up()
    c.reads('newcomer', 'first_acl', DENIED)
    with confirming(c) if 'real' in c.traits else c.mounted_with(None):  # a clone may not know the default
        c.sh(write_acls('first_acl', newcomer='Allow'))
        c.shows('acls first_acl', 'newcomer=ALLOW')
        c.reads('newcomer', 'first_acl', '100')


def the_undo_script_keeps_a_first_grant_that_closes_the_topic(c):
    c.full_topic('closed')
    c.given('set-password outsider secret')
    c.mount()
    c.sh(write_acls('closed', kim='Allow'))
    run_undo(c, status=1)
    c.shows('acls closed', 'kim=ALLOW')
    c.reads('outsider', 'closed', DENIED)


@suite('lockout')
def brokers_allow_everyone(run):
    judge = run.judge()
    clusters = kafka, zk, clone = [run.cluster(kind, judge, f'lockout-{kind.kind}') for kind in (Bootstrap, Zk, Clone)]
    kafka.start('4.4.0', ALLOW_EVERYONE)
    zk.start(ALLOW_EVERYONE)
    clone.start(zk)
    run.stories(clusters, [*stories_of(FirstAcl), story(the_undo_script_keeps_a_first_grant_that_closes_the_topic)])
