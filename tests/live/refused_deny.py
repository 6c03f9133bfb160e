"""If Kafka refuses a Deny and stores the rest of the request (RefusingAuthorizer.java), kafkafs takes the rest back."""
import subprocess
from pathlib import Path

import jvm
from clusters import LISTENERS, SETTINGS, Real
from confirm_rows import DENIED
from repository import CLUSTER, Repository
from servers import Kraft
from story import equal, find
from suite import suite

VERSION = '4.4.0'
REFUSAL = 'this user is protected; "Deny .* User:protected" was refused; '


def a_mount_takes_back_the_allow(c):
    c.full_topic('salaries')
    c.given('add-acl salaries LITERAL owner ALLOW')
    c.settle()
    (c.dir / 'lines').write_text('Allow Read * User:*\nAllow Read * User:owner\nDeny Read * User:protected\n')
    status, errors = c.attempt_with_errors(f'cat {c.dir}/lines >> kafka-acl/Topic/salaries')
    assert status != 0
    find(f'EINVAL .*{REFUSAL}these other entries were taken back: Allow Read \\* User:\\*(?!,)', errors)
    assert 'User:*' not in c.read('kafka-acl/Topic/salaries')
    equal(c.ask('acls salaries'), 'owner=ALLOW')
    c.reads('protected', 'salaries', DENIED)
    c.sh('echo "Allow Read * User:*" >> kafka-acl/Topic/salaries')  # control: without its Deny, the Allow lets the user in
    c.reads('protected', 'salaries', '100')


def apply_as_admin(c, *entries):
    r = Repository(c, 'admin', '*\n!kafka-acl/Cluster\n')
    r.acls(CLUSTER, 'Deny Alter protected', *entries)
    r.review('-o', 'noguard')
    return r.apply(2, '-o', 'noguard').stderr


def apply_takes_back_the_first_entries_of_the_cluster(c):
    before = c.ask('acls')
    errors = apply_as_admin(c, 'Deny Create anna', 'Allow All admin')
    find(f'{REFUSAL}these other entries were taken back', errors)
    find('kafka-cluster: not applied', errors)
    c.shows('acls', before)


def apply_names_the_entries_that_have_locked_it_out(c):
    errors = apply_as_admin(c, 'Allow All anna')
    find(f'{REFUSAL}taking back .* CLUSTER_AUTHORIZATION_FAILED; these entries remain in effect: Allow All \\* User:anna', errors)
    find('kafka-cluster: applied in part', errors)
    c.shows('acls kafka-cluster', 'anna=ALLOW')


@suite('refused-deny', stage='release')
def with_an_authorizer_that_refuses_a_deny(run):
    c = run.cluster(Real, run.judge(VERSION), 'refused-deny')
    jars, classes = jvm.class_path(VERSION), run.scratch / 'classes'
    subprocess.run([jvm.java(), 'com.sun.tools.javac.Main', '-proc:none', '-cp', jars, '-d', classes,
                    Path(__file__).with_name('RefusingAuthorizer.java')], check=True)
    settings = f'{SETTINGS}authorizer.class.name=RefusingAuthorizer\nallow.everyone.if.no.acl.found=true\n'
    c.servers = Kraft(c.dir, VERSION, settings, LISTENERS, java_options=('-cp', f'{jars}:{classes}'))
    c.servers.start(1)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    c.given('set-password admin secret', 'set-password protected secret')
    for test in (a_mount_takes_back_the_allow, apply_takes_back_the_first_entries_of_the_cluster,
                 apply_names_the_entries_that_have_locked_it_out):
        run.test(f'refused-deny: {test.__name__.replace("_", " ")}', test, c)
