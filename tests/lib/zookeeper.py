"""A client of ZooKeeper for the tests: jute over a socket, without any library. One thread."""
import socket
import struct

CREATE, DELETE, GET_DATA, SET_DATA, SET_ACL, GET_CHILDREN, MULTI = 1, 2, 4, 5, 7, 8, 14
NO_NODE = -101
ANYBODY = struct.pack('>ii', 1, 31) + b'\0\0\0\5world\0\0\0\6anyone'


def answers(port):
    """Is there a server that serves? One that is still starting, or has no quorum, refuses, ends or forgets a session."""
    try:
        Session(port, greeting_seconds=2).close()  # callers ask again
        return True
    except (ConnectionError, TimeoutError):
        return False


def buffer(b):
    return struct.pack('>i', -1) if b is None else struct.pack('>i', len(b)) + b


def record(kind, path, data=None):
    """The body of a request; of any version."""
    p = buffer(path.encode())
    if kind == CREATE:
        return p + buffer(data) + ANYBODY + bytes(4)  # a persistent node
    if kind in (GET_DATA, GET_CHILDREN):
        return p + b'\0'
    return p + (buffer(data) if kind == SET_DATA else b'') + struct.pack('>i', -1)


class Session:
    """Each method asks one thing and returns its answer; ConnectionError when the session ends."""

    def __init__(self, port, timeout_ms=40000, greeting_seconds=60):
        self.s = socket.create_connection(('127.0.0.1', port), greeting_seconds)
        self.s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.xid = 0
        self.s.sendall(buffer(struct.pack('>iqiq', 0, 0, timeout_ms, 0) + buffer(bytes(16))))
        self._receive()
        self.s.settimeout(600)

    def close(self):
        self._send(-11, b'')
        self.s.close()

    def _send(self, kind, body):
        self.xid += 1
        self.s.sendall(buffer(struct.pack('>ii', self.xid, kind) + body))

    def _exactly(self, n):
        b = bytearray()
        while len(b) < n:
            got = self.s.recv(n - len(b))
            if not got:
                raise ConnectionError('ZooKeeper ended the session')
            b += got
        return bytes(b)

    def _receive(self):
        return self._exactly(struct.unpack('>i', self._exactly(4))[0])

    def _answer(self):
        """Its body; None: there is no such node."""
        b = self._receive()
        _, _, err = struct.unpack('>iqi', b[:16])
        if err not in (0, NO_NODE):
            raise RuntimeError(f'ZooKeeper answers with error {err}')
        return b[16:] if err == 0 else None

    def ask(self, kind, path, data=None):
        self._send(kind, record(kind, path, data))
        return self._answer()

    def create(self, path, data):
        if self.ask(CREATE, path, data) is None:
            raise RuntimeError(f'ZooKeeper: create {path}: no parent')

    def create_sequential(self, prefix, data):
        self._send(CREATE, buffer(prefix.encode()) + buffer(data) + ANYBODY + struct.pack('>i', 2))
        self._answer()

    def set(self, path, data):
        if self.ask(SET_DATA, path, data) is None:
            raise RuntimeError(f'ZooKeeper: no {path}')

    def set_writable(self, path, writable):
        """Otherwise the node's ACL allows only READ and ADMIN."""
        acl = struct.pack('>ii', 1, 31 if writable else 17) + ANYBODY[8:]
        self._send(SET_ACL, buffer(path.encode()) + acl + struct.pack('>i', -1))
        self._answer()

    def delete(self, path):
        self.ask(DELETE, path)

    def read(self, path):
        b = self.ask(GET_DATA, path)
        return b and b[4:4 + max(0, struct.unpack('>i', b[:4])[0])]

    def node(self, path):
        """Returns the node's data, its version and whether it is ephemeral, or None if it does not exist."""
        b = self.ask(GET_DATA, path)
        if not b:
            return None
        length, = struct.unpack('>i', b[:4])
        version, _, _, owner = struct.unpack_from('>iiiq', b, 4 + max(0, length) + 32)
        return None if length < 0 else b[4:4 + length], version, owner != 0

    def version(self, path):
        """How often its data were set since it was made; None: it is not there."""
        found = self.node(path)
        return found and found[1]

    def children(self, path):
        b = self.ask(GET_CHILDREN, path)
        names, at = [], 4
        for _ in range(struct.unpack('>i', b[:4])[0] if b else 0):
            n = struct.unpack('>i', b[at:at + 4])[0]
            names.append(b[at + 4:at + 4 + n].decode())
            at += 4 + n
        return names

    def fill(self, batches, under_way=100):
        """Creates many nodes: each batch of (path, data) in one transaction, some of them on their way at a time."""
        waiting = 0
        for batch in batches:
            self._send(MULTI, b''.join(struct.pack('>i?i', CREATE, False, -1) + record(CREATE, path, data) for path, data in batch)
                       + struct.pack('>i?i', -1, True, -1))
            waiting += 1
            if waiting == under_way:
                self._answer()
                waiting -= 1
        for _ in range(waiting):
            self._answer()
