# SPDX-License-Identifier: Apache-2.0
"""Receipts of rounds: what they hold, who sees what, a client's checks, and `vcp fl audit`."""

import json
from dataclasses import replace

import pytest

from ambient_vcp.errors import ReceiptError
from ambient_vcp.receipts.checks.basics import canonical, digest
from ambient_vcp.receipts.checks.rounds import RoundChecker, SentUpdate
from harness.expect import invalid, ok, problem
from harness.models import Job, job_body, model
from harness.tlog.receipt_log import checked_log

SITES = {"north": 3, "south": 1, "west": 7}
PRIVACY = {"mechanism": "gaussian", "clip": 1, "noise_multiplier": 2, "delta": 1e-5}


def weights(value):
    return model(**{"w": [value, 1 / (1 + value)], "bn.running_var": [1 + value]})


def trained(client, **terms):
    """Returns a job whose three sites have completed two rounds."""
    job = Job(client, weights(0), rounds=2, min_clients=3, **terms)
    for number in (1, 2):
        for site, samples in SITES.items():
            ok(job.update(number, site, weights(number * samples), samples), 202)
        job.reach(number + 1)
    return job


def evidence(job, number, query=""):
    return ok(job.client.get(f"{job.path}/rounds/{number}/receipt{query}"))


def test_each_round_is_in_the_log_and_names_the_one_before(server, client):
    job = trained(client)
    first, second = (evidence(job, number) for number in (1, 2))
    entries = [f"sha256:{entry.hex()}" for entry in checked_log(server)]
    assert second["receipt"]["previous"] == entries[first["leaf_index"]]
    assert job.status()["receipt_id"] == entries[second["leaf_index"]]
    assert job.status()["receipt_id"] == digest(canonical(second["receipt"]))
    assert first["receipt"]["before"] == {"model": digest(weights(0))}
    assert second["receipt"]["after"] == {"model": digest(job.get().body)}
    problem(client.get(f"{job.path}/rounds/3/receipt"), 409)


def test_a_private_round_states_the_privacy_spent_and_names_nobody(client):
    job = trained(client, privacy=PRIVACY)
    shown = evidence(job, 2)["receipt"]
    assert json.loads(shown["privacy"])["epsilon_spent"] == job.status()["epsilon_spent"]
    assert not any(site in json.dumps(shown) for site in SITES)


def test_a_client_gets_only_its_own_salt_and_no_kept_update(server, client):
    job = trained(client, keep_updates=True)
    north, south = (job.as_client(server, site) for site in ("north", "south"))
    salts = {evidence(site, number)["update_salt"] for site in (north, south) for number in (1, 2)}
    assert len(salts) == 4
    reader = server.role("reader", job.info["owner"])
    for path in ("receipt?client_id=south", "opening", f"files/{digest(weights(1))}"):
        for caller in (north.client, reader):
            problem(caller.get(f"{job.path}/rounds/1/{path}"), 403)
    problem(client.get(f"{job.path}/rounds/1/files/{digest(weights(2))}"), 404)


@pytest.fixture(scope="module")
def north(server):
    return trained(server.admin).as_client(server, "north")


SENT = SentUpdate("north", 1, digest(weights(0)), digest(weights(3)), 3)


def follow(job, sent=SENT, second_model=None, change=lambda _: None):
    def fetch(number):
        found = evidence(job, number)
        change(found["receipt"])
        return found

    checker = RoundChecker(job.info, fetch)
    checker.received(1, sent.model)
    checker.sent(sent)
    checker.received(2, second_model or digest(job.get(2).body))
    checker.closed(2)
    return checker


def test_a_client_finds_its_update_and_ends_with_the_newest_receipt(north):
    assert follow(north).receipt_id == north.status()["receipt_id"]


