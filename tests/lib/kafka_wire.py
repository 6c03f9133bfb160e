"""Kafka's messages for tests, read from the same table as the program's own codec, and by other code.

    broker = Broker(9092)
    broker.ask('CreateTopics', 7, Topics=[{'Name': 'a', 'NumPartitions': 1, 'ReplicationFactor': 1}], timeoutMs=1000)

In a string that is sent, '\\udc80' to '\\udcff' stand for single bytes, so that it need not be UTF-8.
"""
import functools
import os
import re
import socket
import struct

TABLE = os.path.join(os.path.dirname(__file__), '../../controller/kafka/wire/messages-3.9.txt')
FIELD = re.compile(r'( *)(\w+) (\[\])?(\w+) ([\d+-]+)(?: nullable ([\d+-]+))?(?: =(\S*))?(?: tag (\d+) \([\d+-]+\))?')
HEADER = re.compile(r'### (\w+): \w+ (\d+), versions ([\d+-]+), flexible ([\d+-]+|none)')
INTS = {'bool': '?', 'int8': 'b', 'int16': 'h', 'uint16': 'H', 'int32': 'i', 'int64': 'q', 'float64': 'd'}


@functools.cache
def has(versions, version):
    if not versions or versions == 'none':
        return False
    first, _, last = versions.partition('-')
    return version >= int(first[:-1]) if first.endswith('+') else int(first) <= version <= int(last or first)


class Field:
    def __init__(self, name, array, kind, versions, nullable, default, tag):
        self.name, self.array, self.kind, self.versions, self.nullable = name, array, kind, versions, nullable
        self.default, self.tag, self.fields = default, None if tag is None else int(tag), []


class Message:
    def __init__(self, name, key, versions, flexible):
        self.name, self.key, self.versions, self.flexible, self.fields = name, int(key), versions, flexible, []


