#!/usr/bin/env python3
"""Runs the examples of a page in docs/, in one shell in the current directory, and compares their output with the page.

  tests/lib/manual.py PAGE TEST [OLD=NEW...]

An example is a `console` block that follows the comment <!-- TEST -->. OLD=NEW replaces text in its commands, such as an
address. $KAFKAFS is the program.
"""
import difflib
import re
import shlex
import subprocess
import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / 'docs'
ID = '3fa9c1'  # stands for the random id of any held write
# Its warnings are dropped, because they depend on the machine: a default port may be taken.
PRELUDE = '''
kafkafs() { local warnings; { warnings=$("$KAFKAFS" "$@" 2>&1 >&3 3>&-); } 3>&1 || { printf %s "$warnings"; return 1; }; }
'''


def examples(page, test):
    return ''.join(re.findall(rf'^<!-- {re.escape(test)} -->\n```console\n(.*?)^```$', page.read_text(), re.M | re.S))


def script(shown, replacements):
    lines = [PRELUDE]
    for command, output in re.findall(r'^\$ (.*)\n((?:(?!\$ ).*\n)*)', shown, re.M):
        lines.append(f'echo {shlex.quote("$ " + command)}')
        for old, new in replacements:
            command = command.replace(old, new)
        # a command that shows no output must at least succeed
        lines.append(command if output else f'{{ {command}\n}} || echo "exit status $?"')
    return '\n'.join(lines)


def main(page, test, *replacements):
    shown = examples(DOCS / page, test)
    if not shown:
        sys.exit(f'{page} has no example for {test}')
    seen = subprocess.run(['bash', '-c', script(shown, [pair.split('=', 1) for pair in replacements])], text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    seen = re.sub(r'(?m)^[0-9a-f]{6}(?= \S+: )', ID, re.sub(r'(?m)^bash: line \d+: ', 'bash: ', seen))
    sys.stdout.writelines(difflib.unified_diff(shown.splitlines(True), seen.splitlines(True), page, 'actual'))
    sys.exit(seen != shown)


if __name__ == '__main__':
    main(*sys.argv[1:])
