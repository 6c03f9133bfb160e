"""A SOCKS5 proxy that leads every host to 127.0.0.1.

    socks_proxy.py DIR      prints its port

DIR/targets logs `HOST PORT` of each request. While one of these files exists, its bytes replace a reply, and the connection closes:

    DIR/method    the reply to the greeting
    DIR/connect   the reply to CONNECT; DIR/connect.PORT only for that port
"""
import contextlib
import pathlib
import socket
import sys
import threading

DIR = pathlib.Path(sys.argv[1])


def replaced(client, *names):
    for name in names:
        with contextlib.suppress(FileNotFoundError):
            client.sendall((DIR / name).read_bytes())
            return True
    return False


def pump(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def serve(client):
    def take(count):
        return client.recv(count, socket.MSG_WAITALL)

    with client, contextlib.suppress(OSError, IndexError):
        take(take(2)[1])
        if replaced(client, 'method'):
            return
        client.sendall(b'\5\0')
        kind = take(4)[3]
        if kind == 3:
            host = take(take(1)[0]).decode()
        else:
            host = socket.inet_ntop(socket.AF_INET if kind == 1 else socket.AF_INET6, take(4 if kind == 1 else 16))
        port = int.from_bytes(take(2), 'big')
        with open(DIR / 'targets', 'a', encoding='utf-8') as log:
            log.write(f'{host} {port}\n')
        if replaced(client, 'connect', f'connect.{port}'):
            return
        with socket.create_connection(('127.0.0.1', port)) as server:
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for byte in b'\5\0\0\3\5proxy\0\0':  # in pieces, as a slow link may deliver it
                client.sendall(bytes([byte]))
            threading.Thread(target=pump, args=(server, client)).start()
            pump(client, server)


listener = socket.create_server(('127.0.0.1', 0))
print(listener.getsockname()[1], flush=True)
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],)).start()
