# SPDX-License-Identifier: Apache-2.0
"""The seeds that determine a program's random numbers."""

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of, problem

DICE = modules.command(
    "(drop (call $random_get (i32.const 64) (i32.const 8)))" + modules.write(1, 64, 8),
    ["random_get", "fd_write"])


@pytest.fixture
def local(programs, wat, tmp_path):
    """Runs the program locally, and returns its output."""
    def run(*arguments):
        ran = programs.run("vcp", "run", wat(DICE), *arguments,
                           env={"XDG_CACHE_HOME": str(tmp_path / "cache")})
        assert ran.returncode == 0, ran
        return ran.stdout
    return run


@pytest.mark.usefixtures("real_node")
def test_equal_seeds_give_equal_numbers(client, local):
    first = tasks.completed(client, DICE, seed=7)
    again = tasks.completed(client, DICE, seed=7)
    assert first["seed"] == 7
    assert output_of(first) == output_of(again) == local("--seed", "7")
    assert output_of(tasks.completed(client, DICE, seed=8)) != output_of(first)


@pytest.mark.usefixtures("real_node")
def test_without_one_every_task_has_its_own(client):
    first, second = (tasks.completed(client, DICE) for _ in range(2))
    assert output_of(first) != output_of(second) and "seed" not in first


@pytest.mark.usefixtures("real_node")
def test_with_reuse_the_seed_is_0(client, local):
    first = tasks.completed(client, DICE, reuse=True)
    assert output_of(first) == local()
    assert tasks.completed(client, DICE, reuse=True)["reused_from"] == first["task_id"]
    other = tasks.completed(client, DICE, reuse=True, seed=1)
    assert "reused_from" not in other and output_of(other) == local("--seed", "1")


@pytest.mark.usefixtures("real_node")
def test_a_receipt_has_it_and_can_be_replayed(client, vcp):
    info = tasks.completed(client, DICE, seed=2**53 - 1)
    receipt = ok(client.get(f"tasks/{info['task_id']}/receipt"))["receipt"]
    assert (receipt["version"], receipt["seed"]) == (2, 2**53 - 1)
    assert vcp("receipts", "replay", info["task_id"]).returncode == 0


@pytest.mark.usefixtures("real_node")
def test_runs_of_a_set_count_their_seeds(vcp, wat, local, tmp_path):
    (tmp_path / "dice.toml").write_text(f'program = "{wat(DICE)}"\ncount = 3\n')
    run = vcp("sets", "submit", tmp_path / "dice.toml")
    assert run.stdout == b"".join(local("--seed", seed) for seed in "012"), run
    run = vcp("sets", "submit", tmp_path / "dice.toml", "--seed", "5")
    assert run.stdout == b"".join(local("--seed", seed) for seed in "567"), run


def test_nodes_that_do_not_know_of_it_get_no_such_task(client, make_node):
    old, new = make_node(features=["files"]), make_node(features=["seed"])
    module = tasks.upload(client, DICE)
    old.submit(client, module, seed=3)
    assert old.lease() == []
    new.submit(client, module, seed=3)
    assert new.lease_one()["seed"] == 3


@pytest.mark.parametrize("seed", [-1, 2**53, 1.5, "7"])
def test_what_is_no_seed_is_refused(client, seed):
    answer = client.post("tasks", json=tasks.body(tasks.upload(client, DICE), seed=seed))
    assert [error["pointer"] for error in problem(answer, 422)["errors"]] == ["/seed"]
