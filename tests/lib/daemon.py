"""Starts kafkafs in the foreground, for all tests and benchmarks that are written in Python."""
import os
import subprocess
import time
from pathlib import Path

HOSTED_READY = '.state/controller/epoch'  # appears when a hosted cluster has started


class NotReady(Exception):
    pass


class Daemon(subprocess.Popen):
    def __init__(self, kafkafs, source, mountpoint, options=(), log=os.devnull, **popen):
        """Does not wait for the mount. The daemon's output is appended to the file `log`."""
        self.mountpoint, self.log = Path(mountpoint), Path(log)
        with self.log.open('a') as output:
            super().__init__([kafkafs, '-f', *options, source, mountpoint], stdin=subprocess.DEVNULL, stdout=output,
                             stderr=output, **popen)

    def wait_ready(self, file=None, seconds=60):
        """Waits for the mount, or for this file in it. Raises NotReady if the daemon ends first or the time is up."""
        deadline = time.monotonic() + seconds
        while not (os.path.exists(self.mountpoint / file) if file else os.path.ismount(self.mountpoint)):
            if self.poll() is not None:
                raise NotReady(f'ended with {self.returncode}: {self.log_tail()}')
            if time.monotonic() > deadline:
                raise NotReady(f'not ready after {seconds} s: {self.log_tail()}')
            time.sleep(0.002)

    def unmount(self, seconds=60):
        """Returns the daemon's exit status."""
        command = ['umount'] if os.geteuid() == 0 else ['fusermount3', '-u']
        subprocess.run([*command, self.mountpoint], check=True)
        return self.wait(seconds)

    def log_tail(self):
        return self.log.read_text(errors='replace')[-400:].strip()
