#!/usr/bin/env python3
"""Runs the examples of a page in docs/, in one shell in the current directory, and compares their output with the page.

  tests/lib/manual.py PAGE[#HEADING...] TEST [OLD=NEW...]

An example follows the comment <!-- TEST -->. A `console` block shows its output, in which ... stands for any text within a
line. An `sh` block must only succeed. Each HEADING selects a section; an empty one, the text before the first. OLD=NEW replaces
text in the commands, such as an address. $KAFKAFS is the program.

After `kafkafs --run` or `-i` without a command, the commands up to `exit`, or up to the last example, run in its shell. If the
page shows questions, the shell gets a terminal, at which the page's answers are typed.

The comment can have an option. With <!-- TEST, numbers vary -->, each number in the output stands for any number. With
<!-- TEST, answer yes -->, an `sh` block may ask questions that the page does not show. With <!-- TEST, at a terminal -->, the
output goes to a terminal of 80 columns.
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
# The warnings of a mount are dropped, because they depend on the machine: a default port may be taken.
PRELUDE = '''
kafkafs() {
    local warnings
    if [[ " $* " =~ \\ --(save|diff|apply)\\  ]]; then "$KAFKAFS" "$@"; return; fi
    { warnings=$("$KAFKAFS" "$@" 2>&1 >&3 3>&-); } 3>&1 || { [ -z "$warnings" ] || echo "$warnings"; return 1; }
}
'''
END_OF_SHELL = 'END_OF_SHELL'
LAST_LINE = 'The examples end here.\n'
EXAMPLE_NAMES = r'broker:909\d|/var/lib/kafka'  # In the output, each stands for any word.
EXAMPLE_DISK = '500 GB'  # It stands for the size of the disk on which the test runs.
QUESTION = r'\[y/N(?:/a)?\] '


def sections(address):
    page, *headings = address.split('#')
    text = (DOCS / page).read_text()
    if not headings:
        return text
    first, *others = re.split(r'(?m)^## ', text)
    by_heading = {'': first} | {part.partition('\n')[0]: part for part in others}
    return ''.join(by_heading[heading] for heading in headings)


def pattern_of(output, numbers_vary):
    pattern = re.sub(EXAMPLE_NAMES, lambda _: r'\S+', '.*'.join(map(re.escape, output.replace(EXAMPLE_DISK, '...').split('...'))))
    return re.sub(r'\d+', lambda _: r'\d+', pattern) if numbers_vary else pattern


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
    """Yields the text of each command on the page, the shell code that runs it, the output that the page shows, and the option."""
    for option, kind, block in re.findall(rf'^<!-- {re.escape(test)}(?:, (.*?))? -->\n```(console|sh)\n((?s:.*?))^```$', text, re.M):
        if kind == 'sh':
            yield block, f'output=$(exec 2>&1; set -e\n{block}); [ $? = 0 ] || echo "failed: $output"', '', option
            continue
        for command, output in re.findall(r'^\$ (.*\n)((?:(?!\$ ).*\n)*)', re.sub(r'(?m)^\n?# .*\n', '', block), re.M):
            yield f'$ {command}', code_of(command, output), output, option


def run_in_terminal(command, answers):
    """Returns what the terminal shows. A question that the page does not have gets no. An answer can be a function."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp(command[0], command)
    seen = b''
    with contextlib.suppress(OSError):  # The end of the output is EIO.
        while piece := os.read(terminal, 65536):
            seen += piece
            if re.search(rf'{QUESTION}\Z'.encode(), seen):
                answer = answers.pop(0) if answers else 'n'
                os.write(terminal, f'{answer() if callable(answer) else answer}\n'.encode())
    os.waitpid(pid, 0)
    # A line of progress is erased again. A warning in a question can depend on timing, so the page's ... covers it.
    text = re.sub(r'(?:\r\x1b\[Kwaiting for [^\r]*)+\r\x1b\[K', '', seen.decode())
    return text.replace('\r\n', '\n').replace('\nwould warn: ', '; would warn: ')


def main(address, test, *replacements):
    shown, pattern, script, answers, in_shell, at_terminal = '', '', [PRELUDE], [], False, False
    for text, code, output, option in steps(sections(address), test):
        for pair in replacements:
            code = code.replace(*pair.split('=', 1))
        shown += text + output
        pattern += re.escape(text) + pattern_of(output, option == 'numbers vary')
        script += f'printf %s {shlex.quote(text)}', code
        if option == 'at a terminal':
            at_terminal = True
        answers += re.findall(f'{QUESTION}(.*)', output)
        if option == 'answer yes':
            pattern += rf'(?:.*\n.*{QUESTION}y\n)+'
            answers += ['y'] * 100
        if END_OF_SHELL in code:
            in_shell = code != END_OF_SHELL
    if not shown:
        sys.exit(f'{address} has no example for {test}')
    if in_shell:  # The page does not show kafkafs's closing report, but the exit status must be 0.
        script += f'printf %s {shlex.quote(LAST_LINE)}', END_OF_SHELL
        pattern += rf'{re.escape(LAST_LINE)}(?:(?!exit status).*\n)*'
    command = ['bash', '-c', '\n'.join(script)]
    if at_terminal:
        seen = run_in_terminal(['env', 'COLUMNS=80', 'TABSIZE=0', *command], answers)
    elif answers or ' -i ' in shown:
        seen = run_in_terminal(command, answers)
    else:
        seen = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
    seen = re.sub(r'(?m)(?:^|(?<=applied: )|(?<=applied ))[0-9a-f]{6}(?= \S+: )|(?<=held as )\w+|(?<=apply it: echo )\w+', ID, re.sub(r'(?m)^bash: line \d+: ', 'bash: ', seen))
    if at_terminal:  # The pages leave out the greeting. A default port may be taken.
        seen = re.sub(r'kafkafs: .*(?: is writable\. Start with|Address already in use).*\n', '', seen)
    else:  # The shell also shows what the mount notices in the background, such as a broker that is down. That depends on timing.
        seen = re.sub(r'kafkafs: (?:WARN|E(?!PERM)[A-Z]+) /.*\n', '', seen)
    if not re.fullmatch(pattern, seen):
        sys.exit(''.join(difflib.unified_diff(shown.splitlines(True), seen.splitlines(True), address, 'actual')))


if __name__ == '__main__':
    main(*sys.argv[1:])
