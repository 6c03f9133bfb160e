"""The one JVM that runs Judge.java for all clusters of a suite."""
import subprocess
import threading
from pathlib import Path

import jvm


class Judge:
    def __init__(self, scratch, version=jvm.KAFKA, **process):
        self.log, self.lock = scratch / 'judge.log', threading.Lock()
        command = jvm.command(str(self.log), str(Path(__file__).with_name('Judge.java')), kafka=version)
        with self.log.open('w') as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0, **process)

    def ask(self, request):
        with self.lock:
            try:
                self.process.stdin.write(f'{request}\n'.encode())
            except BrokenPipeError:
                pass  # reported below, with the cause
            response = self.process.stdout.readline()
        if not response:
            raise RuntimeError(f'the judge ended: {self.log.read_text()[-800:]}')
        return response.decode().strip()

    def close(self):
        self.process.kill()
        self.process.wait()
