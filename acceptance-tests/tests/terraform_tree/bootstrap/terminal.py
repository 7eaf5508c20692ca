"""Runs its arguments on a pseudo-terminal."""

import os
import pty
import sys
import termios
import time


def read(terminal):
    """Holds back the prompt for a token until the echo is off, because it discards earlier input."""
    output = os.read(terminal, 65536)
    if b"Token that can only read" in output.rsplit(b"\n")[-1]:
        deadline = time.monotonic() + 10
        while termios.tcgetattr(terminal)[3] & termios.ECHO and time.monotonic() < deadline:
            time.sleep(0.01)
    return output


sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:], read)))
