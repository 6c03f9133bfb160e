#!/usr/bin/env python3
"""Runs the examples of a page in docs/, in one shell in the current directory, and compares their output with the page.

  tests/lib/manual.py PAGE[#HEADING] TEST [OLD=NEW...]

An example follows the comment <!-- TEST -->. A `console` block shows its output, in which ... stands for any text within a
line. An `sh` block must only succeed. HEADING selects one section; an empty one, the text before the first. OLD=NEW replaces
text in the commands, such as an address. $KAFKAFS is the program. After `kafkafs --run` or `-i` without a command, the commands
up to `exit` run in its shell. If the page shows questions, the shell gets a terminal, at which the page's answers are typed.
"""
import contextlib
import difflib
import os
import pty
import re
import shlex
import subprocess
import sys
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / 'docs'
ID = '3fa9c1'  # stands for the random id of a held write; in a command, for the only one that is held
# Its warnings are dropped, because they depend on the machine: a default port may be taken.
PRELUDE = '''
kafkafs() {
    local warnings
    { warnings=$("$KAFKAFS" "$@" 2>&1 >&3 3>&-); } 3>&1 || { [ -z "$warnings" ] || echo "$warnings"; return 1; }
}
'''
END_OF_SHELL = 'END_OF_SHELL'
QUESTION = r'\[y/N(?:/a)?\] '


def section(address):
    page, selects, heading = address.partition('#')
    text = (DOCS / page).read_text()
    if not selects:
        return text
    first, *others = re.split(r'(?m)^## ', text)
    return ''.join(part for part in others if part.startswith(f'{heading}\n')) if heading else first


def code_of(command, output):
    if re.fullmatch(r'kafkafs (.* )?(--run|-i) \S+\n', command):
        return f'SHELL=bash "$KAFKAFS" {command.removeprefix("kafkafs ").strip()} <<"{END_OF_SHELL}" || echo "exit status $?"'
    if command == 'exit\n':
        return END_OF_SHELL
    # If several writes are held, the id is not one word, and the command fails.
    code = re.sub(rf'{ID}(?=.*?(\S*\.state)/confirm)', r'"$(ls \1/held | paste -sd,)"', command)
    code = re.sub(rf'(\S*\.state/held)/{ID}', r'\1/"$(ls \1)"', code)
    # a command that shows no output must at least succeed
    return code if output else f'{{ {code}}} || echo "exit status $?"'


def steps(text, test):
    """Yields the text of each command on the page, the shell code that runs it, and the output that the page shows."""
    for kind, block in re.findall(rf'^<!-- {re.escape(test)} -->\n```(console|sh)\n(.*?)^```$', text, re.M | re.S):
        if kind == 'sh':
            yield block, f'output=$(exec 2>&1; set -e\n{block}); [ $? = 0 ] || echo "failed: $output"', ''
            continue
        for command, output in re.findall(r'^\$ (.*\n)((?:(?!\$ ).*\n)*)', re.sub(r'(?m)^# .*\n', '', block), re.M):
            yield f'$ {command}', code_of(command, output), output


def run_in_terminal(command, answers):
    """Returns what the terminal shows. A question that the page does not have gets no."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp(command[0], command)
    seen = b''
    with contextlib.suppress(OSError):  # The end of the output is EIO.
        while piece := os.read(terminal, 65536):
            seen += piece
            if re.search(rf'{QUESTION}\Z'.encode(), seen):
                os.write(terminal, f'{answers.pop(0) if answers else "n"}\n'.encode())
    os.waitpid(pid, 0)
    return seen.decode().replace('\r\n', '\n')


def main(address, test, *replacements):
    shown, script = '', [PRELUDE]
    for text, code, output in steps(section(address), test):
        for pair in replacements:
            code = code.replace(*pair.split('=', 1))
        shown += text + output
        script += f'printf %s {shlex.quote(text)}', code
    if not shown:
        sys.exit(f'{address} has no example for {test}')
    command = ['bash', '-c', '\n'.join(script)]
    if answers := re.findall(f'{QUESTION}(.*)', shown):
        seen = run_in_terminal(command, answers)
    else:
        seen = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    seen = re.sub(r'(?m)(?:^|(?<=applied: ))[0-9a-f]{6}(?= \S+: )|(?<=held as )\w+|(?<=apply it: echo )\w+', ID, re.sub(r'(?m)^bash: line \d+: ', 'bash: ', seen))
    if not re.fullmatch('.*'.join(map(re.escape, shown.split('...'))), seen):
        sys.exit(''.join(difflib.unified_diff(shown.splitlines(True), seen.splitlines(True), address, 'actual')))


if __name__ == '__main__':
    main(*sys.argv[1:])
