"""Makes a client's system calls in a process of its own, so that a call that hangs cannot stop the campaign."""
import errno
import json
import os
import select
import subprocess
import sys

from history import HANG, HANG_LIMIT


def read(path):
    fd = os.open(path, os.O_RDONLY)
    try:
        return b''.join(iter(lambda: os.read(fd, 1 << 20), b'')).decode(errors='replace')
    finally:
        os.close(fd)


def append(path, line):
    """Python's file objects would repeat a failed write."""
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    try:
        os.write(fd, f'{line}\n'.encode())
    finally:
        os.close(fd)


VERBS = {'cat': read, 'ls': lambda path: '\n'.join(os.listdir(path)), 'append': append, 'mkdir': os.mkdir, 'rmdir': os.rmdir}


def perform(root, steps):
    """Reading .state/errors would slow a race down, so it follows only a failure, or an empty list of steps."""
    result = {}
    try:
        for verb, path, *arguments in steps:
            result['text'] = VERBS[verb](f'{root}/{path}', *arguments) or ''
    except OSError as error:
        result['errno'] = errno.errorcode[error.errno]
    if steps and 'errno' not in result:
        return result
    try:
        lines = read(f'{root}/.state/errors').splitlines()[-50:]
    except OSError as error:
        lines = [str(error)]
    if 'errno' in result:
        own = [line for line in lines if f' {result["errno"]} ' in line and f'{path}: ' in line]
        result['reason'] = own[-1].split(f'{path}: ', 1)[1] if own else '(no line in .state/errors)'
    return {**result, 'errors': '\n'.join(line[:300] for line in lines[-3:])}


class Caller:
    def __init__(self):
        self.process = subprocess.Popen([sys.executable, '-S', __file__], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self, root, steps, limit=HANG_LIMIT):
        """Returns fields of history.Call. After a hang, the caller can only be closed."""
        print(json.dumps([str(root), steps]), file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], limit)[0]:
            return {'errno': HANG}
        return json.loads(self.process.stdout.readline())

    def close(self):
        """It does not wait, because a process in a FUSE call may end only with the mount."""
        self.process.kill()


if __name__ == '__main__':
    for request in sys.stdin:
        print(json.dumps(perform(*json.loads(request))), flush=True)
