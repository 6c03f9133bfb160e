"""What the files for people may say in the cluster of state_cluster.py: what Kafka's clients see, or `unknown`."""
import re

LISTS = {'unavailable': 'no leader', 'under_min_isr': 'under min.insync.replicas', 'under_replicated': 'under-replicated'}
RULES = {'unavailable': 'partition-offline', 'under_min_isr': 'partition-under-min-isr', 'under_replicated': 'partition-under-replicated'}


def rows(text, header):
    """The cells of the table with this header. Two spaces separate them."""
    found = re.search(rf'^ *{header}.*\n((?:.+\n)*)', text, re.M)
    return [re.split('  +', line.strip()) for line in found[1].splitlines()] if found else []


def agrees(cell, true):
    return cell.replace(',', '') in (true, 'unknown')


def has_rows(text, header, true, columns):
    """`true` maps a row's first cells to those in `columns`. Rows can be missing only if the text gives a reason."""
    width = len(next(iter(true)))
    shown = {tuple(row[:width]): row for row in rows(text, header)}
    if set(shown) != set(true) and not re.search('^(UNKNOWN|PARTITIONS +unknown)', text, re.M):
        return False
    return all(agrees(shown[key][column], value) for key in set(shown) & set(true) for column, value in zip(columns, true[key]))


def status(known, down, controlled):
    def is_right(text):
        if len(text.splitlines()) > 22 or max(map(len, text.splitlines())) > 80:
            return False
        if 'Healthy' in text or 'consumers are OK' in text:  # Both groups have old messages to read.
            return False
        if 'brokers are OK' in text and (down or not controlled):
            return False
        if 'UNKNOWN' in text:
            return True
        counts = {name: re.search(rf'(\d+) partitions? \w+ {words}', text) for name, words in LISTS.items()}
        names_broker = re.search(r'^1 +(fenced|down|not responding) ', text, re.M) is not None
        return (all(int(found[1] if found else 0) == len(known[f'partitions/{name}']) for name, found in counts.items())
                and names_broker == down and re.search(r'^MOVES .* 0 of 1 partition', text, re.M))
    return is_right


def problems(known, down, controlled):
    """Each true problem has a row, or its rule is called unknown. No problem is made up."""
    true = {(rule, row[0].rpartition('-')[0]) for name, rule in RULES.items() for row in known[f'partitions/{name}']}
    true |= {('group-behind', 'billing'), ('group-stopped', 'audit'), ('group-unassigned', 'audit')}
    possible = set()
    if known['brokers/1/state'] == 'fenced':
        true |= {('broker-down', '1'), ('move-stuck', 'moving')}
    elif down:
        true.add(('broker-unreachable', '1'))
    if not controlled:
        true.add(('no-controller', '-'))
        possible = {('cluster-unreachable', '-'), *([('broker-unreachable', '2')] if down else [])}

    def is_right(text):
        shown = re.findall(r'^(critical|warning|unknown) +(\S+) +(\S+) +\S', text, re.M)
        unknown = {(rule, subject) for level, rule, subject in shown if level == 'unknown'}
        # A voter is absent only after some seconds, and the disk is the machine's.
        found = {(rule, subject) for level, rule, subject in shown if level != 'unknown' and rule not in ('voter-absent', 'disk-full')}
        if ('move-stuck', '-') in unknown:  # Without the list of moves, a new replica looks like one that lags.
            found -= {('partition-under-replicated', 'moving')}
        return found <= true | possible and all({(rule, subject), (rule, '-')} & unknown for rule, subject in true - found)
    return is_right


def truth(known, down, controlled):
    def topic(name):
        true = {(row[1],): row[2:4] for row in known[f'topics/{name}/offsets']}
        return lambda text: has_rows(text, 'PARTITION ', true, (4, 5))

    def group(name):
        true = {tuple(row[:2]): row[2:] for row in known[f'groups/{name}/offsets']}
        for _, partition, start, end, *_ in known['topics/orders/offsets']:  # The status adds those without a commit.
            true.setdefault(('orders', partition), ['none', end, str(int(end) - int(start))])
        return lambda text: has_rows(text, 'TOPIC ', true, (2, 3, 4))

    def partitions(text):
        lines = [' '.join(row[:2] + [row[2].replace('none', '-1')] + row[3:]) for row in rows(text, 'TOPIC ')]
        return known['tables/partitions']('\n'.join(lines)) if lines else 'UNKNOWN' in text

    return {'status': status(known, down, controlled), 'views/partitions': partitions,
            **dict.fromkeys(('tables/problems', 'views/problems'), problems(known, down, controlled)),
            'views/topics': lambda text: has_rows(text, 'TOPIC ', {(row[0],): (row[2], row[4]) for row in known['tables/topics']}, (2, 4)),
            'views/groups': lambda text: has_rows(text, 'GROUP ', {(row[0],): row[1:] for row in known['tables/groups']}, (1, 2, 3)),
            **{f'topics/{name}/status': topic(name) for name in ('orders', 'shared')},
            **{f'groups/{name}/status': group(name) for name in ('billing', 'audit')}}
