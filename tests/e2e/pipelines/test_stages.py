# SPDX-License-Identifier: Apache-2.0
"""Multi-stage jobs: tasks that read the files that earlier tasks write."""

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of, problem

KEPT = {"files_bytes": 1 << 20}


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("size", [5, 20_000])
@pytest.mark.parametrize("ended", [True, False])
def test_a_task_reads_a_file_of_an_earlier_one(client, size, ended):
    module = tasks.upload(client, modules.writing("x", "y", size=size))
    first = tasks.submit(client, module, limits=KEPT)["task_id"]
    if ended:
        assert ok(client.get(f"tasks/{first}?wait=30"))["status"] == "completed"
    given = [{"path": "in", "from": first, "from_path": "y"}, {"path": "a", "text": "other"}]
    info = tasks.completed(client, modules.reading("in", "a"), files=given)
    assert output_of(info) == b"b" * size + b"other"


@pytest.mark.usefixtures("real_node")
def test_a_folder_has_all_files_of_a_task(client):
    module = tasks.upload(client, modules.writing("x", "y"))
    first = tasks.submit(client, module, limits=KEPT)["task_id"]
    info = tasks.completed(client, modules.reading("in/y", "in/x"),
                           files=[{"path": "in", "from": first}])
    assert output_of(info) == b"bbbbbaaaaa"


def test_a_file_that_is_not_written_cancels_the_task(client, make_node):
    node = make_node(features=["output_files"])
    module = tasks.upload(client, modules.writing("x"))
    first = node.submit(client, module, limits=KEPT)["task_id"]
    second = tasks.submit(client, module, files=[{"path": "in", "from": first, "from_path": "z"}])
    ok(node.result(node.lease_one(), b"done"))
    info = ok(client.get(f"tasks/{second['task_id']}?wait=10"))
    assert info["status"] == "cancelled" and f'task {first} left no file "z"' in str(info)


def test_a_failure_cancels_those_that_need_its_files(client, make_node):
    node = make_node(features=["output_files"])
    module = tasks.upload(client, modules.writing("x"))
    first = node.submit(client, module, limits=KEPT, max_retries=0)["task_id"]
    second = tasks.submit(client, module, files=[{"path": "in", "from": first}])["task_id"]
    ok(node.result(node.lease_one(), status="trap"))
    assert ok(client.get(f"tasks/{second}?wait=10"))["status"] == "cancelled"


def test_only_files_that_a_task_can_leave_are_taken(client, make_node):
    module = tasks.upload(client, modules.writing("x"))

    def refused(**given):
        body = tasks.body(module, files=[{"path": "in", **given}])
        return [error["pointer"]
                for error in problem(client.post("tasks", json=body), 422)["errors"]]

    assert refused(**{"from": "nothing"}) == ["/files/0/from"]
    plain = tasks.park(client, module)
    assert refused(**{"from": plain["task_id"]}) == ["/files/0/from"]
    assert refused(text="", from_path="x") == ["/files/0/from_path"]
    node = make_node(features=["output_files"])
    node.submit(client, module, limits=KEPT)
    lease = node.lease_one()
    ok(node.result(lease))
    assert refused(**{"from": lease["task_id"], "from_path": "x"}) == ["/files/0/from_path"]


@pytest.mark.usefixtures("real_node")
def test_a_job_of_three_stages_is_submitted_at_once(vcp, wat, tmp_path):
    def submitted(*arguments):
        run = vcp(*arguments, "--no-wait", cwd=tmp_path)
        assert run.returncode == 0, run
        return run.stdout.decode().strip()

    split = submitted("submit", wat(modules.writing("north", "south", "west")), "--out-mb", "1")
    (tmp_path / "fits.toml").write_text(
        f'program = "{wat(modules.reading("part", to="out/model"))}"\nout_mb = 1\n'
        '[parameters]\npart = ["north", "south", "west"]\n')
    fits = submitted("sets", "submit", "fits.toml", "--file-from", f"part={split}/{{part}}")
    compare = wat(modules.reading("models/2/model", "models/1/model", "models/0/model",
                                  to="out/report"))
    run = vcp("submit", compare, "--file-from", f"models={fits}", "--out", tmp_path / "results")
    assert run.returncode == 0, run
    assert (tmp_path / "results" / "report").read_bytes() == b"cccccbbbbbaaaaa"
