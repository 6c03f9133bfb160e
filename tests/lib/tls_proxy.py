"""TLS in front of hosted brokers, which have none.

    tls_proxy.py DIR PORT...      prints one line with its own port for each

The Nth port is that of broker N. Each new connection reads these files in DIR:

    N.pem       the broker's key and certificates
    N.silent    if it exists, the handshake gets no response
    clients     if it exists, the client needs a certificate from one of the CAs in it

N.log gets the line `accepted` for each connection, and `clean` if the client ends it with a close_notify alert.
"""

import contextlib
import select
import socket
import ssl
import sys
import threading
from pathlib import Path

DIR = Path(sys.argv[1])


def log(broker, line):
    with open(DIR / f'{broker}.log', 'a') as file:
        print(line, file=file)


def relay(broker, client, server):
    while True:
        source = select.select([client, server], [], [])[0][0]
        data = source.recv(65536)
        if not data:
            if source is client:
                log(broker, 'clean')
            return
        (server if source is client else client).sendall(data)


def serve(broker, port, plain):
    log(broker, 'accepted')
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    context.load_cert_chain(DIR / f'{broker}.pem')
    if (DIR / 'clients').exists():
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(DIR / 'clients')
    with plain, contextlib.suppress(OSError):
        if (DIR / f'{broker}.silent').exists():
            plain.makefile('rb').read()
            return
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client = context.wrap_socket(plain, server_side=True, suppress_ragged_eofs=False)
        with client, socket.create_connection(('127.0.0.1', port)) as server:
            relay(broker, client, server)


def main():
    brokers = {socket.create_server(('127.0.0.1', 0)): (n, int(port)) for n, port in enumerate(sys.argv[2:], 1)}
    print(*(listener.getsockname()[1] for listener in brokers), flush=True)
    while True:
        for listener in select.select(list(brokers), [], [])[0]:
            threading.Thread(target=serve, args=(*brokers[listener], listener.accept()[0]), daemon=True).start()


if __name__ == '__main__':
    main()
