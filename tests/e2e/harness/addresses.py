# SPDX-License-Identifier: Apache-2.0
"""A pytest plugin for tests that listen on an address which a machine may lack.

If the machine lacks the address in the marker `address`, the test runs in another pytest process,
in a network namespace whose loopback device has it.
"""

import os
import sys
import tempfile

import pytest

from harness.tools.packages import run, succeed

UNSHARE = ["unshare", "--map-root-user", "--net"]
ADD_ADDRESS = 'ip link set lo up && ip address replace "$0" dev lo && exec "$@"'


def pytest_configure(config):
    config.addinivalue_line("markers", "address(ip): listens on this address")


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    marker = pyfuncitem.get_closest_marker("address")
    if marker is None or f" {marker.args[0]}/" in succeed("ip", "-oneline", "address"):
        return None  # pytest calls the test as usual.
    if run(*UNSHARE, "true").returncode != 0:
        pytest.skip("no namespaces")
    config = pyfuncitem.config
    options = ["--bin-dir", os.path.abspath(config.getoption("--bin-dir"))]
    options += ["--tls"] if config.getoption("--tls") else []
    # In the namespace every user is root, and pytest would choose the real root's directory.
    with tempfile.TemporaryDirectory() as directory:
        succeed(*UNSHARE, "sh", "-c", ADD_ADDRESS, marker.args[0], sys.executable, "-B", "-m",
                "pytest", "-q", "--basetemp", directory, pyfuncitem.nodeid, *options,
                cwd=config.rootpath)
    return True
