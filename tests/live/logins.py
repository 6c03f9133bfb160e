"""Each kind of login over TLS, and the message of each mistake, on one Kafka 4 broker with several listeners."""
import contextlib
import os
import shutil
import socket
import subprocess
from pathlib import Path

import logins_as_java
import tunnels
from ports import reserve_ports
from servers import Kraft
from story import PATIENCE, equal, eventually, find
from suite import suite

TESTS = Path(__file__).resolve().parents[1]
MODULES = 'org.apache.kafka.common.security'
PLAIN = f'{MODULES}.plain.PlainLoginModule required'
SCRAM = f'{MODULES}.scram.ScramLoginModule required'
BEARER = f'{MODULES}.oauthbearer.OAuthBearerLoginModule required'
KERBEROS = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true'
ODD_USER, ODD_PASSWORD = 'CN=anna,O=x', 'a;b}c//d"e=/*'
LISTENERS = ['PLAINTEXT', 'SSL', 'SASL_SSL', 'SASL_PLAINTEXT', 'EXPIRING:SASL_SSL']

MAKE_KEYS = '''
new='openssl req -x509 -newkey rsa:2048 -nodes -days 2'
$new -keyout ca.key -out ca.pem -subj /CN=authority
$new -keyout stranger.key -out stranger.pem -subj /CN=stranger
for name in broker anna; do
    $new -keyout $name.key -out $name.pem -subj /CN=$name -CA ca.pem -CAkey ca.key -addext "subjectAltName=IP:127.0.0.1,DNS:broker.test,DNS:*.kafka"
    openssl pkcs12 -export -in $name.pem -inkey $name.key -name $name -passout pass:secret -out $name.p12
done
openssl pkcs8 -topk8 -in anna.key -passout pass:another -out anna.locked
keytool -importkeystore -srckeystore anna.p12 -srcstorepass secret -srcalias anna \\
    -destkeystore anna.jks -deststoretype JKS -deststorepass secret -destkeypass another
for type in jks pkcs12; do keytool -importcert -noprompt -file ca.pem -keystore ca.$type -storetype $type -storepass secret; done
'''
MAKE_REALM = '''
kdb5_util -P master create -s -r TEST
for name in kafka/127.0.0.1 anna boss; do
    kadmin.local -q "addprinc -randkey $name"
    kadmin.local -q "ktadd -k ${name%/*}.keytab $name"
done
'''
# An unsigned JWT that lasts $1 seconds, which Kafka's default validator accepts.
TOKEN = '''
part() { printf %s "$1" | basenc --base64url -w0 | tr -d =; }
now=$(date +%s)
echo "$(part '{"alg":"none"}').$(part '{"sub":"anna","iat":'$((now - 600))',"exp":'$((now + $1))'}')." | tee -a tokens
'''

SSL = ['security.protocol=SSL', 'ssl.truststore.location=ca.jks', 'ssl.truststore.password=secret']
SASL = [*SSL, 'security.protocol=SASL_SSL']
JKS = [*SSL, 'ssl.keystore.location=anna.jks', 'ssl.keystore.password=secret', 'ssl.key.password=another']
OAUTH = [*SASL, 'sasl.mechanism=OAUTHBEARER', f"sasl.jaas.config={BEARER} extension_logicalCluster='lkc-1';"]


def password(mechanism, word='secret'):
    module = PLAIN if mechanism == 'PLAIN' else SCRAM
    return [*SASL, f'sasl.mechanism={mechanism}', f'sasl.jaas.config={module} username="anna" password="{word}";']


def scram(options, mechanism='SCRAM-SHA-256'):
    return [*SASL, f'sasl.mechanism={mechanism}', f'sasl.jaas.config={SCRAM} {options};']


