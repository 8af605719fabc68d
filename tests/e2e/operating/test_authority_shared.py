# SPDX-License-Identifier: Apache-2.0
"""One certificate authority for several coordinators that share a database."""

import shutil
from collections.abc import Callable, Iterator
from signal import SIGCONT, SIGSTOP

import pytest

from harness.authority import fingerprint_of, refusal_to_start, served_chain, with_auto_tls
from harness.postgresql.meshes import Databases, give_key
from harness.programs import Daemon
from harness.wait import eventually

MakeDaemon = Callable[..., Daemon]


@pytest.fixture(scope="module")
def databases() -> Iterator[Databases]:
    made = Databases()
    yield made
    made.server.end()


@pytest.fixture
def pair(databases: Databases, make_daemon: MakeDaemon) -> tuple[Daemon, Daemon]:
    """A leader whose mesh was moved into the database, and a coordinator that has only log.key."""
    store = ["--store", databases.url(databases.create())]
    leader = with_auto_tls(make_daemon).start()
    leader.terminate()
    moved = leader.programs.run("vcpd", "--data-dir", leader.data_dir, "--move-in", *store)
    assert moved.returncode == 0, moved.stderr
    leader.args += store
    eventually(leader.start().is_ready, "the first coordinator leads")
    other = with_auto_tls(make_daemon, *store)
    give_key(leader.data_dir, other.data_dir)
    return leader, other


def test_a_standby_needs_the_key_and_then_takes_over(pair: tuple[Daemon, Daemon]) -> None:
    leader, standby = pair
    assert "authority.key is missing. Copy authority.key from" in refusal_to_start(standby)
    shutil.copy(leader.data_dir / "authority.key", standby.data_dir)
    standby.ca_file = leader.ca_file  # One certificate fits both.
    standby.host = "localhost"  # vcpd then chooses the port itself, and must keep it as the leader.
    assert standby.start().anonymous.get("/healthz").status == 200
    chains = [served_chain(each) for each in pair]
    leader.terminate()
    eventually(standby.is_ready, "the standby leads")
    variables = {"VCP_SERVER": f"{leader.url},{standby.url}", "VCP_TOKEN": leader.admin_token}
    done = leader.programs.run("vcp", "nodes", env=variables)
    assert done.returncode == 0, done.stderr
    leader.start()
    assert [served_chain(each) for each in pair] == chains, "each keeps its certificate"


def test_a_standby_waits_for_the_new_key_after_a_rotation(pair: tuple[Daemon, Daemon]) -> None:
    leader, standby = pair
    key = leader.data_dir / "authority.key"
    shutil.copy(key, standby.data_dir)
    standby.start()
    old = fingerprint_of(leader)
    done = leader.programs.run("vcpd", "--data-dir", leader.data_dir, "--replace-authority", old)
    new = done.stdout.decode().strip()

    # The standby leads in between, until it is frozen and the first coordinator takes over again.
    leader.terminate()
    eventually(standby.is_ready, "the standby leads")
    leader.start()
    standby.signal(SIGSTOP)
    eventually(leader.is_ready, "the first coordinator leads again", 60)
    standby.signal(SIGCONT)
    eventually(lambda: f"holds the key of {old}" in standby.log(), "the standby complains", 60)

    leader.terminate()
    shutil.copy(key, standby.data_dir / "copied").rename(standby.data_dir / "authority.key")
    eventually(standby.is_ready, "the standby leads with the new key", 60)
    assert fingerprint_of(standby) == new
