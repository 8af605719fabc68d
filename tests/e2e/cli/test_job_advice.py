# SPDX-License-Identifier: Apache-2.0
"""What vcp says about a whole job in an honest mesh, and the commands that it advises."""

import json
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.fakes.desk import Desk, advised, only_warning
from harness.stretches.program import INTERVAL, LIMITS, program

pytestmark = pytest.mark.usefixtures("real_node")

SHORT_OF_GAS = {"limits": {**LIMITS, "gas": 7 * INTERVAL // 2}, "checkpoint_gas": 2 * INTERVAL}


@pytest.fixture
def desk(server: Any, tmp_path: Path) -> Desk:
    return Desk(server, tmp_path)


def submit(desk: Desk, source: str, **members: Any) -> str:
    admin = desk.daemon.admin
    return str(tasks.submit(admin, tasks.upload(admin, source), **members)["task_id"])


def new_set(desk: Desk, count: int) -> str:
    return str(ok(desk.daemon.admin.post("sets", json={"tasks": count}), 201)["set_id"])


def with_limit(command: list[str]) -> list[str]:
    limit = "1e12" if "--gas" in command else "64"
    return [limit if word == "N" else word for word in command]


def table(text: str) -> dict[str, str]:
    return {name: " ".join(rest) for name, *rest in map(str.split, text.splitlines())}


def test_a_set_shows_its_levels_beside_what_was_requested(desk: Desk) -> None:
    set_id = new_set(desk, 3)
    checked = submit(desk, modules.echo(), set_id=set_id, verification={"mode": "recheck"})
    rarely = {"mode": "recheck", "probability": 1e-9}
    submit(desk, modules.echo(), set_id=set_id, verification=rarely)
    submit(desk, modules.trapping(), set_id=set_id)
    assert advised(desk.run("sets", "wait", set_id, status=1)[1]) == []
    expected = {"completed": "2", "requested.recheck": "2", "levels.rechecked": "1",
                "levels.unchecked": "1", "failures.trap": "1"}
    assert expected.items() <= table(desk.run("sets", "show", set_id)[0]).items()
    plain = json.loads(desk.run("sets", "show", set_id, "--json")[0])
    assert plain == ok(desk.daemon.admin.get(f"sets/{set_id}"))
    whole = json.loads(desk.run("sets", "show", set_id, "--json", "--summary")[0])
    assert whole == {**plain, "summary": ok(desk.daemon.admin.get(f"sets/{set_id}/summary"))}
    task = desk.run("tasks", "show", checked)[0].split("\n\n")[0]
    assert table(task)["verification_level"] == "rechecked"


def test_a_set_says_why_it_waits_and_only_chosen_rows_are_retried(desk: Desk) -> None:
    set_id = desk.sweep(modules.echo(), 'count = 8\nregion = ["nowhere"]')
    assert " waits: " in desk.run("sets", "show", set_id)[1]
    desk.run("sets", "cancel", set_id)
    desk.run("sets", "wait", set_id, status=1)
    assert desk.run("sets", "show", set_id)[0].count("cancelled") == 3
    desk.run("sets", "retry", set_id, "--cause", "tiemout", status=1)
    assert "matches" in only_warning(desk.run("sets", "retry", set_id, "--cause=timeout")[1])
    desk.run("sets", "retry", "--index", "0,3-5", set_id, "--index=7", "--cause", "cancelled")
    pending = desk.daemon.admin.items(f"sets/{set_id}/tasks?status=pending")
    assert [task["set_index"] for task in pending] == [0, 3, 4, 5, 7]


@pytest.mark.parametrize("flags", [
    *(["--index", text] for text in ("", "{}", "1,", "5-3", "1-", "x", "1 2", "0-4294967295")),
    ["--cause", ""], ["--resume", "--suspect"], ["--cause", "trap", "--suspect"],
])
def test_a_bad_choice_is_refused_by_name(desk: Desk, flags: list[str]) -> None:
    assert flags[0] in desk.run("sets", "retry", "0123abcd", *flags, status=2)[1]


def test_repair_needs_a_set_to_wait_for(desk: Desk) -> None:
    file = desk.sweep_file(modules.echo(), "repair = true")
    for command in (["sets", "submit", file, "--no-wait"],
                    ["models", "embed", file, "--repair", "--no-wait"],
                    ["models", "generate", "Why?", "--repair"]):
        assert "--repair" in desk.run(*command, status=2)[1]
    assert desk.run("sets", "submit", file, "--inputs", "7") == ("7\n", "")


def test_the_advice_for_a_task_covers_its_state_its_output_and_its_dependents(
    desk: Desk, node: Any
) -> None:
    gate = node.leased(desk.daemon.admin)  # The first stage must not fail before the second exists.
    first = submit(desk, program(6), after=[gate["task_id"]], **SHORT_OF_GAS)
    second = submit(desk, modules.printing("next"), after=[first])
    ok(node.result(gate))
    desk.run("tasks", "wait", second, status=1)
    partial, retry = advised(desk.run("tasks", "wait", first, status=1)[1])
    assert partial == ["tasks", "output", first, "--partial"]
    desk.run(*partial, "-o", "partial")
    assert (desk.folder / "partial").stat().st_size > 0
    ids, said = desk.run(*with_limit(retry))
    assert "1 task resumes" in said
    assert desk.run("tasks", "wait", ids.split()[1])[0] == "next"


def test_one_row_without_memory_does_not_restart_the_others(desk: Desk) -> None:
    set_id = new_set(desk, 2)
    submit(desk, program(6), set_id=set_id, **SHORT_OF_GAS)
    hungry = "(if (i32.lt_s (memory.grow (i32.const 99)) (i32.const 0)) (then unreachable))"
    submit(desk, program(1, ending=hungry), set_id=set_id, **SHORT_OF_GAS)
    partial, *retries = advised(desk.run("sets", "wait", set_id, status=1)[1])
    desk.run(*partial, "-o", "partial")
    assert len(retries) == 2
    assert "1 task resumes" in "".join(desk.run(*with_limit(each))[1] for each in retries)
    desk.run("sets", "wait", set_id)


def test_a_retry_warns_of_the_states_that_it_passes_over(desk: Desk) -> None:
    first = submit(desk, program(9), **SHORT_OF_GAS)
    desk.run("tasks", "wait", first, status=1)
    second = desk.run("tasks", "retry", first, "--resume", "--gas", 7 * INTERVAL)[0].strip()
    desk.run("tasks", "wait", second, status=1)
    assert second in only_warning(desk.run("tasks", "retry", first, "--resume", "--gas=1e12")[1])
    assert "--resume" in only_warning(desk.run("tasks", "retry", second)[1])


def test_a_failed_row_that_loses_its_earlier_result_is_named(desk: Desk) -> None:
    file = desk.sweep_file(modules.printing("old"), "count = 3")
    desk.run("sets", "submit", file, "--out", "out")
    set_id = new_set(desk, 2)
    for source in (modules.printing("new"), modules.trapping()):
        submit(desk, source, set_id=set_id)
    desk.run("sets", "wait", set_id, status=1)
    said = desk.run("sets", "output", set_id, "-o", "out")[1]
    assert "has lost its earlier result: '1'\n" in said
    assert [path.name for path in (desk.folder / "out").glob("[0-9]")] == ["0"]
    assert "lost" not in desk.run("sets", "output", set_id, "-o", "out")[1]


def test_the_first_segment_of_a_run_can_be_named(desk: Desk) -> None:
    first = desk.submit(modules.counting_in_state(3), "--segments=3", "--keep-state")
    run = json.loads(desk.run("tasks", "wait", first, "--json")[0])["set_id"]
    read = ("submit", desk.write("read.wat", modules.reading("n")), "--file-from")
    output, said = desk.run(*read, f"{first}/n")
    assert output == "\2" and f"{first}@segment" in only_warning(said) and run in said
    assert desk.run(*read, f"{run}/n") == ("\2", "")
    assert desk.run(*read, f"{first}@segment/n") == ("\1", "")
    assert desk.run(*read, f"n={first}@segment/n", "--after", f"{first}@segment") == ("\1", "")
