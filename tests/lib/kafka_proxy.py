"""A proxy in front of hosted brokers that injects the faults of real clusters.

    kafka_proxy.py DIR PORT      prints its own port for the broker at PORT

DIR/requests logs the name of each request, and DIR/bytes.REQUEST its bytes. A file DIR/FAULT.REQUEST turns a fault on while it exists:

    cross.Port         holds the port of a broker, to which all new connections lead
    empty.Metadata     holds the port of a broker that lists no topics
    hide.Metadata      holds a topic, which is not listed, and HOW. A request that names it gets: a number, that error code;
                       `missing`, no result for it; `starting`, error 3 and no brokers; `hangup`, no response. If a port
                       follows, only that broker does so, and the others give error 3
    only.ApiVersions   lists the requests that are offered
    max.ApiVersions    a JSON object with the highest version that is offered of some requests
    error.REQUEST      holds an error code, which replaces all codes in the response
    reverse.AlterClientQuotas holds an error code for the first entity. The results come in reverse order
    then.REQUEST       holds a FAULT and its text. That fault begins after the next such request, such as a validation
    throttle.REQUEST   the next topic creation or deletion is refused as over the quota
    hangup.REQUEST     the request is applied, but the connection closes
    forbid.REQUEST     the connection closes, and the requests that were sent with it get no response either
    create.Metadata    each topic that the request names is created first, and gets a line in DIR/named
    late.REQUEST       the connection closes, and the request is applied before the first one after the file has gone
    slow.REQUEST       the first such request of each connection waits for 3.5 seconds
    held.REQUEST       the request waits until the file has gone
    lost.REQUEST       the request is neither applied nor answered, and gets a line in DIR/losses
    stale.REQUEST      each response is given three more times
    applying.REQUEST   DescribeConfigs has an old effective value beside the synonyms
    withhold.DescribeConfigs  holds a key, which is listed without a value
    set.REQUEST        a JSON object of values for the fields of these names
    add.REQUEST        a JSON object of fields that the response gains
    spoil.DescribeConfigs     holds HOW and topics. A request that names one gets: `own`, an error for it; `unknown`, that it
                       does not exist; `missing`, no result for it; `all`, an error for every topic; `hangup`, no response
    garble.REQUEST     holds a seed: values in the response change at random
    expect.SaslAuthenticate   the proxy accepts a login that contains this text
"""
import contextlib
import functools
import json
import os
import pathlib
import random
import socket
import struct
import sys
import threading
import time

import kafka_wire as wire

DIR = pathlib.Path(sys.argv[1])
PORTS, LATE, STALE = {}, [], {}
LOCK = threading.Lock()


def fault(kind, name):
    try:
        with open(f'{DIR}/{kind}.{name}', encoding='utf-8') as file:
            return file.read() or ' '
    except FileNotFoundError:
        return None


def has_faults(name):
    return any(file.endswith(f'.{name}') and file != f'bytes.{name}' for file in os.listdir(DIR))


def rewrite(value, change):
    if isinstance(value, dict):
        return {key: change(key, rewrite(item, change)) for key, item in value.items()}
    return [rewrite(item, change) for item in value] if isinstance(value, list) else value


def garble(chance, key, value):
    if key in ('Host', 'Port', 'ThrottleTimeMs') or isinstance(value, bool) or key == 'TopicId' or chance.random() > 0.05:
        return value
    if isinstance(value, list):
        return chance.choice([[], value * 2, value[::-1], value[1:]])
    if isinstance(value, str):
        return chance.choice(['', '..', 'a/b', '.data', '\n', 'x' * 300])
    return chance.choice([-1, 0, 3, 29, 127]) if isinstance(value, int) else value


def spoil(response, how, *topics):
    """None closes the connection."""
    results = response['Results']
    named = [result for result in results if result['ResourceName'] in topics]
    for result in results if named and how == 'all' else named:
        result.update(ErrorCode=3 if how == 'unknown' else -1, ErrorMessage='spoiled', Configs=[])
        if how == 'missing':
            results.remove(result)
    return None if named and how == 'hangup' else response


def hide(response, is_named, port, topic, how, only=None):
    """None closes the connection."""
    how = how if only in (None, str(port)) else '3'
    response['Topics'] = [told for told in response['Topics'] if told['Name'] != topic]
    if is_named and how != 'missing':
        response['Topics'].append({'Name': topic, 'ErrorCode': int(how) if how.isdigit() else 3})
    if is_named and how == 'starting':
        response['Brokers'] = []
    return None if is_named and how == 'hangup' else response


def own_port(key, value):
    return listen(value) if key == 'Port' else value


def encode(name, version, response):
    """What follows the correlation id."""
    message = wire.MESSAGES[name + 'Response']
    writer = wire.Writer(version, wire.has(message.flexible, version))
    writer.out += b'\0' if writer.flexible and name != 'ApiVersions' else b''
    writer.struct(message.fields, response)
    return bytes(writer.out)


@functools.lru_cache(maxsize=256)
def passed_on(key, version, body):
    """A response without faults. Most of them repeat an earlier one, and decoding is slow."""
    if wire.NAMES[key] == 'DescribeConfigs':  # It has no port. On a busy machine, decoding it would outlast the mount's timeout.
        return body
    return encode(wire.NAMES[key], version, rewrite(wire.decode_response(key, version, bytes(4) + body)[1], own_port))


