# SPDX-License-Identifier: Apache-2.0
"""A receiver, and a shared server that may call it."""

import contextlib

import pytest

from harness.fakes.receiver import Receiver
from harness.programs import Daemon


@pytest.fixture(scope="module")
def server(programs, open_receivers, tmp_path_factory):
    """A vcpd that neither times out nor retries during a test, so that calls can be counted."""
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"),
                    args=["--webhook-hosts", "127.0.0.1", "--webhook-retry-ms", 3_600_000,
                          "--webhook-timeout-ms", 600_000, "--webhook-queue", 20])
    yield daemon.start()
    programs.end(daemon)


@pytest.fixture(scope="module")
def open_receivers():
    """Keeps receivers listening while a server may call them, so that nobody else gets a port."""
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def make_receiver(open_receivers):
    return lambda *args, **options: open_receivers.enter_context(Receiver(*args, **options))


@pytest.fixture
def receiver(make_receiver):
    return make_receiver()
