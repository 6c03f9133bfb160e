"""A first ACL is held where it locks other users out, and only there. That of the resource Cluster is refused."""
from clusters import Bootstrap, Clone, Zk
from confirm_rows import DENIED, FirstAcl
from confirm_tools import stories_of
from held import confirming
from repository import CLUSTER, Repository
from story import find, story, write_acls, write_json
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


def the_first_entry_of_the_cluster_needs_noguard(c):
    line, entry = 'Allow Describe * User:ui', {'principal': 'User:ui', 'permissionType': 'Allow', 'operation': 'Describe', 'host': '*'}
    c.given('set-password bystander secret')
    c.catch_up()
    c.sh('mkdir -p kafka-acl/Cluster')
    for write in f"echo '{line}' >>{CLUSTER}", write_json({'version': 1, 'acls': [entry]}, CLUSTER):
        c.refused(write, 'EPERM', 'the first entry of the resource Cluster can lock out')
    c.shows('acls kafka-cluster', 'none')
    if 'real' not in c.traits:
        return
    r = Repository(c, 'bystander', '*\n!kafka-acl/Cluster\n')
    r.acls(CLUSTER, 'Allow Describe ui')
    find('the first entry of the resource Cluster can lock out', r.run(2, '--diff').stderr)
    with c.mounted_with('noguard'):  # control: the entry takes the cluster away from a user who could read it
        c.sh(f"mkdir -p kafka-acl/Cluster; echo '{line}' >>{CLUSTER}")
    c.shows('acls kafka-cluster', 'ui=ALLOW')
    c.catch_up()
    find('kafka-acl.*cannot be read', r.run(2, '--diff').stderr)
    c.sh(f"echo '-{line}' >>{CLUSTER}")
    c.shows('acls kafka-cluster', 'none')


@suite('lockout')
def brokers_allow_everyone(run):
    judge = run.judge()
    clusters = kafka, zk, clone = [run.cluster(kind, judge, f'lockout-{kind.kind}') for kind in (Bootstrap, Zk, Clone)]
    kafka.start('4.4.0', ALLOW_EVERYONE)
    zk.start(ALLOW_EVERYONE)
    clone.start(zk)
    run.stories(clusters, [*stories_of(FirstAcl), story(the_undo_script_keeps_a_first_grant_that_closes_the_topic),
                           story(the_first_entry_of_the_cluster_needs_noguard)])
