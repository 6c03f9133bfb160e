"""--proxy and --connect-to with TLS and SCRAM, through a real ssh to an sshd of the test."""
import contextlib
import getpass
import os
import socket
import subprocess

from ports import reserve_ports
from story import equal, eventually, find


@contextlib.contextmanager
def ssh(site, *forwarding):
    """The sshd serves this one connection on its standard input, so it opens no port."""
    if os.geteuid() == 0:  # Only root's sshd needs it.
        os.makedirs('/run/sshd', exist_ok=True)
    site.sh('for key in host user; do [ -e $key.ssh ] || ssh-keygen -q -t ed25519 -N "" -f $key.ssh; done; : >sshd.log')
    (site.dir / 'sshd_config').write_text(f'HostKey {site.dir}/host.ssh\nAuthorizedKeysFile {site.dir}/user.ssh.pub\n'
                                          'StrictModes no\nUsePAM no\nPermitRootLogin yes\nLogLevel DEBUG1\n')
    options = [f'ProxyCommand=/usr/sbin/sshd -i -f {site.dir}/sshd_config -E {site.dir}/sshd.log', 'StrictHostKeyChecking=no',
               'UserKnownHostsFile=/dev/null', 'BatchMode=yes', 'ExitOnForwardFailure=yes', 'IdentitiesOnly=yes']
    command = ['ssh', '-qN', '-F', '/dev/null', '-i', 'user.ssh', *(f'-o{option}' for option in options), *forwarding,
               f'{getpass.getuser()}@bastion']

    def listens():
        assert process.poll() is None, (site.dir / 'sshd.log').read_text()
        with socket.socket() as probe:
            equal(probe.connect_ex(('127.0.0.1', int(forwarding[1].split(':')[1]))), 0)
    with subprocess.Popen(command, cwd=site.dir, stdin=subprocess.DEVNULL) as process:
        try:
            eventually(listens)
            yield process
        finally:
            process.kill()


def command(site, login, *options):
    address = site.kafka.address(1, 'SASL_SSL')
    settings = dict(line.split('=', 1) for line in [*login, f'bootstrap.servers={address}'])
    (site.dir / 'far.properties').write_text(''.join(f'{key}={value}\n' for key, value in settings.items()))
    return f'XDG_STATE_HOME=$PWD {site.kafkafs} --command-config=far.properties {" ".join(options)}'


def a_session_through_ssh_d(site, login):
    port = reserve_ports(1)[0]
    kafkafs = command(site, login, f'--proxy=socks5h://localhost:{port}')
    equal(site.judge.ask('site create far 1 retention.ms=-1'), 'none')
    eventually(lambda: equal(site.judge.ask('site config topics/far'), 'retention.ms=-1'))
    with ssh(site, '-D', f'127.0.0.1:{port}') as tunnel:
        said = site.sh(f"{kafkafs} -o confirm=all --run kafka:// -- bash -c 'echo retention.ms=7 >>config/topics/far; "
                       "ls .state/held >.state/confirm'")
        find('held as .*retention.ms -1 -> 7', said)
        eventually(lambda: equal(site.judge.ask('site config topics/far'), 'retention.ms=7'))
        find(f'target 127.0.0.1 port {site.kafka.port(1, "SASL_SSL")}', (site.dir / 'sshd.log').read_text())
        find('cannot reach this address', site.sh(f'! {kafkafs} --cat kafka://127.0.0.1:{reserve_ports(1)[0]} /'))
        # The broker could be reached directly, so this read fails only because nothing is tried beside the proxy.
        said = site.sh(f"! {kafkafs} --run kafka:// -- bash -c 'cat .state/topics/far/size && kill {tunnel.pid} && "
                       "while cat .state/topics/far/size; do :; done; false'")
        find('the proxy is not reachable', said)


def tls_checks_the_advertised_name_through_ssh_l(site, login):
    port = reserve_ports(1)[0]
    kafkafs = command(site, login, f'--connect-to=::localhost:{port}')
    with ssh(site, '-L', f'127.0.0.1:{port}:{site.kafka.address(1, "SASL_SSL")}'):
        equal(site.sh(f'{kafkafs} --cat kafka://broker.test brokers/ids'), '1')
        find('hostname mismatch', site.sh(f'! {kafkafs} --cat kafka://stranger.test brokers/ids'))