def read_table(lines):
    messages = {}
    for line in lines:
        header = HEADER.match(line)
        if header:
            message = messages[header[1]] = Message(*header.groups())
            above = [message]
        elif line.strip() and line[0] != '#':
            indent, *rest = FIELD.match(line).groups()
            field = Field(*rest)
            del above[len(indent) // 2 + 1:]
            above[-1].fields.append(field)
            above.append(field)
    return messages


MESSAGES = read_table(open(TABLE, encoding='utf-8'))
NAMES = {m.key: name[:-len('Request')] for name, m in MESSAGES.items() if name.endswith('Request')}


def is_optional(f, version):
    """Of a struct: a byte before it tells whether it is there."""
    return not f.array and has(f.nullable, version)


class Reader:
    def __init__(self, data, version, flexible):
        self.data, self.at, self.version, self.flexible = data, 0, version, flexible

    def take(self, n):
        self.at += n
        assert self.at <= len(self.data), 'the message is too short'
        return self.data[self.at - n:self.at]

    def number(self, code):
        return struct.unpack('>' + code, self.take(struct.calcsize(code)))[0]

    def varint(self):
        value, shift = 0, 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    def length(self, code):
        return self.varint() - 1 if self.flexible else self.number(code)

    def value(self, f, array):
        if array:
            n = self.length('i')
            return None if n < 0 else [self.value(f, False) for _ in range(n)]
        if f.kind == 'string':
            n = self.length('h')
            return None if n < 0 else self.take(n).decode()
        if f.kind == 'bytes':
            n = self.length('i')
            return None if n < 0 else self.take(n).hex()
        if f.kind == 'uuid':
            return self.take(16).hex()
        if f.kind in INTS:
            return self.number(INTS[f.kind])
        return None if is_optional(f, self.version) and self.number('b') < 0 else self.struct(f.fields)

    def struct(self, fields):
        fields = [f for f in fields if has(f.versions, self.version)]
        out = {f.name: self.value(f, f.array) for f in fields if f.tag is None}
        for _ in range(self.varint() if self.flexible else 0):
            tag, size = self.varint(), self.varint()
            end = self.at + size
            out.update((f.name, self.value(f, f.array)) for f in fields if f.tag == tag)
            self.at = end
        return out


class Writer:
    def __init__(self, version, flexible):
        self.version, self.flexible, self.out = version, flexible, bytearray()

    def varint(self, value):
        while value > 127:
            self.out.append(value & 127 | 128)
            value >>= 7
        self.out.append(value)

    def length(self, code, n):
        if self.flexible:
            self.varint(n + 1)
        else:
            self.out += struct.pack('>' + code, n)

    def value(self, f, array, value):
        if array:
            self.length('i', -1 if value is None else len(value))
            for item in value or []:
                self.value(f, False, item)
        elif f.kind == 'string':
            text = None if value is None else value.encode(errors='surrogateescape')
            self.length('h', -1 if text is None else len(text))
            self.out += text or b''
        elif f.kind == 'bytes':
            self.length('i', len(value) // 2)
            self.out += bytes.fromhex(value)
        elif f.kind == 'uuid':
            self.out += bytes.fromhex(value)
        elif f.kind in INTS:
            self.out += struct.pack('>' + INTS[f.kind], value)
        elif value is None:
            self.out += b'\xff'
        else:
            self.out += b'\1' if is_optional(f, self.version) else b''
            self.struct(f.fields, value)

    def struct(self, fields, values):
        for f in fields:
            if has(f.versions, self.version) and f.tag is None:
                self.value(f, f.array, values[f.name] if f.name in values else default(f))
        if self.flexible:
            self.tags([f for f in fields if has(f.versions, self.version) and f.tag is not None and f.name in values], values)

    def tags(self, fields, values):
        self.varint(len(fields))
        for f in sorted(fields, key=lambda f: f.tag):
            inner = Writer(self.version, True)
            inner.value(f, f.array, values[f.name])
            self.varint(f.tag)
            self.varint(len(inner.out))
            self.out += inner.out


def default(f):
    if f.array:
        return None if f.default == 'null' else []
    if f.kind in ('string', 'bytes', 'uuid'):
        return None if f.default == 'null' else '0' * 32 if f.kind == 'uuid' else f.default or ''
    return f.default == 'true' if f.kind == 'bool' else int(f.default or 0)


def decode_response(key, version, data):
    """correlation id, {field: value}"""
    return decode(MESSAGES[NAMES[key] + 'Response'], version, data)


def decode(message, version, data):
    reader = Reader(data, version, has(message.flexible, version))
    correlation = reader.number('i')
    if reader.flexible and message.key != 18:
        assert reader.varint() == 0
    out = reader.struct(message.fields)
    assert reader.at == len(data), 'something stands behind the message'
    return correlation, out


class Broker:
    def __init__(self, port, host='127.0.0.1', client_id=None, messages=MESSAGES, source=''):
        self.client_id, self.messages = client_id, messages
        self.socket = socket.create_connection((host, port), timeout=50, source_address=(source, 0) if source else None)

    def exchange(self, request):
        """bytes there and back, without their lengths"""
        self.socket.sendall(struct.pack('>i', len(request)) + request)
        return self.read(struct.unpack('>i', self.read(4))[0])

    def read(self, n):
        data = b''
        while len(data) < n:
            more = self.socket.recv(n - len(data))
            if not more:
                raise EOFError('the broker has closed the connection')
            data += more
        return data

    def ask(self, name, version, **fields):
        message = self.messages[name + 'Request']
        writer = Writer(version, has(message.flexible, version))
        client = (self.client_id or '').encode()
        writer.out += struct.pack('>hhih', message.key, version, 7, -1 if self.client_id is None else len(client)) + client
        if writer.flexible:
            writer.varint(0)
        writer.struct(message.fields, fields)
        correlation, response = decode(self.messages[name + 'Response'], version, self.exchange(bytes(writer.out)))
        assert correlation == 7
        return response
