"""The same properties file for Java's client and for kafkafs: both must log in as the same user, or both must fail.

Each user may see one topic, so the broker tells who has logged in. Both run with the tickets and the keytab of `boss`
in their environment, and with a JAAS file, which only counts without sasl.jaas.config. Only KAFKA_OPTS names their krb5.conf."""
import contextlib
import re

from judge import Judge
from story import equal, eventually, find

USERS = {'anna': 'anna', 'boss': 'boss', 'certified': 'CN=anna'}
KRB5 = 'com.sun.security.auth.module.Krb5LoginModule required'
# Java takes the first name for the broker's principal.
HOSTS = '127.0.0.1 127.0.0.1 localhost broker.test broker.test. my_kafka b1.kafka a.b1.kafka\n'
JAAS_FILE = '''KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required username="boss" password="x"; };
KafkaClient {
    org.apache.kafka.common.security.scram.ScramLoginModule required // for the tools
    username="${login.name}"
    password="secret";
    com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${user.dir}/boss.keytab" principal=boss;
};
'''
MAKE_STORES = '''
echo schlüssel >umlaut
openssl pkcs12 -export -nomac -in anna.pem -inkey anna.key -passout pass:secret -out unsealed.p12
openssl pkcs12 -export -in stranger.pem -inkey stranger.key -name stranger -passout pass:secret -out stranger.p12
keytool -J-Dkeystore.pkcs12.macAlgorithm=NONE -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE \\
    -importcert -noprompt -file ca.pem -keystore cacerts -storetype pkcs12 -storepass secret
cp stranger.p12 two.p12
keytool -importkeystore -srckeystore anna.p12 -srcstorepass secret -destkeystore two.p12 -deststorepass secret
keytool -importkeystore -srckeystore two.p12 -srcstorepass secret -destkeystore two.jks -deststoretype JKS -deststorepass secret
keytool -importkeystore -srckeystore anna.p12 -srcstorepass secret -srcalias anna -destkeystore umlaut.jks -deststoretype JKS \\
    -deststorepass:file umlaut -destkeypass:file umlaut -J-Dfile.encoding=ISO-8859-1
for name in anna boss; do kinit -c $name.tickets -kt $name.keytab $name; done
cat boss.keytab >both.keytab; tail -c +3 anna.keytab >>both.keytab
'''


def cases(certificate, sasl):
    """name: (host, listener, properties, the user or kafkafs's refusal, the name in .state/source)"""
    def kerberos(options, result):
        return '127.0.0.1', 'SASL_SSL', [*sasl, 'sasl.kerberos.service.name=kafka', f'sasl.jaas.config={KRB5} {options};'], \
            result, f'{result}@TEST'

    def tls(host, *more, result='certified'):
        return host, 'SSL', [*certificate, *more], result, 'CN=anna'

    def store(file, password='secret'):
        return tls('127.0.0.1', f'ssl.keystore.location={file}', f'ssl.keystore.password={password}', f'ssl.key.password={password}')

    return {
        'the JAAS file of KAFKA_OPTS': ('127.0.0.1', 'SASL_SSL', [*sasl, 'sasl.mechanism=SCRAM-SHA-256'], 'anna', 'anna'),
        'PLAIN and the SCRAM module of that file': ('127.0.0.1', 'SASL_SSL', [*sasl, 'sasl.mechanism=PLAIN'], 'anna', 'anna'),
        'GSSAPI and the last module of that file': ('127.0.0.1', 'SASL_SSL', [*sasl, 'sasl.kerberos.service.name=kafka'], 'boss', 'boss@TEST'),
        "a keytab beside another user's tickets": kerberos('useKeyTab=true keyTab="anna.keytab" principal="anna@TEST"', 'anna'),
        'the second principal of a keytab': kerberos('useKeyTab=true keyTab="both.keytab" principal=anna', 'anna'),
        'a principal that the keytab lacks': kerberos('useKeyTab=true keyTab="anna.keytab" principal=boss', 'no Kerberos ticket for boss: Keytab'),
        'a missing keytab': kerberos('useKeyTab=true keyTab="absent.keytab" principal=boss', 'absent.keytab'),
        "the caller's tickets": kerberos('useTicketCache=true', 'boss'),
        'a named ticket cache': kerberos('useTicketCache=true ticketCache="anna.tickets"', 'anna'),
        "a principal beside another user's tickets": kerberos('useTicketCache=true principal=anna', 'the ticket cache belongs to boss@TEST'),
        'a keytab after the wrong tickets': kerberos('useTicketCache=true useKeyTab=true keyTab="anna.keytab" principal=anna', 'anna'),
        'a name with a final dot': tls('broker.test.'),
        'a name with an underscore': tls('my_kafka', 'ssl.endpoint.identification.algorithm='),
        'a wildcard before one label': tls('b1.kafka'),
        'a wildcard for two labels': tls('a.b1.kafka', result='hostname mismatch'),
        'a trust store without a MAC': tls('127.0.0.1', 'ssl.truststore.location=cacerts', 'ssl.truststore.password=changeit'),
        'a key store without a MAC': store('unsealed.p12'),
        'two keys in PKCS12': store('two.p12'),
        'two keys in JKS': store('two.jks'),
        'store passwords in UTF-8': store('umlaut.jks', 'schlüssel'),
        'TLS 1.3 only': ('127.0.0.1', 'SASL_SSL', [*sasl, 'sasl.mechanism=PLAIN', 'ssl.enabled.protocols=TLSv1.3'], 'anna', 'anna'),
        'TLS 1.3 only, at a listener for 1.2': (
            '127.0.0.1', 'EXPIRING', [*sasl, 'sasl.mechanism=SCRAM-SHA-256', 'ssl.enabled.protocols=TLSv1.3'], 'protocol version', None),
    }


