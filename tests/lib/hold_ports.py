#!/usr/bin/env python3
"""hold_ports.py PID PORT...: binds these ports on loopback, and keeps them in the background until process PID ends.

It does not listen, so connections are refused.
"""
import contextlib
import socket
import subprocess
import sys

held = []
for port in sys.argv[2:]:
    held.append(socket.socket())
    with contextlib.suppress(OSError):  # a port that is already taken serves the same purpose
        held[-1].bind(('127.0.0.1', int(port)))
subprocess.Popen(['tail', '-s', '0.1', f'--pid={sys.argv[1]}', '-f', '/dev/null'], pass_fds=[s.fileno() for s in held],
                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
