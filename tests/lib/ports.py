#!/usr/bin/env python3
"""Ports on loopback for servers whose address must be known before they start.

  ports.py reserve PID COUNT    prints ports that no other test gets until process PID ends
  ports.py block PID PORT...    keeps these ports bound until process PID ends; connections are refused

A port from bind(0) would not do: once it is closed, or while its server is down, the kernel can give it to any other
socket. These ports lie below the kernel's ephemeral range, and an abstract Unix socket is the lock on each.
"""
import contextlib
import itertools
import socket
import subprocess
import sys

CANDIDATES = range(20000, 32768)
held = []


def bound(family, kind, address):
    """Without SO_REUSEADDR, so a connection in TIME_WAIT also counts as a use."""
    result = socket.socket(family, kind)
    try:
        result.bind(address)
    except OSError:
        result.close()
        raise
    return result


def take(port):
    try:
        with contextlib.ExitStack() as cleanup:
            lock = cleanup.enter_context(bound(socket.AF_UNIX, socket.SOCK_STREAM, f'\0kafkafs-test-port-{port}'))
            for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                bound(socket.AF_INET, kind, ('', port)).close()
            cleanup.pop_all()
    except OSError:
        return False
    held.append(lock)
    return True


def reserve_ports(count):
    """Unused ports, which no other test gets until this process ends."""
    ports = list(itertools.islice(filter(take, CANDIDATES), count))
    if len(ports) < count:
        raise RuntimeError(f'cannot reserve {count} ports between {CANDIDATES[0]} and {CANDIDATES[-1]}')
    return ports


def hold_until_end_of(pid):
    """Keeps this process's ports after it has ended."""
    subprocess.Popen(['tail', '-s', '0.1', f'--pid={pid}', '-f', '/dev/null'], pass_fds=[s.fileno() for s in held],
                     stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def main(command, pid, *numbers):
    if command == 'reserve':
        print(*reserve_ports(int(numbers[0])))
    else:
        for port in numbers:
            with contextlib.suppress(OSError):  # a port that is already taken serves the same purpose
                held.append(bound(socket.AF_INET, socket.SOCK_STREAM, ('127.0.0.1', int(port))))
    hold_until_end_of(pid)


if __name__ == '__main__':
    if len(sys.argv) < 4 or sys.argv[1] not in ('reserve', 'block'):
        sys.exit(__doc__)
    main(*sys.argv[1:])
