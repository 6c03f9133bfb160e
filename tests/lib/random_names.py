"""Gives a cluster ACLs and quotas with random names, and lists them, both without kafkafs's own code.

    random_names.py PORT SEED    adds them
    random_names.py PORT         prints all ACLs and quotas
"""
import json
import random
import sys

import kafka_wire as wire

PIECES = [' ', '%', '%2F', '%2f', '%25', '%2E', '%20', '%00', '%~', '%(empty)', '+', '/', '.', '..', '.git', '.gitkeep', '%2Egit',
          '.data', '%2Edata', '.state', '.json', '<default>', '*', 'clients', 'a', 'User:', '#', '\\', '"', '=', ':', 'é', '日本', '😀',
          '\ufeff', '\0', '\t', '\r', '\n', '\x1b', '\x7f', 'x' * 300, 'é' * 130]
TOPIC, GROUP, TRANSACTIONAL_ID = 2, 3, 5
LITERAL, PREFIXED = 3, 4
ANY, READ, DENY, ALLOW = 1, 3, 2, 3
COUNT = 100


def add(port, seed):
    chance, broker = random.Random(seed), wire.Broker(port)

    def name():
        return ''.join(chance.choices(PIECES, k=chance.randint(1, 3)))

    def principal():
        return f'User:{name()}'.replace(' User:', 'User:')  # --apply refuses a list of principals.

    def entity():
        types = chance.choice([['user'], ['client-id'], ['user', 'client-id']])
        return tuple((kind, None if chance.random() < 0.05 else name()) for kind in types)

    acls = [{'ResourceType': chance.choice([TOPIC, GROUP, TRANSACTIONAL_ID]), 'ResourceName': resource,
             'ResourcePatternType': chance.choice([LITERAL, PREFIXED]), 'Principal': principal(), 'Host': '*',
             'Operation': READ, 'PermissionType': chance.choice([DENY, ALLOW])}
            for resource in ['my group %2F', *(name() for _ in range(COUNT))]]
    quotas = [{'Entity': [{'EntityType': kind, 'EntityName': text} for kind, text in parts],
               'Ops': [{'Key': 'producer_byte_rate', 'Value': 1e6 + number}]}
              for number, parts in enumerate(dict.fromkeys(entity() for _ in range(COUNT // 2)))]
    results = broker.ask('CreateAcls', 1, Creations=acls)['Results'] + broker.ask('AlterClientQuotas', 0, Entries=quotas)['Entries']
    refused = [result for result in results if result['ErrorCode'] != 0]
    assert not refused, refused


def listing(port):
    broker = wire.Broker(port)
    resources = broker.ask('DescribeAcls', 1, ResourceTypeFilter=ANY, ResourceNameFilter=None, PatternTypeFilter=ANY,
                           PrincipalFilter=None, HostFilter=None, Operation=ANY, PermissionType=ANY)['Resources']
    rows = [{**resource, 'Acls': acl} for resource in resources for acl in resource['Acls']]
    rows += [{key: sorted(items, key=str) for key, items in entry.items()} for entry in broker.ask('DescribeClientQuotas', 0)['Entries']]
    return sorted(map(json.dumps, rows))


if __name__ == '__main__':
    if len(sys.argv) > 2:
        add(int(sys.argv[1]), int(sys.argv[2]))
    else:
        print(*listing(int(sys.argv[1])), sep='\n')
