#!/usr/bin/env python3
"""A SASL client that shares no code with kafkafs, and can send what a real client never would.

  sasl_client.py PORT MECHANISM USER PASSWORD   logs in, asks for metadata, and prints the outcome
  sasl_client.py PORT                           prints the outcome of each conversation in CASES

The conversations need PLAIN and SCRAM-SHA-512, and the users of tests/lib/logins.bash.
"""
import base64
import hashlib
import hmac
import struct
import sys

from kafka_wire import Broker

SCRAM = 'SCRAM-SHA-512'


class Refused(Exception):
    pass


class Client(Broker):
    def __init__(self, port, source=''):
        super().__init__(port, client_id='tester', source=source)
        self.mechanism, self.is_raw = None, False

    def check(self, name, version, **fields):
        r = self.ask(name, version, **fields)
        if r.get('ErrorCode'):
            raise Refused(' '.join(str(r[key]) for key in ('ErrorCode', 'ErrorMessage', 'Mechanisms') if key in r))
        return r

    def versions(self):
        self.check('ApiVersions', 0)
        return self

    def handshake(self, mechanism, version=1):
        self.check('SaslHandshake', version, Mechanism=mechanism)
        self.mechanism, self.is_raw = mechanism, version == 0
        return self

    def token(self, text, version=2):
        if self.is_raw:
            return self.exchange(text.encode()).decode()
        return bytes.fromhex(self.check('SaslAuthenticate', version, AuthBytes=text.encode().hex())['AuthBytes']).decode()

    def plain(self, text='\0app\0plain-secret', version=2):
        assert self.token(text, version) == ''
        return self

    def scram(self, user='app', password='scram-secret', header='n,,', extension='', nonce='{}', proof='{}'):
        """`nonce` and `proof` are formats that can spoil the last message."""
        name = 'sha' + self.mechanism[-3:]
        first = f'n={user.replace("=", "=3D").replace(",", "=2C")},r=abc{extension}'
        challenge = self.token(header + first)
        fields = dict(field.split('=', 1) for field in challenge.split(','))
        salted = hashlib.pbkdf2_hmac(name, password.encode(), base64.b64decode(fields['s']), int(fields['i']))
        last = f'c={base64.b64encode(header.encode()).decode()},r={nonce.format(fields["r"])}'
        transcript = f'{first},{challenge},{last}'.encode()
        key = hmac.digest(salted, b'Client Key', name)
        mask = hmac.digest(hashlib.new(name, key).digest(), transcript, name)
        signature = self.token(f'{last},p=' + proof.format(base64.b64encode(bytes(a ^ b for a, b in zip(key, mask))).decode()))
        assert base64.b64decode(signature[2:]) == hmac.digest(hmac.digest(salted, b'Server Key', name), transcript, name)
        return self

    def login(self, mechanism, user, password):
        self.versions().handshake(mechanism)
        return self.plain(f'\0{user}\0{password}') if mechanism == 'PLAIN' else self.scram(user, password)

    def announce(self, size):
        self.socket.sendall(struct.pack('>i', size))
        self.read(1)

    def metadata(self, topics=()):
        if not self.ask('Metadata', 4, Topics=[{'Name': name} for name in topics], AllowAutoTopicCreation=False)['Brokers']:
            self.read(1)  # In the middle of a login, Kafka sends an empty response before it closes the connection.


