"""A mounted cluster: shell commands go to the mount, and requests go to the judge."""
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
from datetime import datetime, timezone

from daemon import Daemon, NotReady
from names import Activity
from story import PATIENCE, PLAN, equal, eventually, find

SENTINELS = itertools.count(1000000)


class Mounted:
    kind = traits = source = options = None  # set by clusters.py
    ready_file = '.state/source'
    arguments = ()  # more arguments of kafkafs

    def __init__(self, kafkafs, scratch, judge, name=None):
        self.kafkafs, self.judge, self.daemon = kafkafs, judge, None
        self.name = name or self.kind
        self.dir = scratch / self.name
        self.root = self.dir / 'parent/mnt'
        self.root.mkdir(parents=True, exist_ok=True)
        self.env = {**os.environ, 'LC_ALL': 'C', 'W': str(self.dir), 'KAFKAFS': kafkafs}
        self.activity, self.extra_options = Activity(), None

    # ---- the mount ----

    def mount(self, extra=None):
        """Replaces the mount, because a cluster directory can only be mounted once."""
        self.unmount()
        options = f'{self.options},{extra}' if extra else self.options
        log = self.dir / 'kafkafs.log'
        self.activity.watch(log)
        self.extra_options = extra
        self.daemon = Daemon(self.kafkafs, self.source, self.root, ['-o', options, *self.arguments], log)
        try:
            self.daemon.wait_ready(self.ready_file, PATIENCE)
        except NotReady:
            if self.daemon.poll() is not None:
                self.daemon = None
            raise

    def unmount(self):
        daemon, self.daemon = self.daemon, None
        if not daemon:
            return
        daemon.terminate()
        try:
            assert daemon.wait(PATIENCE) == 0, f'kafkafs ended with status {daemon.returncode}'
        finally:
            if daemon.returncode != 0:
                daemon.kill()
                subprocess.run(['fusermount3', '-uzq', self.root])

    def kill(self):
        """kafkafs gets no time to clean up."""
        daemon, self.daemon = self.daemon, None
        daemon.kill()
        daemon.wait()
        subprocess.run(['fusermount3', '-uzq', self.root])

    @contextlib.contextmanager
    def mounted_with(self, option):
        try:
            self.mount(option)
            yield
        finally:
            self.mount()

    @contextlib.contextmanager
    def second_mount(self, name, source, options='ro', *arguments):
        """Another mount, at $W/NAME/parent/mnt."""
        other = Mounted(self.kafkafs, self.dir, self.judge, name)
        other.source, other.options, other.arguments = source, options, arguments
        other.activity = self.activity
        try:
            other.mount()
            yield other
        finally:
            other.unmount()

    def read(self, path):
        return (self.root / path).read_text()

    def exists(self, path):
        return (self.root / path).exists()

    def address(self, broker, listener='PLAINTEXT'):
        return find(rf'\b{listener}://(\S+)', ' '.join(json.loads(self.read(f'brokers/ids/{broker}'))['endpoints']))

    # ---- shell commands, run in the mount's root; $W is a scratch directory ----

    def attempt(self, command, timeout=PATIENCE):
        """The exit status and the output."""
        assert self.daemon, 'the cluster is not mounted'
        shell = subprocess.Popen(['bash', '-euc', command], cwd=self.root, env=self.env, text=True, start_new_session=True,
                                 stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            output = shell.communicate(timeout=timeout)[0]
        except subprocess.TimeoutExpired:
            os.killpg(shell.pid, signal.SIGKILL)
            raise AssertionError(f'`{command}` hangs') from None
        return shell.returncode, output.strip()

    def sh(self, command):
        started = datetime.now(timezone.utc).isoformat(timespec='milliseconds').removesuffix('+00:00')
        status, output = self.attempt(command)
        if status != 0:
            # Each line begins with its time. Unlike logged(), this costs nothing when the command succeeds.
            errors = [line for line in self.read('.state/errors').splitlines() if line >= started]
            raise AssertionError('\n'.join([f'`{command}` failed: {output}', *errors[-10:]]))
        return output

    def settle(self):
        """Returns the zxid, which every change of the tree raises."""
        return subprocess.check_output(['cat', self.root / '.state/settled'], timeout=PATIENCE)

    def logged(self, file, action):
        """The lines that the action adds to a log in .state."""
        before = self.read(f'.state/{file}').splitlines()
        action()
        after = self.read(f'.state/{file}').splitlines()
        # the log drops its oldest lines
        kept = next(n for n in range(len(before), -1, -1) if after[:n] == before[len(before) - n:])
        return '\n'.join(after[kept:])

    def attempt_with_errors(self, command):
        """The exit status, and the lines that were added to .state/errors meanwhile. Timers write there too, so the reason
        of a refusal need not be the last of them."""
        results = []
        errors = self.logged('errors', lambda: results.append(self.attempt(command)))
        status, _ = results[0]
        return status, errors

    def warning(self, command):
        """The command succeeds. Returns what it added to .state/errors."""
        return self.logged('errors', lambda: (self.sh(command), self.settle()))

    def changes_nothing(self, command):
        zxid = self.settle()
        result = self.attempt(command)
        assert self.settle() == zxid, f'`{command}` changed the tree; status and output: {result}'
        return result

    def refused(self, command, errno, reason=''):
        """The command fails and changes nothing. Returns the line of .state/errors that has the errno and the reason."""
        def fails():
            assert self.changes_nothing(command)[0] != 0, f'`{command}` succeeded'
        lines = self.logged('errors', fails)
        match = re.search(rf'\b(?:{errno}) .*?: .*(?:{reason}).*', lines)
        assert match, f'`{command}`: expected {errno} and /{reason}/ in .state/errors, got {lines!r}'
        return match[0]

    # ---- the judge; Judge.java has the requests ----

    def ask(self, request):
        self.activity.requests.add(request)
        return self.judge.ask(f'{self.name} {request}')

    def rows(self, request):
        """The response to a request for rows, as lists of fields."""
        response = self.ask(request)
        assert not response.startswith('error '), f'{request}: {response}'
        return [] if response == 'none' else [row.split(' ') for row in response.split(';')]

    def connect(self, brokers):
        equal(self.ask('connect ' + ','.join(map(self.address, brokers))), 'none')

    def given(self, *requests):
        for request in requests:
            if request.startswith(('create ', 'delete ')):
                self.create_or_delete(request)
            else:
                self.shows(request, 'none')  # repeated if a broker does not know a new topic yet
        self.await_brokers(requests)
        self.settle()

    def await_brokers(self, requests=()):
        """Waits until the mount can read the results of these requests and of all earlier changes. Most sources need no wait."""

    def create_or_delete(self, request):
        """A request can fail although Kafka carries it out. Each repetition then fails too, because the work is done."""
        verb, topic = request.split()[:2]

        def is_done():
            return self.exists(f'brokers/topics/{topic}') == (verb == 'create')
        was_done = is_done()

        def is_accepted():
            response = self.ask(request)
            if response != 'none':
                assert is_done() and not was_done, f'{request}: {response}'
        eventually(is_accepted)

    def shows(self, request, expected, seconds=PATIENCE):
        """Waits for this response. To show that something did not change, call catch_up() first."""
        def check():
            actual = self.ask(request)
            assert expected == (actual.split(':')[0] if actual.startswith('error ') else actual), \
                f'{request}: expected {expected!r}, got {actual!r}'
        eventually(check, seconds)

    def topic(self, name, assignment='1', config=''):
        self.given(f'create {name} {assignment} {config}')
        self.shows(f'replicas {name}', assignment)

    def full_topic(self, name, assignment='1', config='retention.ms=-1'):
        """A topic with 100 messages that are older than the default retention."""
        self.topic(name, assignment, config)
        self.produce(name)

    def catch_up(self):
        """Brokers apply configuration changes in order, so all earlier ones are applied when a sentinel arrives."""
        value = str(next(SENTINELS))
        self.shows(f'set-sentinel {value}', 'none')
        for broker in self.brokers:
            self.shows(f'sentinel {broker}', value)

    def intact(self, topic, config='retention.ms=-1'):
        """A full topic still has these overrides and all its messages."""
        self.catch_up()
        self.shows(f'config topics/{topic}', config)
        self.has_messages(topic, 100)

    def elect_controller(self):
        epoch = int(self.read('controller_epoch'))
        self.sh('rm controller')
        eventually(lambda: equal(int(self.read('controller_epoch')), epoch + 1))

    def run(self, story):
        story.run(self)

    def pending_requests(self):
        """The paths of the plan, which includes queued moves, of an election and of the deletions that are not finished."""
        paths = [f'admin/{name}' for name in os.listdir(self.root / 'admin') if name != 'delete_topics']
        return paths + [f'admin/delete_topics/{name}' for name in os.listdir(self.root / 'admin/delete_topics')]

    def recover(self):
        """Keeps a failed story's moves, or a controller that it jammed, from failing the next story."""
        self.mount()  # This drops the queued moves, which would otherwise start after the cancel.
        if self.brokers and (self.exists(PLAN) or self.ask('moves') != 'none'):
            self.ask('cancel-moves')
            with self.mounted_with('raw'):
                self.sh(f'rm -f {PLAN}')
                self.elect_controller()
