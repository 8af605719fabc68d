# SPDX-License-Identifier: Apache-2.0
"""A private network for daemons that listen on fixed ports or on all addresses."""

import ctypes
import os
import socket
import subprocess

import pytest

from harness.tools.packages import succeed

CLONE_NEWUTS = 0x04000000
CLONE_NEWNET = 0x40000000


def enter_private_network():
    """Moves this thread and its later children, for good, into a network with only loopback."""
    if os.geteuid() != 0:
        pytest.skip("no root")
    if ctypes.CDLL(None).unshare(CLONE_NEWNET | CLONE_NEWUTS) != 0:
        pytest.skip("no namespaces")
    socket.sethostname("localhost")
    succeed("ip", "link", "set", "lo", "up")
    # Without an address besides 127.0.0.1, glibc resolves no names for Slurm.
    succeed("ip", "address", "add", "192.0.2.1/32", "dev", "lo")


class Daemons:
    """Background programs with their logs in one folder. They end with this process."""

    def __init__(self, directory, env=None):
        self.directory = directory
        self.env = env
        self.processes = []

    def start(self, name, *command):
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes.append(subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *map(str, command)], cwd=self.directory,
                env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        return self.processes[-1]

    def end(self):
        for process in reversed(self.processes):
            process.kill()
            process.wait()
