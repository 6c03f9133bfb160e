"""What the files of .state must hold, from Kafka's clients. A table is a list of rows, and a row a list of fields."""
import re

KNOWN = '?'  # a field that changes all the time: anything but -


def table(text):
    return [line.split(' ') for line in text.splitlines()]


def compare(actual, expected):
    """`right`, `-` if only some fields are unknown, `part` if rows are missing too, `more` if there are others, or `wrong`."""
    def fits(row, true, unknown):
        return len(row) == len(true) and all(a == t or (t == KNOWN and a != '-') or a == unknown
                                             for a, t in zip(row, true))
    if len(actual) > len(expected) and all(row in actual for row in expected):
        return 'more'
    left, verdict = list(expected), 'right'
    for row in sorted(actual, key=lambda row: row.count('-')):
        exact = [true for true in left if fits(row, true, None)]
        found = exact or [true for true in left if fits(row, true, '-')]
        if not found:
            return 'wrong'
        left.remove(found[0])
        verdict = verdict if exact else '-'
    return 'part' if left else verdict


def camel_case(name):
    return name.title().replace('_', '')


def acls(c):
    return [[f'{"kafka-acl" if pattern == "LITERAL" else "kafka-acl-extended/prefixed"}/{camel_case(kind)}/{name}',
             camel_case(permission), camel_case(operation), host, principal]
            for pattern, kind, name, permission, operation, host, principal, *_ in c.rows('acl-rows')]


def access(acl_rows, topic, is_kraft):
    """The rows of topics/T/access, from those of tables/acls. It handles only Allow entries for any host and one user."""
    operations = 'Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'
    covered = {'All': operations, 'Read': ('Read', 'Describe'), 'DescribeConfigs': ('DescribeConfigs',)}
    rows = [[file, permission, operation, host, principal] for file, permission, granted, host, principal in acl_rows
            if file in (f'kafka-acl/Topic/{topic}', 'kafka-acl/Topic/*') for operation in covered[granted]]
    return rows + [[file, permission, operation, host, principal] for file, permission, granted, host, principal in acl_rows
                   if (file, granted) == ('kafka-acl/Cluster/kafka-cluster', 'All')
                   for operation in ('Read', 'Create', *(['Delete'] if is_kraft else []))
                   if [permission, operation, host, principal] not in [row[1:] for row in rows]]


def disks(c):
    return [[broker, size, '-' if total == '-' else KNOWN, total, path] for broker, size, total, path in c.rows('disk-rows')]


def quorum(c):
    """A node that has not fetched from this leader has no known offset."""
    return [[node, role, *['-' if end == '-1' else KNOWN] * 3] for node, role, end in c.rows('quorum-rows')]


def group_offsets(c, group):
    rows = []
    for topic, partition, committed in c.rows(f'commit-rows {group}'):
        end = next(row[3] for row in c.rows(f'offset-rows {topic}') if row[1] == partition)
        rows.append([topic, partition, committed, end, str(int(end) - int(committed))])
    return rows


def topic_row(topic, logs, offsets, groups):
    """Its row of tables/topics, from the judge's log-rows and offset-rows."""
    return [topic, str(sum(int(row[3]) for row in logs if row[0] == topic)),
            str(sum(int(row[3]) - int(row[2]) for row in offsets)), max(row[4] for row in offsets), str(groups)]


def has(*patterns):
    """For a file that is no table."""
    return lambda text: all(re.search(pattern, text, re.M) for pattern in patterns)