@pytest.mark.parametrize(("lie", "complaint"), [
    ({"sent": replace(SENT, file=digest(b"other"))}, "accepted, but not counted"),
    ({"sent": replace(SENT, samples=30)}, "accepted, but not counted"),
    ({"sent": replace(SENT, model=digest(b"other"))}, "started from another model"),
    ({"second_model": digest(b"other")}, "not the one in the log"),
    ({"change": lambda receipt: receipt.pop("previous", None)}, "does not name the one before"),
    ({"change": lambda receipt: receipt.update(rule='{"strategy":{}}')}, "the job's rule"),
    ({"change": lambda receipt: receipt.update(round=2)}, "different job or round"),
])
def test_a_client_notices_a_lie(north, lie, complaint):
    with pytest.raises(ReceiptError, match=complaint):
        follow(north, **lie)


def test_a_client_notices_a_job_that_goes_back(north):
    with pytest.raises(ReceiptError, match="went back"):
        follow(north).received(1, SENT.model)


@pytest.mark.parametrize("terms", [
    {}, {"strategy": {"name": "fedadam"}}, {"strategy": {"name": "median"}},
    {"strategy": {"name": "fedavgm", "beta": 0.1}, "tensors": {"frozen": ["w"]}},
], ids=str)
def test_an_audit_recomputes_every_round(client, vcp, terms):
    job = trained(client, keep_updates=True, **terms)
    done = vcp("fl", "audit", job.id)
    assert done.returncode == 0, done
    assert done.stdout.count(b"3 updates, in the log, recomputed to the bit") == 2
    assert job.status()["receipt_id"] in done.stdout.decode()


def test_a_stale_update_is_audited_and_found_by_its_client(client, vcp):
    job = Job(client, weights(0), keep_updates=True, min_clients=1,
              strategy={"name": "fedbuff", "buffer_size": 1})
    checker = RoundChecker(job.info, lambda n: evidence(job, n, "?client_id=north"))
    checker.received(1, SENT.model)
    for number, site in enumerate(("south", "north", "west"), 1):
        ok(job.update(1, site, weights(SITES[site]), SITES[site]), 202)
        job.reach(number + 1)
    checker.sent(SENT)
    checker.received(2, digest(job.get(2).body))
    checker.closed(3)
    assert vcp("fl", "audit", job.id).stdout.count(b"recomputed to the bit") == 3


@pytest.mark.parametrize(("terms", "reason"), [({}, b"without keep_updates"),
                                               ({"privacy": PRIVACY}, b"must stay secret")])
def test_an_audit_that_cannot_recompute_fails_and_says_why(client, vcp, terms, reason):
    job = trained(client, **terms)
    refused = vcp("fl", "audit", job.id)
    assert refused.returncode == 1 and reason in refused.stderr, refused
    done = vcp("fl", "audit", job.id, "--receipts-only")
    assert done.returncode == 0 and done.stdout.count(b"not recomputed") == 2, done


def test_an_audit_compares_a_local_model(client, vcp, tmp_path):
    job = trained(client, keep_updates=True)
    (tmp_path / "mine").write_bytes(job.get().body)
    assert vcp("fl", "audit", job.id, "--round", 2, "--model", tmp_path / "mine").returncode == 0
    other = vcp("fl", "audit", job.id, "--round", 1, "--model", tmp_path / "mine")
    assert other.returncode == 1 and b"is not the model that round 1 produced" in other.stderr


def test_updates_without_their_noise_are_never_kept(client):
    body = job_body(privacy=PRIVACY, keep_updates=True)
    invalid(client.post("fl/jobs", json=body), "/keep_updates")


def test_kept_updates_survive_a_crash_and_go_with_the_job(start_daemon, programs, server):
    daemon = start_daemon()
    job = trained(daemon.admin, keep_updates=True, strategy={"name": "fedadam"})
    daemon.crash()
    audit = ["--server", daemon.url, "--token-file", daemon.token_file(), "fl", "audit", job.id]
    assert programs.run("vcp", *audit).returncode == 0
    other_key = server.anonymous.get("/log/key").body.decode().strip()
    assert programs.run("vcp", *audit, "--key", other_key).returncode == 1
    assert daemon.admin.delete(job.path).status == 204
    daemon.crash()
    assert sum(item["stored_bytes"] for item in daemon.admin.items("usage")) == 0
