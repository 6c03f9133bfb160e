"""The files of the work tree in the current directory: their languages, and which of them a release already had."""
import io
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

BY_SUFFIX = {'.c': 'c', '.h': 'c', '.py': 'python', '.sh': 'shell', '.bash': 'shell', '.bats': 'bats',
             '.java': 'java'}
BY_INTERPRETER = {b'python3': 'python', b'python': 'python', b'sh': 'shell', b'bash': 'shell', b'bats': 'bats'}


@dataclass(frozen=True)
class File:
    path: str
    language: str | None
    new: bool  # the release did not have it under any name
    changed: bool  # no file of the release had this content, apart from the folders in its paths


def git(*args: str, env: dict[str, str] | None = None) -> str:
    return subprocess.run(['git', *args], env=env, check=True, stdout=subprocess.PIPE, text=True).stdout


def has_commit(commit: str) -> bool:
    return subprocess.run(['git', 'cat-file', '-e', f'{commit}^{{commit}}'], stderr=subprocess.DEVNULL).returncode == 0


def language_of(path: Path) -> str | None:
    if path.suffix in BY_SUFFIX:
        return BY_SUFFIX[path.suffix]
    with path.open('rb') as file:
        shebang = re.match(rb'#! *\S*/(?:env +(?:-S +)?)?(\w+)', file.readline(200))
    return BY_INTERPRETER.get(shebang[1]) if shebang else None


def work_tree() -> str:
    """The work tree as a git tree, with untracked files. The user's index stays as it is."""
    with tempfile.TemporaryDirectory() as scratch:
        index = shutil.copy2(git('rev-parse', '--git-path', 'index').strip(), scratch)
        env = {**os.environ, 'GIT_INDEX_FILE': index}
        git('add', '--all', env=env)
        return git('write-tree', env=env).strip()


def blobs(tree: str) -> dict[str, str]:
    """The object id of each regular file, by path."""
    entries = (entry.split('\t', 1) for entry in git('ls-tree', '-rz', tree).split('\0')[:-1])
    return {path: about.split()[2] for about, path in entries if about.startswith('100')}


def contents(ids: list[str]) -> list[bytes]:
    """The content of each object, without the project's folders: moving a header changes no file that names it."""
    stream = io.BytesIO(subprocess.run(['git', 'cat-file', '--batch'], input='\n'.join(ids).encode(), check=True,
                                       stdout=subprocess.PIPE).stdout)
    texts = (stream.read(int(stream.readline().split()[2]) + 1) for _ in ids)
    return [re.sub(rb'\b(controller|fs|tests)/(\w+/)+', b'', text) for text in texts]


def departures(release: str, tree: str) -> Iterator[tuple[str, str | None]]:
    """Each move (from, to) and removal (from, None) since the release, oldest first.

    Commit by commit, because a single diff loses a file that was moved and later rewritten.
    """
    options = ('-z', '--name-status', '--find-renames', '--diff-filter=DR')
    committed = git('log', '--reverse', '--topo-order', '--format=', *options, f'{release}..HEAD')
    fields = iter((committed + git('diff', *options, 'HEAD', tree)).split('\0')[:-1])
    for status in fields:
        yield next(fields), next(fields) if status.startswith('R') else None


def project_files(release: str) -> list[File]:
    tree, released = work_tree(), blobs(release)
    old_paths, old_contents = set(released), set(contents(list(released.values())))
    for source, target in departures(release, tree):
        if source in old_paths:
            old_paths.remove(source)
            if target:
                old_paths.add(target)
    present = blobs(tree)
    return [File(path, language_of(Path(path)), new=path not in old_paths, changed=content not in old_contents)
            for path, content in zip(present, contents(list(present.values())))]
