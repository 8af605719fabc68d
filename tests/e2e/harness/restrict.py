# SPDX-License-Identifier: Apache-2.0
"""restrict.py RESTRICTION... -- COMMAND...: runs the command as if on a restricted machine.

A restriction is CALL=ERROR (pidfd_open=ENOSYS), RLIMIT_NAME=NUMBER, or one of the words
ignore-sigchld, block-signals and close-standard.
"""

import ctypes
import errno
import os
import platform
import resource
import signal
import struct
import sys

CALLS = {"pidfd_open": 434, "clone3": 435, "close_range": 436, "openat2": 437} | {
    "x86_64": {"clone": 56, "memfd_create": 319, "mremap": 25, "socketpair": 53},
    "aarch64": {"clone": 220, "memfd_create": 279, "mremap": 216, "socketpair": 199},
}[platform.machine()]
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2


def deny(call: int, error: int) -> None:
    """Installs a seccomp filter that makes one system call fail."""
    rules = [
        (0x20, 0, 0, 0),  # Load the number of the call.
        (0x15, 0, 1, call),  # Compare it.
        (0x06, 0, 0, 0x50000 | error),  # Fail.
        (0x06, 0, 0, 0x7FFF0000),  # Allow.
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    program = struct.pack("HP", len(rules), ctypes.addressof(code))
    prctl = ctypes.CDLL(None, use_errno=True).prctl
    if prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or prctl(
        PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program
    ):
        raise OSError(ctypes.get_errno(), "cannot install a seccomp filter")


def restrict(restriction: str) -> None:
    name, _, value = restriction.partition("=")
    if name in CALLS:
        deny(CALLS[name], getattr(errno, value))
    elif name == "ignore-sigchld":
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    elif name == "block-signals":
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    elif name == "close-standard":
        os.closerange(0, 3)
    else:
        resource.setrlimit(getattr(resource, name), (int(value), int(value)))


if __name__ == "__main__":
    end = sys.argv.index("--")
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)  # Python ignores it.
    for each in sys.argv[1:end]:
        restrict(each)
    os.execv(sys.argv[end + 1], sys.argv[end + 1 :])
