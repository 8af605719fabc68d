# SPDX-License-Identifier: Apache-2.0
"""What the operator is told when a node is caught and put on probation."""

from typing import Any

import pytest

from harness import tasks
from harness.events import Stream
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import catch
from harness.wait import eventually

STANDING = ("offences", "probation_left", "caught_at", "share")


@pytest.fixture
def daemon(start_daemon: Any) -> Any:
    return start_daemon()


def warnings_of(daemon: Any) -> list[str]:
    return [line for line in daemon.log().splitlines() if "was caught" in line]


def test_the_log_names_the_node_its_owner_the_task_and_who_shares_the_probation(
    daemon: Any,
) -> None:
    liar = FakeNode(daemon, "liar", daemon.token("join"))
    FakeNode(daemon, "sibling", daemon.token("join"))
    task = catch(liar)
    [line] = eventually(lambda: warnings_of(daemon), "the warning")
    assert "node liar of owner default was caught" in line
    assert task in line
    assert "until 20 of its results have been confirmed" in line
    assert line.endswith("share it: sibling")


@pytest.mark.clock
def test_a_node_that_is_caught_again_within_a_minute_is_logged_once(daemon: Any) -> None:
    liar = FakeNode(daemon, "liar", daemon.token("join"))
    with Stream(daemon.admin, "events?types=probation") as stream:
        catch(liar)
        catch(liar)
        assert [event.data["probation_left"] for event in stream.take(2)] == [20, 40]
    assert len(warnings_of(daemon)) == 1


def test_the_gauge_and_the_statistics_count_the_nodes_on_probation(daemon: Any) -> None:
    liar = FakeNode(daemon, "liar", daemon.token("join"))
    FakeNode(daemon, "sibling", daemon.token("join"))
    assert b"\nvcp_nodes_on_probation 0\n" in daemon.admin.get("/metrics").body
    catch(liar)
    assert b"\nvcp_nodes_on_probation 2\n" in daemon.admin.get("/metrics").body
    assert ok(daemon.admin.get("cluster/stats"))["nodes_on_probation"] == 2
    daemon.restart()  # A dip after a restart would raise the alert again.
    assert b"\nvcp_nodes_on_probation 2\n" in daemon.admin.get("/metrics").body


def test_the_event_is_stored_and_does_not_name_the_task(daemon: Any) -> None:
    catch(FakeNode(daemon, "liar", daemon.token("join")))
    daemon.restart()
    with Stream(daemon.submitter("other"), "events?types=probation", after=0) as stream:
        [event] = stream.take(1)
    assert event.name == "probation"
    assert event.data.pop("at")
    assert event.data == {"node_id": "liar", "offences": 1, "probation_left": 20, "shared_with": 0}


@pytest.mark.parametrize("path", ["events", "events?types=task,node"])
def test_a_stream_that_does_not_ask_for_the_event_does_not_get_it(daemon: Any, path: str) -> None:
    catch(FakeNode(daemon, "liar", daemon.token("join")))
    last = tasks.park(daemon.admin)["task_id"]
    with Stream(daemon.admin, path, after=0) as stream:
        events = stream.until(lambda event: event.data.get("task_id") == last)
    assert {event.name for event in events} == {"task", "node"}


def test_the_operator_sees_the_standing_of_a_node_but_the_node_does_not(daemon: Any) -> None:
    liar = FakeNode(daemon, "liar", daemon.token("join"))
    catch(liar)
    shown = ok(daemon.admin.get("nodes/liar"))
    assert (shown["offences"], shown["probation_left"]) == (1, 20)
    assert shown["caught_at"] >= shown["registered_at"]
    assert shown["share"] < 1
    for told in (ok(liar.register()), FakeNode(daemon, "new-name", daemon.token("join")).info):
        assert [told[name] for name in STANDING] == [0, 0, None, 1]


def test_vcp_lists_the_nodes_on_probation(daemon: Any, programs: Any) -> None:
    def vcp(*arguments: str) -> list[list[str]]:
        login = ("--server", daemon.url, "--token-file", daemon.token_file())
        done = programs.run("vcp", *login, "nodes", *arguments)
        assert done.returncode == 0, done.stderr
        return [line.split() for line in done.stdout.decode().splitlines()]

    liar = FakeNode(daemon, "liar", daemon.token("join"))
    stranger = daemon.role("join", "stranger")
    ok(stranger.post("nodes", json={**liar.body, "node_id": "honest", "labels": {}}), 201)
    catch(liar)
    assert {row[0]: row[-2:] for row in vcp("list")} == {
        "NODE": ["SHARE", "PROBATION"],
        "honest": ["1.0", "0"],
        "liar": ["0.5", "20"],
    }
    titles, row = vcp("list", "--probation")
    assert (titles[-1], row[0], row[-1]) == ("CAUGHT", "liar", "s")
    assert ["probation_left", "20"] in vcp("show", "liar")