class Comparison:
    def __init__(self, run, site):
        self.site = site
        site.sh(MAKE_STORES)
        (site.dir / 'hosts').write_text(HOSTS)
        (site.dir / 'java').mkdir()
        for name, user in USERS.items():
            equal(site.judge.ask(f'site create of_{name} 1'), 'none')
            equal(site.judge.ask(f'site add-acl of_{name} LITERAL {user} ALLOW'), 'none')
            eventually(lambda name=name, user=user: find(user, site.judge.ask(f'site acls of_{name}')))
        self.environment = {'KRB5CCNAME': f'FILE:{site.dir}/boss.tickets', 'KRB5_CLIENT_KTNAME': f'{site.dir}/boss.keytab'}
        (site.dir / 'jaas.conf').write_text(JAAS_FILE)
        options = '-Djava.security.auth.login.config=jaas.conf -Dlogin.name=anna -Djava.security.krb5.conf=krb5.conf'
        options += f' -Djdk.net.hosts.file={site.dir}/hosts'
        self.environment.update(KAFKA_OPTS=options, KRB5_CONFIG='/dev/null')
        self.java = run.enter_context(contextlib.closing(Judge(
            site.dir / 'java', '4.4.0', cwd=site.dir, env={**site.env, **self.environment, 'JAVA_TOOL_OPTIONS': options})))

    def kafkafs(self, address):
        script = '''mount --bind hosts /etc/hosts; "$0" -o log=none --command-config=client.properties "$1" mnt
                    trap 'umount mnt' EXIT; cat mnt/.state/source; ls mnt/brokers/topics'''
        return self.site.attempt('env', *map('='.join, self.environment.items()), 'unshare', '-rm', 'bash', '-ec', script,
                                 self.site.kafkafs, f'kafka://{address}')

    def agree(self, host, listener, properties, result, shown):
        address = f'{host}:{self.site.kafka.port(1, listener)}'
        (self.site.dir / 'client.properties').write_text('\n'.join(properties), encoding='utf-8')
        tickets = (self.site.dir / 'boss.tickets').read_bytes()

        java = self.java.ask(f'site topics-with client.properties {address}')
        if result in USERS:
            assert re.findall(r'\bof_(\w+)', java) == [result], java
            done = self.kafkafs(address)
            assert done.returncode == 0, done.stdout
            equal(re.findall(r'\bof_(\w+)', done.stdout), [result])
            find(f'(?m); logged in as {shown}$', done.stdout)
        else:
            find('^error (Kafka|SslAuthentication)Exception', java)
            done = self.kafkafs(address)
            equal(done.returncode, 1)
            find(result, done.stdout)
        assert (self.site.dir / 'boss.tickets').read_bytes() == tickets, "the caller's ticket cache was written"
