"""An OAuth token endpoint on loopback.

    token_endpoint.py DIR [PEM]      prints its port; with PEM, a key and its certificate, it speaks TLS

DIR/requests gets a line of JSON for each request, with the Basic credentials decoded.
DIR/response holds the HTTP status, a space and the body. If it holds `hang`, no response is sent.
DIR/failures holds HTTP statuses, each of which answers one request before that.
"""
import base64
import http.server
import json
import pathlib
import ssl
import sys

DIR = pathlib.Path(sys.argv[1])


class Endpoint(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = {
            'method': self.command, 'path': self.path, 'headers': headers,
            'credentials': base64.b64decode(headers.get('authorization', '').removeprefix('Basic ')).decode(),
            'body': self.rfile.read(int(headers.get('content-length', 0))).decode()}
        status, _, body = (DIR / 'response').read_bytes().strip().partition(b' ')
        failures = DIR / 'failures'
        if failures.exists() and (statuses := failures.read_bytes().split()):
            status, body = statuses[0], b'later'
            failures.write_bytes(b' '.join(statuses[1:]))
        with open(DIR / 'requests', 'a') as log:
            print(json.dumps(request), file=log)
        if status == b'hang':
            self.rfile.read()
            return
        self.send_response(int(status))
        self.send_header('Content-Length', str(len(body)))
        if status.startswith(b'3'):
            self.send_header('Location', '/elsewhere')
        self.end_headers()
        self.wfile.write(body)


def main():
    server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Endpoint)
    if len(sys.argv) > 2:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(sys.argv[2])
        server.socket = context.wrap_socket(server.socket, server_side=True)
    print(server.server_port, flush=True)
    server.serve_forever()


if __name__ == '__main__':
    main()
