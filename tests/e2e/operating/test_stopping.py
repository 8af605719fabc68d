# SPDX-License-Identifier: Apache-2.0
"""A coordinator stops or loses the lead in the middle of all kinds of work. With sanitizers, these
tests show that no request or pool job outlives what it uses."""

import signal

import pytest

from harness import modules, tasks
from harness.busy import busy
from harness.fakes.receiver import Hook, Receiver
from harness.postgresql.shared import Database, Pair, stands_by_for
from harness.wait import eventually

OPTIONS = ["--pool-threads", 1, "--io-threads", 2, "--local-slots", 2,
           "--webhook-hosts", "127.0.0.1"]


@pytest.fixture
def receiver():
    with Receiver() as made:
        yield made


@pytest.mark.parametrize("drain_ms", [0, 200, 20_000])
def test_a_busy_coordinator_stops_cleanly_and_starts_again(start_daemon, receiver, drain_ms):
    daemon = start_daemon(args=[*OPTIONS, "--drain-timeout-ms", drain_ms])
    Hook(daemon.admin, receiver)
    with busy(daemon):
        assert daemon.terminate(timeout=120) == 0
    tasks.upload(daemon.start().admin, modules.calculator())


def test_a_busy_leader_that_loses_the_lead_stands_by(programs, receiver, tmp_path):
    database = Database()
    try:
        pair = Pair(programs, tmp_path, database, args=OPTIONS)
        old = pair.leader
        Hook(old.admin, receiver)
        with busy(old):
            old.signal(signal.SIGSTOP)
            pair.taken_over()
            old.signal(signal.SIGCONT)
            eventually(lambda: stands_by_for(old, pair.leader), "the old leader stands by", 120)
        assert old.terminate(timeout=120) == 0
        assert pair.leader.terminate(timeout=120) == 0
    finally:
        database.end()