class Site:
    """The broker and the user's directory. Paths are relative and kafkafs runs as a daemon, which changes directory."""

    def __init__(self, run):
        self.dir, self.kafkafs, self.topics = run.scratch, run.kafkafs, 0
        self.env = {**os.environ, 'LC_ALL': 'C', 'KRB5_CONFIG': f'{self.dir}/krb5.conf', 'KRB5_KDC_PROFILE': f'{self.dir}/krb5.conf'}
        (self.dir / 'mnt').mkdir()
        (self.dir / 'token').write_text(TOKEN)
        self.sh(MAKE_KEYS)
        self.start_kdc(run)
        users = [f'--add-scram=SCRAM-SHA-{bits}=[name=anna,password=secret]' for bits in (256, 512)]
        self.kafka = run.enter_context(Kraft(self.dir / 'kafka', '4.4.0', self.settings(), LISTENERS,
                                             [f'-Djava.security.krb5.conf={self.dir}/krb5.conf'], controller=1, format_options=users))
        self.kafka.start(1)
        self.judge = run.judge('4.4.0')
        self.token_id, self.token_hmac = self.add_logins(self.judge)

    def add_logins(self, judge):
        """Returns the id and the HMAC of a delegation token."""
        equal(judge.ask(f'site connect {self.kafka.address(1)}'), 'none')
        equal(judge.ask(f'site set-password {ODD_USER} {ODD_PASSWORD}'), 'none')
        return judge.ask(f'site delegation-token anna secret {self.kafka.address(1, "SASL_PLAINTEXT")}').split()

    def start_kdc(self, run):
        assert shutil.which('krb5kdc') and shutil.which('kadmin.local') and shutil.which('kinit'), \
            'run: apt-get install krb5-kdc krb5-admin-server krb5-user'
        address = f'127.0.0.1:{reserve_ports(1)[0]}'
        (self.dir / 'krb5.conf').write_text('\n'.join([
            '[libdefaults]', 'default_realm=TEST', 'dns_canonicalize_hostname=false', 'dns_lookup_kdc=false', 'udp_preference_limit=1',
            '[kdcdefaults]', f'kdc_listen={address}', f'kdc_tcp_listen={address}',
            '[realms]', 'TEST = {', f'kdc={address}', f'database_name={self.dir}/principal', f'key_stash_file={self.dir}/stash', '}\n']))
        self.sh(MAKE_REALM)
        kdc = run.enter_context(subprocess.Popen(['krb5kdc', '-n'], env=self.env, stderr=subprocess.PIPE, text=True))
        run.callback(kdc.kill)
        find('starting', kdc.stderr.readline())

    def settings(self):
        entries = {'PLAIN': f'{PLAIN} user_anna="secret"', 'SCRAM-SHA-256': SCRAM, 'SCRAM-SHA-512': SCRAM,
                   'OAUTHBEARER': f'{BEARER} unsecuredLoginStringClaim_sub="broker"',
                   'GSSAPI': f'{KERBEROS} keyTab="{self.dir}/kafka.keytab" principal="kafka/127.0.0.1@TEST"'}
        lines = [f'ssl.keystore.location={self.dir}/broker.p12', 'ssl.keystore.password=secret',
                 f'ssl.truststore.location={self.dir}/ca.jks', 'listener.name.ssl.ssl.client.auth=required',
                 'sasl.kerberos.service.name=kafka', 'delegation.token.secret.key=secret',
                 Kraft.AUTHORIZER, 'allow.everyone.if.no.acl.found=true', 'super.users=User:ANONYMOUS',
                 'listener.name.expiring.ssl.enabled.protocols=TLSv1.2',
                 'listener.name.expiring.scram-sha-256.connections.max.reauth.ms=1000',
                 'listener.name.expiring.oauthbearer.connections.max.reauth.ms=3600000']
        for listener, mechanisms in (('sasl_ssl', entries), ('sasl_plaintext', ['PLAIN', 'SCRAM-SHA-256']),
                                     ('expiring', ['SCRAM-SHA-256', 'OAUTHBEARER'])):
            lines.append(f'listener.name.{listener}.sasl.enabled.mechanisms={",".join(mechanisms)}')
            lines += [f'listener.name.{listener}.{name.lower()}.sasl.jaas.config={entries[name]};' for name in mechanisms]
        return '\n'.join(lines)

    def attempt(self, *command):
        return subprocess.run(command, cwd=self.dir, env=self.env, text=True, timeout=2 * PATIENCE,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def sh(self, script):
        done = self.attempt('bash', '-euc', script)
        assert done.returncode == 0, done.stdout + self.attempt('tail', '-3', 'mnt/.state/errors').stdout
        return done.stdout.strip()

    def pem(self, file, line_break):
        return (self.dir / file).read_text().strip().replace('\n', line_break)

    @contextlib.contextmanager
    def mount(self, where, properties, token_command=None):
        """`where` is a listener's name or an address."""
        (self.dir / 'client.properties').write_text('\n'.join(properties))
        try:
            yield self.attempt(self.kafkafs, '-o', 'write,log=none', '--command-config=client.properties',
                               *([f'--token-command={token_command}'] if token_command else []),
                               f'kafka://{where if ":" in where else self.kafka.address(1, where)}', 'mnt')
        finally:
            self.attempt('fusermount3', '-uzq', 'mnt')

    @contextlib.contextmanager
    def new_topic(self, *login):
        """Mounts and creates a topic. Yields its config file."""
        self.topics += 1
        with self.mount(*login) as done:
            assert done.returncode == 0, done.stdout
            self.sh(f'mkdir -p mnt/brokers/topics/t{self.topics}/partitions/0')
            yield f'mnt/config/topics/t{self.topics}'

    def works(self, *login):
        with self.new_topic(*login):
            eventually(lambda: equal((self.kafka.log_dir(1) / f't{self.topics}-0').is_dir(), True))

    def refused(self, message, *login):
        with self.mount(*login) as done:
            equal(done.returncode, 1)
            find(message, done.stdout)
            assert 'eyJ' not in done.stdout, 'the token is in the message'

    def outlives_sessions(self, *login, goes_on='((SECONDS < 5))'):
        with self.new_topic(*login) as config:
            self.sh(f'''ms=700000000; while {goes_on}; do
                echo retention.ms=$((++ms)) >>{config}
                cat mnt/.state/settled >/dev/null
                grep -q $ms {config}
            done''')
            equal(self.sh('cat mnt/.state/errors'), '')

    def runs_the_manual(self):
        equal(self.judge.ask('site create orders 1'), 'none')
        eventually(lambda: equal(self.judge.ask('site config topics/orders'), 'none'))
        shutil.copy(self.dir / 'ca.jks', self.dir / 'truststore.jks')
        shown = find(r'(?s)```properties\n(.*?)```', (TESTS.parent / 'docs/guide/connecting.md').read_text())
        (self.dir / 'client.properties').write_text(shown.replace('changeit', 'secret'))
        try:
            self.sh(f'KAFKAFS={self.kafkafs} {TESTS}/lib/manual.py reference/live-writes.md tests/live/logins.py '
                    f'broker:9093={self.kafka.address(1, "SASL_SSL")}')
        finally:
            self.attempt('fusermount3', '-uzq', 'mnt')
        equal(self.judge.ask('site config topics/orders'), 'none')

    def renews_tickets(self):
        """The first write opens a connection, and so needs a ticket."""
        self.sh('kinit -l 5s -c renewed -kt anna.keytab anna; cp renewed first')
        with self.mount('SASL_SSL', [*SASL, f'sasl.jaas.config={KERBEROS} useTicketCache=true ticketCache=renewed;']) as done:
            assert done.returncode == 0, done.stdout
            eventually(lambda: equal(self.attempt('klist', '-s', 'first').returncode, 1))
            create = 'echo \'{"partitions":1}\' >mnt/brokers/topics/renewed'
            self.sh(f'kinit -c renewed -kt boss.keytab boss; if {create}; then exit 1; fi')
            find('no Kerberos ticket for anna@TEST: the ticket cache belongs to boss@TEST', self.sh('cat mnt/.state/errors'))
            self.sh(f'kinit -c renewed -kt anna.keytab anna; {create}')

    def renews_tokens(self):
        self.sh(': >tokens')
        self.outlives_sessions('EXPIRING', OAUTH, 'sh ./token 8', goes_on='[ $(sort -u tokens | wc -l) -lt 3 ]')


def good_logins(site):
    continued, joined = ' \\\n    ', '\\\n'
    return {
        'a certificate in JKS': ('SSL', JKS),
        'a certificate in PKCS12': ('SSL', [*SSL, 'ssl.truststore.location=ca.pkcs12', 'ssl.keystore.location=anna.p12',
                                            'ssl.keystore.password=secret']),
        'a certificate in PEM, on continuation lines': ('SSL', [
            'security.protocol=SSL', f'ssl.truststore.certificates={site.pem("ca.pem", continued)}',
            f'ssl.keystore.certificate.chain={site.pem("anna.pem", continued)}', f'ssl.keystore.key={site.pem("anna.key", continued)}']),
        'two CAs in PEM, on continuation lines without spaces': ('SSL', [
            *JKS[3:], 'security.protocol=SSL', 'ssl.truststore.type=PEM',
            f'ssl.truststore.certificates={site.pem("stranger.pem", joined)}{joined}{site.pem("ca.pem", joined)}']),
        "a certificate in PEM, by librdkafka's names": ('SSL', [
            'security.protocol=ssl', 'ssl.ca.location=ca.pem', 'ssl.certificate.location=anna.pem', 'ssl.key.location=anna.locked',
            'ssl.key.password=another']),
        'no certificate check': ('SSL', [*JKS, 'ssl.truststore.location=stranger.pem', 'enable.ssl.certificate.verification=false']),
        'no host name check': (f'localhost:{site.kafka.port(1, "SSL")}', [*JKS, 'ssl.endpoint.identification.algorithm=none']),
        **{name: ('SASL_SSL', password(name)) for name in ('PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512')},
        "SCRAM by librdkafka's names": ('SASL_SSL', ['security.protocol=sasl_ssl', 'ssl.ca.location=ca.pem',
                                                     'sasl.mechanisms=SCRAM-SHA-512', 'sasl.username=anna', 'sasl.password=secret']),
        'SCRAM with punctuation, single quotes and a comment': (
            'SASL_SSL', scram(f"username='{ODD_USER}' /* password='old' */ password='{ODD_PASSWORD}'")),
        **{f'a delegation token with {name}': (
            'SASL_SSL', scram(f'username="{site.token_id}" password="{site.token_hmac}" tokenauth="true"', name))
           for name in ('SCRAM-SHA-256', 'SCRAM-SHA-512')},
        'OAUTHBEARER': ('SASL_SSL', OAUTH, 'sh ./token 600'),
        'GSSAPI': ('SASL_SSL', [*SASL, f'sasl.jaas.config={KERBEROS} keyTab="anna.keytab" principal="anna@TEST";']),
        "GSSAPI by librdkafka's names": ('SASL_SSL', [*SASL, 'sasl.kerberos.keytab=anna.keytab']),
    }


def mistakes(site, closed_port):
    without_tls = 'security.protocol=SASL_PLAINTEXT'
    return {
        **{f'a wrong {name} password': ('the broker rejected the login.*check the user name and password', 'SASL_SSL', password(name, 'wrong'))
           for name in ('PLAIN', 'SCRAM-SHA-512')},
        'a wrong delegation token': ("the broker rejected the login.*check the delegation token's id", 'SASL_SSL',
                                     scram(f'username="{site.token_id}" password="wrong" tokenauth=true')),
        'a wrong store password': ('anna.jks: ssl.keystore.password is wrong', 'SSL', [*JKS, 'ssl.keystore.password=wrong']),
        'a wrong key password': ('anna.jks: ssl.key.password is wrong', 'SSL', [*JKS, 'ssl.key.password=wrong']),
        'an expired token': ('the broker rejected the login.*invalid_token', 'SASL_SSL', OAUTH, 'sh ./token -300'),
        'a failing token command': ('exit status 3: log in first', 'SASL_SSL', OAUTH, 'echo log in first >&2; exit 3'),
        'plaintext to a TLS port': ('the listener uses TLS', 'SSL', []),
        'TLS to a plaintext port': ('does not use TLS, set security.protocol=PLAINTEXT', 'PLAINTEXT', JKS),
        'no login at a SASL port': ('requires a SASL login.*=SASL_PLAINTEXT', 'SASL_PLAINTEXT', []),
        'no login at a SASL port with TLS': ('requires a SASL login.*=SASL_SSL', 'SASL_SSL', SSL),
        'a login at a port without SASL': ('does not use SASL', 'PLAINTEXT', [*password('PLAIN'), without_tls]),
        'another mechanism': ('SCRAM-SHA-512, only .*PLAIN', 'SASL_PLAINTEXT', [*password('SCRAM-SHA-512'), without_tls]),
        'an untrusted broker': ('certificate is not accepted.*ssl.truststore.location', 'SSL', [*JKS, 'ssl.truststore.location=stranger.pem']),
        'a certificate for another host': ('hostname mismatch', f'localhost:{site.kafka.port(1, "SSL")}', JKS),
        'no client certificate': ('client certificate', 'SSL', SSL),
        'an untrusted client': ('client certificate', 'SSL', [*SSL, 'ssl.certificate.location=stranger.pem', 'ssl.key.location=stranger.key']),
        'a closed port': ('cannot connect: Connection refused', f'127.0.0.1:{closed_port}', []),
    }


@suite('logins')
def logins(run):
    site, closed = Site(run), run.enter_context(socket.socket())
    closed.bind(('127.0.0.1', 0))
    for name, login in good_logins(site).items():
        run.test(f'logins: {name}', site.works, *login)
    for name, mistake in mistakes(site, closed.getsockname()[1]).items():
        run.test(f'logins: the message for {name}', site.refused, *mistake)
    run.test('logins: the manual changes a retention and undoes it', site.runs_the_manual)
    run.test('logins: sessions expire under writes', site.outlives_sessions, 'EXPIRING', password('SCRAM-SHA-256'))
    run.test('logins: tokens expire under writes', site.renews_tokens)
    run.test('logins: tickets expire, and only those of the same user replace them', site.renews_tickets)
    run.test('logins: a session through ssh -D', tunnels.a_session_through_ssh_d, site, password('SCRAM-SHA-512'))
    run.test('logins: TLS checks the advertised name through ssh -L', tunnels.tls_checks_the_advertised_name_through_ssh_l,
             site, password('SCRAM-SHA-512'))
    comparison = logins_as_java.Comparison(run, site)  # last, because it adds ACLs
    for name, case in logins_as_java.cases(JKS, SASL).items():
        run.test(f'logins: as Java with {name}', comparison.agree, *case)
