"""Reads what /proc says about the threads of a process, which can end at any time."""
import contextlib
from pathlib import Path


def thread_files(pid: int, name: str, proc: str = '/proc') -> dict[str, str]:
    """Returns this file of each thread, by thread id. A thread that has ended since the listing is left out."""
    texts = {}
    for task in Path(proc, str(pid), 'task').iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            texts[task.name] = (task / name).read_text()
    if not texts:
        raise FileNotFoundError(f'no thread of process {pid} has the file {name}')
    return texts