CASES = {
    'PLAIN': lambda c: c.versions().handshake('PLAIN').plain(),
    'SaslAuthenticate 0': lambda c: c.handshake('PLAIN').plain(version=0),
    'SaslAuthenticate 1': lambda c: c.handshake('PLAIN').plain(version=1),
    'a second user': lambda c: c.handshake('PLAIN').plain('\0bob\0b b'),
    'its own authorization id': lambda c: c.handshake('PLAIN').plain('app\0app\0plain-secret'),
    'another authorization id': lambda c: c.handshake('PLAIN').plain('bob\0app\0plain-secret'),
    'a wrong password': lambda c: c.handshake('PLAIN').plain('\0app\0wrong-secret'),
    'a prefix of the password': lambda c: c.handshake('PLAIN').plain('\0app\0plain-secre'),
    "another user's password": lambda c: c.handshake('PLAIN').plain('\0bob\0plain-secret'),
    'the SCRAM password': lambda c: c.handshake('PLAIN').plain('\0app\0scram-secret'),
    'an unknown user': lambda c: c.handshake('PLAIN').plain('\0plain-secret\0app'),
    'no user': lambda c: c.handshake('PLAIN').plain('\0\0plain-secret'),
    'no password': lambda c: c.handshake('PLAIN').plain('\0app\0'),
    'an empty token': lambda c: c.handshake('PLAIN').plain(''),
    'two parts': lambda c: c.handshake('PLAIN').plain('app\0plain-secret'),
    'six parts': lambda c: c.handshake('PLAIN').plain('\0app\0plain-secret\0\0\0'),
    'raw PLAIN': lambda c: c.handshake('PLAIN', 0).plain(),
    'raw PLAIN, a wrong password': lambda c: c.handshake('PLAIN', 0).plain('\0app\0wrong-secret'),

    'SCRAM': lambda c: c.versions().handshake(SCRAM).scram(),
    'SCRAM, an escaped name': lambda c: c.handshake(SCRAM).scram('CN=a b,O=c'),
    'SCRAM, its own authorization id': lambda c: c.handshake(SCRAM).scram(header='n,a=app,'),
    'SCRAM, another authorization id': lambda c: c.handshake(SCRAM).scram(header='n,a=bob,'),
    'SCRAM, an extension': lambda c: c.handshake(SCRAM).scram(extension=',x=y'),
    'SCRAM, a delegation token': lambda c: c.handshake(SCRAM).scram(extension=',tokenauth=true'),
    'SCRAM, channel binding': lambda c: c.handshake(SCRAM).scram(header='y,,'),
    'SCRAM, a wrong password': lambda c: c.handshake(SCRAM).scram(password='wrong-secret'),
    'SCRAM, an unknown user': lambda c: c.handshake(SCRAM).scram('bob', 'b b'),
    'SCRAM, a repeated nonce': lambda c: c.handshake(SCRAM).scram(nonce='abc{}'),
    "SCRAM, only the client's nonce": lambda c: c.handshake(SCRAM).scram(nonce='abc'),
    'SCRAM, a proof of zeros': lambda c: c.handshake(SCRAM).scram(proof='A' * 86 + '=='),
    'SCRAM, a malformed message': lambda c: c.handshake(SCRAM).token('n,,n=app'),
    'SCRAM, an unescaped name': lambda c: c.handshake(SCRAM).token('n,,n=CN=a b=2CO=c,r=abc'),
    'raw SCRAM': lambda c: c.handshake(SCRAM, 0).scram(),
    'raw SCRAM, a wrong password': lambda c: c.handshake(SCRAM, 0).scram(password='wrong-secret'),

    'a mechanism that is not enabled': lambda c: c.handshake('SCRAM-SHA-256'),
    'a mechanism in lower case': lambda c: c.handshake('plain', 0),
    'no login': lambda c: c.versions(),
    'only a handshake': lambda c: c.handshake('PLAIN'),
    'half of SCRAM': lambda c: c.handshake(SCRAM).token('n,,n=app,r=abc'),
    'no handshake': lambda c: c.plain(),
    'ApiVersions twice': lambda c: c.versions().versions().handshake('PLAIN').plain(),
    'two handshakes': lambda c: c.handshake('PLAIN').handshake('PLAIN'),
    'a handshake after the login': lambda c: c.handshake('PLAIN').plain().handshake('PLAIN'),
    'a token after the login': lambda c: c.handshake('PLAIN').plain().plain(),
    'too large at first': lambda c: c.announce(524289),
    'too large a raw token': lambda c: c.handshake('PLAIN', 0).announce(524289),
    'a large token': lambda c: c.handshake('PLAIN').plain('\0app\0' + 'x' * 524000),
    'a larger request after the login': lambda c: c.handshake('PLAIN').plain().metadata(f'{i:200}' for i in range(3000)),
}


def outcome(port, talk):
    """Returns the error, if there is one, and whether the broker serves the connection afterwards."""
    client, error = Client(port), ''
    with client.socket:
        try:
            try:
                talk(client)
            except Refused as e:
                error = f'{e}; '
            client.metadata()
            return error + 'served'
        except (EOFError, ConnectionError):
            return error + 'closed'


def main(port, *login):
    if login:
        print(outcome(int(port), lambda c: c.login(*login)))
        return
    for name, talk in CASES.items():
        print(f'{name}: {outcome(int(port), talk)}')


if __name__ == '__main__':
    main(*sys.argv[1:])
