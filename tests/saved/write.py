#!/usr/bin/env python3
"""Writes ZooKeeper's files for tests and benchmarks.

write.py DIR FILE...   FILE is `snapshot.ZXID[=PATH,...]` or `log.ZXID=STEP,...`.
A STEP is `/PATH` (create), `/PATH@VERSION` (set data), or `ZXID` (the zxid of the next step). Zxids are hexadecimal.
"""
import os
import struct
import sys
import zlib

CREATE, SET_DATA, CLOSE_SESSION = 1, 5, -11


def buffer(data):
    return struct.pack('>i', len(data)) + data


def snapshot(nodes):
    """nodes: (path, data), parents first, without the root."""
    parts = [b'ZKSN', struct.pack('>iqii', 2, -1, 0, 0)]
    for path, data in [('', b''), *nodes]:
        parts += [buffer(path.encode()), buffer(data), struct.pack('>q', -1), bytes(60)]
    body = b''.join(parts) + buffer(b'/')
    return body + struct.pack('>q', zlib.adler32(body)) + buffer(b'/')


def create(path, data=b'', ephemeral=False):
    return CREATE, buffer(path.encode()) + buffer(data) + struct.pack('>i?i', 0, ephemeral, -1)


def set_data(path, version):
    return SET_DATA, buffer(path.encode()) + buffer(b'') + struct.pack('>i', version)


def log(transactions):
    """transactions: (session, zxid, (type, body))."""
    parts = [b'ZKLG', struct.pack('>iq', 2, 0)]
    for session, zxid, (kind, body) in transactions:
        record = struct.pack('>qiqqi', session, 0, zxid, 1, kind) + body
        parts += [struct.pack('>q', zlib.adler32(record)), buffer(record), b'B']
    return b''.join(parts)


def parse_steps(zxid, steps):
    for step in steps:
        if step.startswith('/'):
            path, _, version = step.partition('@')
            yield 1, zxid, set_data(path, int(version)) if version else create(path)
            zxid += 1
        else:
            zxid = int(step, 16)


def main():
    os.makedirs(sys.argv[1], exist_ok=True)
    for argument in sys.argv[2:]:
        name, _, content = argument.partition('=')
        kind, zxid = name.split('.')
        items = content.split(',') if content else []
        with open(os.path.join(sys.argv[1], name), 'wb') as out:
            out.write(log(parse_steps(int(zxid, 16), items)) if kind == 'log' else snapshot((p, b'') for p in items))


if __name__ == '__main__':
    main()
