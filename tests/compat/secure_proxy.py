"""usage: secure_proxy.py PORT PEM USER:PASSWORD

Puts TLS and a digest login in front of the mock ZooKeeper on PORT, which has neither.
Prints its own port and serves one connection. Exits with 0 if the client logged in.
"""

import socket
import ssl
import struct
import sys

AUTH_XID = -4


def read_packet(stream):
    head = stream.read(4)
    return head + stream.read(int.from_bytes(head, "big"))


def main():
    port, pem, login = sys.argv[1:]
    socket.setdefaulttimeout(30)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    client = context.wrap_socket(listener.accept()[0], server_side=True)
    server = socket.create_connection(("127.0.0.1", int(port)))
    requests, responses = client.makefile("rb"), server.makefile("rb")
    logged_in = False
    try:
        while request := read_packet(requests):
            if request[4:8] == struct.pack(">i", AUTH_XID):
                logged_in = request.endswith(login.encode())
                client.sendall(struct.pack(">iiqi", 16, AUTH_XID, 0, 0))
                continue
            server.sendall(request)
            response = read_packet(responses)
            if not response:
                break
            client.sendall(response)
    except (ConnectionError, ssl.SSLError):
        pass  # the client may leave without a TLS shutdown
    return 0 if logged_in else 1


if __name__ == "__main__":
    sys.exit(main())
