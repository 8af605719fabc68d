# SPDX-License-Identifier: Apache-2.0
"""A fake coordinator breaks each protocol rule that a vcp-node relies on. The node must stay within
its owner's limits and keep working."""

import pytest

from harness import modules, tasks
from harness.expect import b64, unb64
from harness.fakes.coordinator import FakeCoordinator
from harness.programs import NodeAgent
from harness.wait import eventually

MEMORY_MB = 64


class Agent(NodeAgent):
    """A vcp-node of a fake coordinator. It counts as online after its first request."""

    def online(self):
        return self.running() and bool(self.daemon.asked)


@pytest.fixture(scope="module")
def binary(server):
    """Converts a module of the harness to the binary form that nodes receive."""
    client = server.submitter("binaries")
    return lambda source: client.get(f"modules/{tasks.upload(client, source)}/content").body


@pytest.fixture(scope="module")
def coordinator(tmp_path_factory):
    played = FakeCoordinator(tmp_path_factory.mktemp("coordinator"))
    yield played
    played.stop()


@pytest.fixture(scope="module")
def agent(programs, coordinator, tmp_path_factory):
    started = Agent(programs, tmp_path_factory.mktemp("node"), coordinator, slots=2, threads=2,
                    args=["--memory-mb", MEMORY_MB, "--disk-mb", 16, "--heartbeat-sec", 1])
    started.start()
    yield started
    programs.end(started)


@pytest.fixture
def works(agent, coordinator, binary):
    """Checks after the test that the node can still run a task."""
    yield
    echo = coordinator.lease(coordinator.serve(binary(modules.echo())), input=b64(b"still here"))
    coordinator.give(echo)
    result = coordinator.result()
    assert (result["epoch"], result["status"]) == (echo["epoch"], "ok"), result
    assert unb64(result["output"]) == b"still here"
    assert agent.running()


@pytest.mark.usefixtures("works")
def test_output_is_bounded_by_the_memory_that_the_node_gives(agent, coordinator, binary):
    limits = {"gas": 10**13, "memory_mb": 16, "output_bytes": 2**40}
    coordinator.give(coordinator.lease(coordinator.serve(binary(modules.flooding())),
                                       limits=limits))
    assert coordinator.result()["status"] == "handed_back"
    agent.assert_peak_below(4 * MEMORY_MB)


@pytest.mark.usefixtures("works")
@pytest.mark.parametrize("changes", [
    {"limits": {"gas": 1, "memory_mb": MEMORY_MB + 1, "output_bytes": 1}},
    {"memory_mb": 2**60},
    {"max_execution_time_sec": 2**32 - 1},
    {"proof": {"circuit_id": "sha256:" + "0" * 64, "bind": []}},
], ids=["memory of the program", "memory in all", "time", "a proof without its files"])
def test_a_lease_for_more_than_the_node_gives_is_handed_back(agent, coordinator, binary, changes):
    coordinator.give(coordinator.lease(coordinator.serve(binary(modules.endless())), **changes))
    assert coordinator.result()["status"] == "handed_back"


ESCAPE = "\x1b[2J\nall is well"

# Lease members that no coordinator should send, and the expected status of the result.
STRANGE = {
    "no module": ({"module": b"no module"}, "module_invalid"),
    "a function that is not there": ({"function": "none"}, "module_invalid"),
    "arguments that are no numbers": (
        {"module": modules.binary(), "function": "add", "args": [{}, None]}, "module_invalid"),
    "no gas": ({"limits": {"gas": 0, "memory_mb": 16, "output_bytes": 9}}, "out_of_gas"),
    "no memory": ({"limits": {"gas": 10**9, "memory_mb": 0, "output_bytes": 9}}, "out_of_memory"),
    "no room for the output": (
        {"input": b64(b"x"), "limits": {"gas": 10**9, "memory_mb": 16, "output_bytes": 0}},
        "output_too_large"),
    "no time": ({"module": modules.endless(), "max_execution_time_sec": 0}, "timeout"),
    "names that no environment has": ({"env": {"": "", "A=B": "c", "N\0": "\0"}}, "ok"),
    "a stretch without an interval": ({"stretch": {"until_gas": 1}}, "node_error"),
    "a rank beyond the gang": ({"rank": 7, "size": 2}, "ok"),
    "a path for a task": ({"task_id": "../../nodes?x=#"}, "ok"),
    "an owner who writes to the terminal": ({"owner": ESCAPE, "task_id": ESCAPE}, "ok"),
}


