# SPDX-License-Identifier: Apache-2.0
"""Jobs whose coordinator was away, or has gone back to an earlier state."""

import signal
import tarfile
import time
from datetime import datetime

import pytest

from harness.expect import ok, problem
from harness.models import Job, model
from harness.postgresql.shared import Database, Pair

FIRST, UPDATE = model(w=[0.0]), model(w=[1.0])
PRIVACY = {"mechanism": "laplace", "clip": 1, "epsilon": 3}
TIMEOUT = 2


def stand_still(daemon):
    daemon.signal(signal.SIGSTOP)
    time.sleep(TIMEOUT + 0.2)
    daemon.signal(signal.SIGCONT)


def be_killed(daemon):
    daemon.kill()
    time.sleep(TIMEOUT + 0.2)
    daemon.start()


def half_done(daemon, timeout=TIMEOUT):
    """Returns a job whose round would close at its deadline with the one update that it has."""
    job = Job(daemon.admin, FIRST, min_clients=1, target_clients=2, round_timeout_sec=timeout)
    ok(job.update(1, "early", UPDATE), 202)
    return job


def deadline(job):
    return datetime.fromisoformat(job.status()["closes_at"]).timestamp()


@pytest.mark.clock
@pytest.mark.parametrize("outage", [stand_still, be_killed])
def test_an_outage_across_the_deadline_drops_only_a_client_that_is_gone(start_daemon, outage):
    daemon = start_daemon()
    long, deserted, job = half_done(daemon, 600), half_done(daemon), half_done(daemon)
    before = deadline(long)
    outage(daemon)
    ok(job.update(1, "late", UPDATE), 202)
    assert deadline(long) >= before + TIMEOUT
    for each, count in ((job, 2), (deserted, 1)):
        each.reach(2)
        assert each.round(1)["client_count"] == count


@pytest.mark.clock
def test_a_takeover_across_the_deadline_drops_nobody(programs, tmp_path, request):
    database = Database()
    request.addfinalizer(database.end)
    pair = Pair(programs, tmp_path, database)
    for daemon in (pair.leader, pair.other):
        request.addfinalizer(lambda daemon=daemon: programs.end(daemon))
    token, job = pair.admin_token, half_done(pair)
    pair.other.signal(signal.SIGSTOP)
    pair.leader.kill()
    stand_still(pair.other)
    pair.taken_over()
    ok(job.seen_by(pair.client(token)).update(1, "late", UPDATE), 202)


def test_a_private_job_waits_for_its_owner_after_a_restore(start_daemon, programs, tmp_path):
    daemon = start_daemon()
    private, plain = Job(daemon.admin, FIRST, privacy=PRIVACY), Job(daemon.admin, FIRST)
    saved = programs.run("vcp", "--server", daemon.url, "--token-file", daemon.token_file(),
                         "backup", tmp_path / "all.tar")
    assert saved.returncode == 0, saved
    with tarfile.open(tmp_path / "all.tar") as packed:
        packed.extractall(tmp_path / "restored", filter="tar")
    restored = start_daemon(data_dir=tmp_path / "restored")
    assert private.status()["state"] == "running"
    private, plain = private.seen_by(restored.admin), plain.seen_by(restored.admin)

    problem(private.update(1, "a", UPDATE), 409)
    assert "a second time" in private.status()["reason"]
    assert (plain.status()["state"], plain.status()["warnings"]) == ("running", [])
    ok(private.post("resume"))
    restored.crash()
    [warning] = private.train(1, a=UPDATE, b=UPDATE)["warnings"]
    assert "epsilon_spent leaves out" in warning


def test_a_private_job_waits_for_its_owner_after_lost_commits(start_daemon, programs):
    daemon = start_daemon()
    job = Job(daemon.admin, FIRST, privacy=PRIVACY)
    daemon.terminate()
    assert programs.run("vcpd", "--data-dir", daemon.data_dir, "--new-log").returncode == 0
    daemon.start()
    problem(job.update(1, "a", UPDATE), 409)
    assert job.status()["state"] == "paused"
