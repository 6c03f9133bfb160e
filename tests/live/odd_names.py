"""ACLs and quotas whose names cannot be file names."""
from story import story, story_on, write_acls
from undo import run_undo


@story
def a_long_name_has_a_file_that_changes_its_entity(c):
    name = 'stretched' + '@' * 300
    c.given(f'set-quota client-id={name} producer_byte_rate=31', f'add-acl {name} LITERAL lena DENY')
    c.mount()
    c.sh('f=$(echo config/clients/stretched*); echo producer_byte_rate=32 >> "$f"')
    c.shows(f'quotas client-id={name}', 'producer_byte_rate=32')
    c.sh('rm config/clients/stretched*')
    c.shows(f'quotas client-id={name}', 'none')
    run_undo(c)
    c.shows(f'quotas client-id={name}', 'producer_byte_rate=31')
    c.sh(write_acls('stretched*', lena='Deny', lars='Allow'))
    c.shows(f'acls {name}', 'lars=ALLOW lena=DENY')


@story_on('kraft')  # no znode can have these names
def each_resource_has_its_own_file(c):
    files = {'x/y': 'x%2Fy', 'x%2Fy': 'x%252Fy', '..': '%2E%2E', 'x\0y': 'x%00y'}
    c.given(*(f'add-acl {name} LITERAL n{n} DENY' for n, name in enumerate(files)), 'set-quota user=.. request_percentage=3')
    c.mount()
    for n, (name, file) in enumerate(files.items()):
        c.sh(write_acls(file, **{f'n{n}': 'Deny', 'added': 'Allow'}))
        c.shows(f'acls {name}', f'added=ALLOW n{n}=DENY')
    c.sh('echo -request_percentage >> config/users/%2E%2E/.data')
    c.shows('quotas user=..', 'none')
    run_undo(c)
    c.shows('quotas user=..', 'request_percentage=3')
    for n, name in enumerate(files):
        c.shows(f'acls {name}', f'n{n}=DENY')
    c.refused(write_acls('x%2fy', eve='Deny'), 'EPERM', 'use x%2Fy')
    c.refused('echo producer_byte_rate=1 > config/clients/%FF', 'EINVAL', 'UTF-8')
