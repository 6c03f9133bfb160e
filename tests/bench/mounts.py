"""What the benchmarks mount: a fresh disk, a cluster of kafkafs, and the filesystem that does nothing.

`run` says where everything lies, and with what programs.
"""
import json, os, re, shutil, subprocess, sys, tempfile, time

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../lib'))
from daemon import HOSTED_READY, Daemon

where = kafkafs = floor = None
daemons = []
# The least speed of a repeated call, relative to the floor. A read waits for OPEN and for READ, while the floor's waits
# only for OPEN, because the page cache has its content. kafkafs does without that cache (docs/contributing/architecture.md).
WARM_SPEED = {'stat': 0.9, 'read': 0.45}


def require_optimized(tools):
    """Ends the program if the build directory of these tools is not optimized, because its times would mean nothing."""
    with open(f'{tools}/../../build.ninja') as rules:
        if not re.search(' -O[23] ', rules.read()):
            sys.exit('the build is not optimized; first run: OPTIMIZE=1 tests/run build')


def sh(*argv, **kw):
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True, **kw).stdout


def anonymous(pid):
    """bytes of memory of its own; pages of mapped files are the kernel's to take back"""
    return int(re.search(r'RssAnon:\s+(\d+)', open(f'/proc/{pid}/status').read())[1]) * 1024


class Disk:
    """A fresh ext4 in a file."""
    def __init__(self):
        self.file, self.m = where + '/disk', tempfile.mkdtemp(prefix='disk.', dir=where)
        with open(self.file, 'w') as f:
            f.truncate(16 << 30)
        sh('mkfs.ext4', '-q', '-F', '-N', '1000000', '-E', 'lazy_itable_init=1,lazy_journal_init=1', self.file)
        sh('mount', '-o', 'loop', self.file, self.m)

    def close(self):
        sh('umount', self.m)
        os.unlink(self.file)


def mount(source, m, options=(), ready=None, log=os.devnull, program=None):
    """Returns a daemon whose mount is ready. `run` ends it if the benchmark does not."""
    p = Daemon(program or kafkafs, source, m, options, log)
    daemons.append(p)
    p.wait_ready(ready, seconds=3600)
    return p


class Cluster:
    """A mounted kafkafs with n brokers of one log dir each."""
    def __init__(self, brokers, at=None, extra='', options=(), program=None):
        self.options, self.program = options, program
        self.w = tempfile.mkdtemp(prefix='c.', dir=at or where)
        self.m, self.c = self.w + '/mnt', self.w + '/cluster'
        os.makedirs(self.m), os.makedirs(self.c)
        for b in range(1, brokers + 1):
            os.makedirs(f'{self.w}/logs/{b}')
            with open(f'{self.c}/server-{b}.properties', 'w') as f:
                f.write(f'broker.id={b}\nlog.dirs={self.w}/logs/{b}\nlisteners=PLAINTEXT://localhost:0\nauto.leader.rebalance.enable=false\n{extra}')
        self.mount()

    def mount(self):
        self.p = mount(self.c, self.m, self.options, HOSTED_READY, self.w + '/log', self.program)

    def settle(self):
        open(self.m + '/.state/settled').read()

    def port(self, broker):
        with open(f'{self.m}/brokers/ids/{broker}') as f:
            return json.load(f)['port']

    def memory(self):
        return anonymous(self.p.pid)

    def write(self, path, text):
        with open(self.m + path, 'w') as f:
            f.write(text)

    def unmount(self):
        if self.p.unmount():
            sys.exit(f'the daemon ended with {self.p.returncode}')

    def remount(self):
        self.unmount()
        self.mount()

    def close(self):
        self.unmount()
        shutil.rmtree(self.w)


class Floor:
    """Beside the mount that it is compared with: each directory above it costs."""
    def __init__(self, count, mount, cached=3600):
        self.m = mount + '-floor'
        os.mkdir(self.m)
        self.p = subprocess.Popen([floor, self.m, str(count), str(cached)])
        daemons.append(self.p)
        while not os.path.ismount(self.m) and self.p.poll() is None:
            time.sleep(0.01)

    def close(self):
        sh('umount', self.m)
        self.p.wait()
