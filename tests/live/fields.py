"""A document with a field that would be ignored changes nothing. Without the field, it does what it says."""
from confirm_rows import DENIED
from held import wait_until_deleted
from story import equal, story_on, write_json


@story_on('real')
def a_deletion_with_dry_run_deletes_nothing(c):
    file, deletion = 'admin/delete_topics/.data', {'version': 1, 'topics': ['rehearsed_away']}
    records = {'partitions': [{'topic': 'rehearsed_away', 'partition': 0, 'offset': -1}]}
    c.full_topic('rehearsed_away')
    c.refused(write_json({**deletion, 'dry_run': True}, file), 'EINVAL', '"dry_run"')
    c.refused(write_json({**records, 'dry_run': True}, '.state/admin/delete_records'), 'EINVAL', '"dry_run"')
    c.intact('rehearsed_away')
    c.sh(write_json(deletion, file))
    wait_until_deleted(c, 'rehearsed_away')


@story_on('kafka', 'recent')
def a_prefixed_deny_is_not_stored_as_a_literal_one(c):
    def deny(file, **fields):
        entry = {'principal': 'User:walled_reader', 'permissionType': 'Deny', 'operation': 'All', 'host': '*', **fields}
        return write_json({'version': 1, 'acls': [entry]}, file)

    def stored():
        return [row[0] for row in c.rows('acl-rows') if row[2] == 'walled.']

    c.full_topic('walled.t')
    c.given('set-password walled_reader secret', 'allow walled_reader READ TOPIC walled.t')
    c.refused(deny('kafka-acl/Topic/walled.', patternType='PREFIXED'), 'EINVAL', '"patternType".*kafka-acl-extended/prefixed')
    c.catch_up()
    equal(stored(), [])
    c.reads('walled_reader', 'walled.t', '100')
    c.sh(deny('kafka-acl-extended/prefixed/Topic/walled.'))
    c.reads('walled_reader', 'walled.t', DENIED)
    equal(stored(), ['PREFIXED'])