@pytest.mark.usefixtures("works")
@pytest.mark.parametrize("strange", STRANGE)
def test_a_strange_lease_ends_by_itself(agent, coordinator, binary, strange):
    changes, expected = STRANGE[strange]
    changes = dict(changes)
    module = changes.pop("module", modules.echo())
    content = module if isinstance(module, bytes) else binary(module)
    lease = coordinator.lease(coordinator.serve(content), **changes)
    coordinator.give(lease)
    result = coordinator.result()
    assert (result["epoch"], result["status"]) == (lease["epoch"], expected), result
    assert "\x1b" not in agent.log()


@pytest.mark.usefixtures("works")
def test_one_lease_given_twice_is_run_once(agent, coordinator, binary):
    lease = coordinator.lease(coordinator.serve(binary(modules.echo())))
    coordinator.give(lease, lease)
    assert coordinator.result()["status"] == "ok"


@pytest.mark.usefixtures("works")
@pytest.mark.parametrize("answer", [(500, {}), (404, {"detail": "no"}), (200, b"<html>")], ids=str)
def test_a_result_is_kept_until_it_is_answered(agent, coordinator, binary, answer):
    coordinator.answers["result"] = answer
    lease = coordinator.lease(coordinator.serve(binary(modules.echo())), input=b64(b"kept"))
    coordinator.give(lease)
    before = coordinator.beats
    eventually(lambda: coordinator.beats > before + 1, "heartbeats")
    del coordinator.answers["result"]
    assert unb64(coordinator.result()["output"]) == b"kept"


@pytest.mark.usefixtures("works")
def test_leases_that_were_never_given_can_be_taken_back(agent, coordinator):
    unknown = [{"task_id": "x", "epoch": epoch} for epoch in range(10**6, 10**6 + 10_000)]
    coordinator.asked.clear()
    coordinator.answers["heartbeat"] = (200, {"cancelled": unknown})
    eventually(lambda: any(path.endswith("heartbeat") for path in coordinator.asked), "one")
    del coordinator.answers["heartbeat"]


@pytest.mark.parametrize("answer", [
    (201, {}), (201, {"node_id": "n"}), (201, b"<html>"), (500, {}), (404, {"detail": "no"}),
], ids=str)
def test_a_registration_is_asked_for_until_it_makes_sense(programs, tmp_path, answer):
    # Use a separate coordinator: the last poll of a stopped node would take another node's lease.
    coordinator = FakeCoordinator(tmp_path)
    coordinator.answers["nodes"] = answer
    fresh = Agent(programs, tmp_path, coordinator, node_id="fresh")
    fresh.start()
    eventually(lambda: coordinator.asked.count("/api/v1/nodes") > 1, "another try")
    del coordinator.answers["nodes"]
    eventually(lambda: "/api/v1/nodes/fresh/heartbeat" in coordinator.asked, "a heartbeat")
    programs.end(fresh)
    coordinator.stop()


@pytest.mark.usefixtures("works")
def test_more_leases_than_slots_are_handed_back(agent, coordinator, binary):
    module = coordinator.serve(binary(modules.echo()))
    coordinator.give(*(coordinator.lease(module) for _ in range(10)))
    statuses = [coordinator.result()["status"] for _ in range(10)]
    assert sorted(statuses) == ["handed_back"] * 8 + ["ok"] * 2


@pytest.mark.usefixtures("works")
def test_content_without_end_does_not_fill_the_disk(agent, coordinator):
    content_id = "sha256:" + "1" * 64
    coordinator.contents[content_id] = lambda: bytes(2**20)
    coordinator.give(coordinator.lease(content_id))
    assert coordinator.result()["status"] == "handed_back"
    kept = sum(path.stat().st_size for path in agent.data_dir.rglob("*") if path.is_file())
    assert kept < 16 * 2**20


@pytest.mark.usefixtures("works")
def test_content_with_another_hash_is_not_run(agent, coordinator, binary):
    content_id = "sha256:" + "2" * 64
    coordinator.contents[content_id] = binary(modules.echo())
    coordinator.give(coordinator.lease(content_id))
    assert coordinator.result()["status"] == "node_error"


@pytest.mark.usefixtures("works")
@pytest.mark.parametrize("route", ["leases", "heartbeat"])
@pytest.mark.parametrize("answer", [
    (200, b"{"), (200, b""), (200, []), (200, {"leases": [{}], "cancelled": [1]}), (500, b"\xff"),
], ids=str)
def test_answers_that_make_no_sense_are_passed_over(agent, coordinator, route, answer):
    before = coordinator.beats
    coordinator.answers[route] = answer
    if route == "leases":
        eventually(lambda: coordinator.beats > before, "a heartbeat")
    del coordinator.answers[route]