def distort(name, request, response):
    values = json.loads(fault('set', name) or '{}')
    if code := fault('error', name):
        values['ErrorCode'] = int(code)
    response = rewrite(response, lambda key, value: values.get(key, own_port(key, value)))
    response.update(json.loads(fault('add', name) or '{}'))
    if offered := fault('only', name):
        response['ApiKeys'] = [api for api in response['ApiKeys'] if wire.NAMES.get(api['ApiKey']) in offered.split()]
    if highest := json.loads(fault('max', name) or '{}'):
        for api in response['ApiKeys']:
            api['MaxVersion'] = highest.get(wire.NAMES[api['ApiKey']], api['MaxVersion'])
    if code := fault('reverse', name):
        response['Entries'][0]['ErrorCode'] = int(code)
        response['Entries'].reverse()
    if fault('applying', name):
        for entry in (entry for result in response['Results'] for entry in result['Configs'] if entry['Synonyms']):
            entry['Value'] = '0'
    if withheld := fault('withhold', name):
        for entry in (entry for result in response['Results'] for entry in result['Configs'] if entry['Name'] == withheld.strip()):
            entry.update(Value=None, IsSensitive=True, Synonyms=[])
    if seed := fault('garble', name):
        chance = random.Random(seed)
        response = rewrite(response, lambda key, value: garble(chance, key, value))
    if fault('stale', name):
        STALE[request[8:]] = STALE.get(request[8:]) or [response] * 4
        return STALE[request[8:]].pop()
    return response


def named_topics(version, request):
    message = wire.MESSAGES['MetadataRequest']
    client_id_length = max(struct.unpack_from('>h', request, 8)[0], 0)
    topics = wire.decode(message, version, bytes(4) + request[10 + client_id_length:])[1]['Topics']
    return [topic['Name'] for topic in topics or ()]


def create_named_topics(broker, version, request):
    for name in named_topics(version, request):
        with open(DIR / 'named', 'a', encoding='utf-8') as log:
            print(name, file=log)
        broker.ask('CreateTopics', 7, Topics=[{'Name': name, 'NumPartitions': 1, 'ReplicationFactor': 1}])


def answer(broker, port, seen, request):
    """None closes the connection."""
    key, version, correlation = struct.unpack_from('>hh4s', request)
    name = wire.NAMES[key]
    with LOCK, open(DIR / 'requests', 'a', encoding='utf-8') as log, open(DIR / f'bytes.{name}', 'ab') as dump:
        print(name, file=log)
        dump.write(request)
        if LATE and not fault('late', LATE[0][0]):
            broker.exchange(LATE.pop()[1])
    if fault('lost', name):
        with open(DIR / 'losses', 'a', encoding='utf-8') as losses:
            print(name, file=losses)
        threading.Event().wait()
    while fault('held', name):
        time.sleep(0.01)
    if fault('slow', name) and name not in seen:
        time.sleep(3.5)
    seen.add(name)
    if name == 'Metadata' and fault('create', name):
        create_named_topics(broker, version, request)
    if fault('late', name):
        LATE.append((name, request))
        return None
    if fault('throttle', name):
        (DIR / f'throttle.{name}').unlink()
        response = {'ThrottleTimeMs': 100, 'Topics': [{'ErrorCode': 89}], 'Responses': [{'ErrorCode': 89}]}
    elif name.startswith('Sasl') and (login := fault('expect', 'SaslAuthenticate')):
        accepted = name == 'SaslHandshake' or login.strip().encode() in request
        response = {'ErrorCode': 0 if accepted else 58}
    else:
        original = broker.exchange(request)
        if not has_faults(name):
            return correlation + passed_on(key, version, original[4:])
        response = distort(name, request, wire.decode_response(key, version, original)[1])
    if int(fault('empty', name) or 0) == port:
        response['Topics'] = []
    if (words := (fault('hide', name) or '').split()) and not hide(response, words[0] in named_topics(version, request), port, *words):
        return None
    if (words := fault('spoil', name)) and not spoil(response, *words.split()):
        return None
    return None if fault('hangup', name) else correlation + encode(name, version, response)


def receive(client):
    """Yields the requests, until a forbidden one has arrived."""
    data = b''
    while more := client.recv(1 << 20):
        data, arrived = data + more, []
        while len(data) >= (end := 4 + int.from_bytes(data[:4], 'big')):
            arrived.append(data[4:end])
            data = data[end:]
        if any(fault('forbid', wire.NAMES[int.from_bytes(request[:2], 'big')]) for request in arrived):
            return
        yield from arrived


def begin_next_fault(name):
    if words := fault('then', name):
        kind, _, text = words.strip().partition(' ')
        (DIR / f'then.{name}').unlink()
        (DIR / f'{kind}.{name}').write_text(text)


def serve(client, port):
    with client, contextlib.suppress(OSError, EOFError):
        broker, seen = wire.Broker(int(fault('cross', 'Port') or port)), set()
        for request in receive(client):
            if not (response := answer(broker, port, seen, request)):
                return
            begin_next_fault(wire.NAMES[int.from_bytes(request[:2], 'big')])
            client.sendall(struct.pack('>i', len(response)) + response)


def accept(server, port):
    while True:
        threading.Thread(target=serve, args=(server.accept()[0], port)).start()


def listen(port):
    with LOCK:
        if port not in PORTS:
            server = socket.create_server(('127.0.0.1', 0))
            PORTS[port] = server.getsockname()[1]
            threading.Thread(target=accept, args=(server, port)).start()
        return PORTS[port]


print(listen(int(sys.argv[2])), flush=True)
threading.Event().wait()
