"""The static file logs in from a root that has no library, only the files that each login needs."""
import contextlib
import shutil
import subprocess
from pathlib import Path

import ensembles
import logins
from story import equal, find
from suite import suite

BUNDLES = {'Debian': 'etc/ssl/certs/ca-certificates.crt', 'RHEL': 'etc/pki/tls/certs/ca-bundle.crt',
           'SUSE': 'etc/ssl/ca-bundle.pem', 'Alpine': 'etc/ssl/cert.pem'}
# These need OpenSSL's legacy provider in the normal build.
OLD_KEYS = {
    'PKCS12 with RC2, as Java 8 writes it': 'pkcs12 -export -legacy -in anna.pem -inkey anna.key',
    'PKCS12 with RC4': 'pkcs12 -export -legacy -certpbe PBE-SHA1-RC4-128 -keypbe PBE-SHA1-RC4-40 -in anna.pem -inkey anna.key',
    'PEM with MD5 and DES': 'pkcs8 -topk8 -v1 PBE-MD5-DES -provider legacy -provider default -in anna.key',
    'PEM with SHA-1 and RC2': 'pkcs8 -topk8 -v1 PBE-SHA1-RC2-64 -provider legacy -provider default -in anna.key',
    'traditional PEM with DES': 'rsa -traditional -des -provider legacy -provider default -in anna.key',
}
NAME_SERVER = '127.0.53.53'


class Root:
    """The site's directory as the root directory."""

    def __init__(self, site):
        self.site = site
        shutil.copy(site.kafkafs, site.dir / 'kafkafs')

    @contextlib.contextmanager
    def having(self, name, content):
        file = self.site.dir / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        file.chmod(0o755)
        try:
            yield
        finally:
            file.unlink()

    def dump(self, where, properties, *options):
        """`where` is a listener's name or an address."""
        (self.site.dir / 'client.properties').write_text('\n'.join(properties))
        address = where if ':' in where else self.site.kafka.address(1, where)
        return self.site.attempt('env', '-i', 'KRB5_CONFIG=/krb5.conf', shutil.which('chroot'), '.', '/kafkafs',
                                 '--command-config=client.properties', *options, '--dump', f'kafka://{address}')

    def works(self, *login):
        done = self.dump(*login)
        assert done.returncode == 0 and '/brokers/ids/1' in done.stdout, done.stdout

    def refused(self, message, *login):
        done = self.dump(*login)
        equal(done.returncode, 1)
        find(message, done.stdout)

    def logs_in(self, where, properties, token_command=None):
        if not token_command:
            with self.having('etc/hosts', b'127.0.0.1 localhost\n'):
                self.works(where, properties)
            return
        # A command needs a shell, and gets /dev/null as its input.
        with self.having('bin/sh', Path('/bin/bash-static').read_bytes()), self.having('dev/null', b''):
            self.works(where, properties, f'--token-command=echo {self.site.sh(token_command)}')

    def finds_bundle(self, name):
        login = 'SASL_SSL', [line for line in logins.password('PLAIN') if 'truststore' not in line]
        self.refused('certificate is not accepted', *login)
        with self.having(name, (self.site.dir / 'ca.pem').read_bytes()):
            self.works(*login)

    def reads_old_key(self, command):
        self.site.sh(f'openssl {command} -passout pass:secret -out old')
        if command.startswith('pkcs12'):
            files, password = ['ssl.keystore.location=old'], 'ssl.keystore.password'
        else:
            files, password = ['ssl.certificate.location=anna.pem', 'ssl.key.location=old'], 'ssl.key.password'
        self.works('SSL', [*logins.SSL, *files, f'{password}=secret'])
        self.refused(f'{password} is wrong', 'SSL', [*logins.SSL, *files, f'{password}=wrong'])

    def asks_dns(self):
        command = ['dnsmasq', '--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--bind-interfaces',
                   f'--listen-address={NAME_SERVER}', '--local=/test/', '--host-record=broker.test,127.0.0.1']
        port = self.site.kafka.port(1, 'SSL')
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as server, contextlib.ExitStack() as stack:
            stack.callback(server.kill)
            find('started', server.stderr.readline())
            stack.enter_context(self.having('etc/resolv.conf', f'nameserver {NAME_SERVER}\nsearch test\n'.encode()))
            stack.enter_context(self.having('etc/nsswitch.conf', b'hosts: resolve [!UNAVAIL=return] myhostname\n'))
            self.works(f'broker.test:{port}', logins.JKS)
            self.refused('Name or service not known', f'unknown.test:{port}', logins.JKS)


@suite('empty-root', stage='package')
def empty_root(run):
    root = Root(logins.Site(run))
    for name, login in logins.good_logins(root.site).items():
        run.test(f'empty root: {name}', root.logs_in, *login)
    for system, name in BUNDLES.items():
        run.test(f"empty root: {system}'s CA bundle", root.finds_bundle, name)
    for name, command in OLD_KEYS.items():
        run.test(f'empty root: a key in {name}', root.reads_old_key, command)
    run.test('empty root: a name from DNS', root.asks_dns)
    run.test("static file: ZooKeeper's DIGEST-MD5", ensembles.required_login, run)
