# SPDX-License-Identifier: Apache-2.0
"""The coordinator's side of a repair: doubts that follow files, and rows that are replaced."""

import json
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import invalid, ok, output_of, problem
from harness.node import FakeNode
from harness.offences import catch
from harness.wait import eventually

KEPT = {"files_bytes": 1 << 20}
Json = dict[str, Any]


class Job:
    """A mesh with a played node that lies as it is told, and later a sound one."""

    def __init__(self, daemon: Any, start_node: Any) -> None:
        self.daemon, self.start_node = daemon, start_node
        features = ["files", "output_files", "seed", "segments"]
        self.liar = FakeNode(daemon, "liar", features=features)

    @property
    def api(self) -> Any:
        return self.daemon.submitter("ann")

    def sweep(self, count: int, source: str, on_failure: str = "continue", **members: Any) -> str:
        module = tasks.upload(self.api, source)
        body = {"tasks": count, "on_failure": on_failure}
        set_id = ok(self.api.post("sets", json=body), 201)["set_id"]
        for index in range(count):
            tasks.submit(self.api, module, set_id=set_id, set_index=index, **members)
        return str(set_id)

    def answer(self, output: bytes, status: str = "ok", x: bytes = b"", exit_code: int = 0) -> None:
        lease = self.liar.lease_one()
        if not x:
            ok(self.liar.result(lease, output, status))
            return
        files = [{"path": "x", "size": len(x)}]
        report = self.liar.result_body(lease, output, files=files, exit_code=exit_code)
        ok(self.liar.client.send("POST", f"tasks/{lease['task_id']}/result/files",
                                 "application/octet-stream",
                                 json.dumps(report).encode() + b"\n" + x))

    def add_sound_node(self) -> None:
        self.start_node(self.daemon)

    def ended(self, set_id: str) -> Json:
        return dict(ok(self.api.get(f"sets/{set_id}?wait=60", timeout=90)))

    def task(self, task_id: str) -> Json:
        return dict(ok(self.api.get(f"tasks/{task_id}?wait=60", timeout=90)))

    def rows(self, set_id: str) -> list[Json]:
        return list(self.api.items(f"sets/{set_id}/tasks"))

    def outputs(self, set_id: str) -> list[bytes]:
        return [output_of(row) for row in self.rows(set_id)]

    def step(self, path: str, cursor: str = "", **options: Any) -> Json:
        query = f"?cursor={cursor}" if cursor else ""
        return dict(ok(self.api.post(path + query, json={"suspect": True, **options})))

    def repair(self, path: str, cursor: str = "", **options: Any) -> Json:
        def last_response() -> Json | None:
            nonlocal cursor
            response = self.step(path, cursor, **options)
            cursor = response.get("next_cursor", "")
            return None if cursor else response

        return dict(eventually(last_response, "the end of the repair", 120))


def counts(report: Json) -> tuple[int, ...]:
    return tuple(report[name] for name in ("changed", "unchanged", "failed", "left"))


@pytest.fixture
def job(start_daemon: Any, start_node: Any) -> Job:
    return Job(start_daemon(), start_node)


@pytest.fixture
def sweep(job: Job) -> str:
    """Returns a set whose suspect rows are wrong, right, and falsely said to have failed."""
    set_id = job.sweep(3, modules.printing("true"))
    job.answer(b"false")
    job.answer(b"true")
    job.answer(b"", "trap")
    assert "suspect" not in job.ended(set_id)
    catch(job.liar)
    return set_id


def test_rows_are_replaced_in_their_set(job: Job, sweep: str) -> None:
    old = job.rows(sweep)[0]
    receipt = ok(job.api.get(f"tasks/{old['task_id']}/receipt"))["receipt"]
    assert job.ended(sweep)["suspect"] == 3
    job.add_sound_node()
    assert counts(job.repair(f"sets/{sweep}/retry")["repair"]) == (2, 1, 0, 0)
    assert job.outputs(sweep) == [b"true"] * 3
    shown = job.ended(sweep)
    assert (shown["status"], shown["failed"], shown["results_changed"]) == ("completed", 0, 2)
    assert "suspect" not in shown
    summary = ok(job.api.get(f"sets/{sweep}/summary"))
    assert summary["requested"] == [{"mode": "none", "tasks": 3}]
    assert (summary["levels"]["rechecked"], summary["repaired"]) == (3, 3)
    assert job.task(old["task_id"])["repaired_as"] == job.rows(sweep)[0]["task_id"]
    assert ok(job.api.get(f"tasks/{old['task_id']}/receipt"))["receipt"] == receipt
    assert counts(job.repair(f"sets/{sweep}/retry")["repair"]) == (0, 0, 0, 0)
    assert job.api.delete(f"sets/{sweep}").status == 204
    eventually(lambda: not list(job.api.items("tasks")), "the old rows go with their set")


def test_a_repair_outlasts_a_crash_and_is_not_doubled(job: Job, sweep: str) -> None:
    cursor = job.step(f"sets/{sweep}/retry")["next_cursor"]
    job.daemon.crash()
    assert job.step(f"sets/{sweep}/retry")["repairing"] == 3
    # The failed row is being repaired, so a plain retry must leave it alone.
    shown = ok(job.api.post(f"sets/{sweep}/retry"))
    assert (shown["status"], shown["failed"], shown["pending"]) == ("running", 1, 0)
    problem(job.api.delete(f"sets/{sweep}"), 409)
    job.add_sound_node()
    assert counts(job.repair(f"sets/{sweep}/retry", cursor)["repair"]) == (2, 1, 0, 0)


def test_a_cancelled_repair_leaves_the_old_rows(job: Job, sweep: str) -> None:
    before = job.rows(sweep)
    cursor = job.step(f"sets/{sweep}/retry")["next_cursor"]
    ok(job.api.post(f"sets/{sweep}/cancel"))
    assert counts(job.repair(f"sets/{sweep}/retry", cursor)["repair"]) == (0, 0, 3, 3)
    assert job.rows(sweep) == before
    assert (job.ended(sweep)["status"], job.ended(sweep)["suspect"]) == ("failed", 3)
    job.add_sound_node()
    assert counts(job.repair(f"sets/{sweep}/retry", indexes=[0])["repair"]) == (1, 0, 0, 0)
    assert job.ended(sweep)["suspect"] == 2


def test_a_repair_waits_for_room_among_pending_tasks(start_daemon: Any, start_node: Any) -> None:
    job = Job(start_daemon(args=["--max-pending-per-owner", "1"]), start_node)
    set_id = ok(job.api.post("sets", json={"tasks": 3}), 201)["set_id"]
    for _ in range(3):
        tasks.submit(job.api, set_id=set_id)
        job.answer(b"false")
    catch(job.liar)
    first = job.step(f"sets/{set_id}/retry")
    assert first["repairing"] == 1
    job.add_sound_node()
    report = job.repair(f"sets/{set_id}/retry", first["next_cursor"])["repair"]
    assert counts(report) == (3, 0, 0, 0)


def test_a_made_up_success_gives_way_to_the_true_failure(job: Job) -> None:
    set_id = job.sweep(1, modules.trapping())
    job.answer(b"false")
    catch(job.liar)
    job.add_sound_node()
    assert counts(job.repair(f"sets/{set_id}/retry")["repair"]) == (1, 0, 0, 0)
    assert job.ended(set_id)["status"] == "failed"


def test_a_plain_retry_in_a_set_does_not_believe_the_node_again(job: Job, sweep: str) -> None:
    ok(job.api.post(f"sets/{sweep}/retry"))
    job.answer(b"false")
    job.add_sound_node()
    assert job.ended(sweep)["suspect"] == 2
    assert job.outputs(sweep)[2] == b"true"


def test_a_node_on_probation_makes_a_new_set_suspect(job: Job) -> None:
    catch(job.liar)
    set_id = job.sweep(1, modules.printing("true"))
    job.answer(b"false")
    assert job.ended(set_id)["suspect"] == 1


@pytest.mark.parametrize(("body", "pointer"), [
    ({"suspect": True, "resume": True}, "/suspect"),
    ({"suspect": True, "limits": {"memory_mb": 1}}, "/suspect"),
    ({"suspect": True, "causes": ["trap"]}, "/causes"),
    ({"causes": ["out_of_luck"]}, "/causes"),
    ({"indexes": [3]}, "/indexes"),
])
def test_unsuitable_options_are_named(job: Job, sweep: str, body: Json, pointer: str) -> None:
    invalid(job.api.post(f"sets/{sweep}/retry", json=body), pointer)


def test_choosing_no_rows_retries_none(job: Job, sweep: str) -> None:
    assert ok(job.api.post(f"sets/{sweep}/retry", json={"indexes": []}))["retry"]["tasks"] == 0


def three_stages(job: Job, first_file: bytes, catches: bool = True) -> tuple[str, str, str]:
    """Returns two sets and a task. The liar answers the first set, and is caught in the end."""
    first = job.sweep(2, modules.writing("x"), limits=KEPT)
    job.answer(b"done", x=first_file)
    job.answer(b"done", x=b"aaaaa")
    job.add_sound_node()
    second = job.sweep(2, modules.reading("in", to="out/y"), limits=KEPT,
                       files=[{"path": "in", "from": first, "from_path": "{index}/x"}])
    third = tasks.completed(job.api, modules.reading("in/0/y", "in/1/y"),
                            files=[{"path": "in", "from": second}])
    assert "suspect_inputs" not in third
    if catches:
        catch(job.liar)
    return first, second, third["task_id"]


def test_only_readers_of_a_changed_result_run_again(job: Job) -> None:
    first, second, third = three_stages(job, b"false")
    sources = [{"id": first, "is_set": True}]
    assert (job.ended(second)["suspect_inputs"], job.ended(second)["suspect_sources"]) == (
        2, sources)
    assert job.task(third)["suspect_sources"] == sources
    assert "suspect" not in job.task(third)
    untouched = job.rows(second)[1]["task_id"]

    job.repair(f"sets/{first}/retry")
    ok(job.api.post(f"sets/{first}/retry/dependents"))
    job.daemon.restart()
    assert job.ended(second)["suspect_inputs"] == 1
    (refused,) = job.repair(f"sets/{second}/retry")["repair"]["stages"]
    assert "dependents" in refused["refusal"]

    stages = job.repair(f"sets/{first}/retry/dependents")["repair"]["stages"]
    assert [(stage["id"], counts(stage)) for stage in stages] == [
        (first, (0, 0, 0, 0)), (second, (1, 0, 0, 0)), (third, (1, 0, 0, 0))]
    assert job.rows(second)[1]["task_id"] == untouched
    assert "suspect_inputs" not in job.ended(second)
    new = job.task(stages[2]["retry_id"])
    assert (output_of(new), "suspect_inputs" in new) == (b"a" * 10, False)
    assert job.task(third)["repaired_as"] == new["task_id"]


def test_a_repair_displaces_nothing_from_a_full_store(start_daemon: Any, start_node: Any) -> None:
    job = Job(start_daemon(args=["--retain-ended-tasks", "6"]), start_node)
    first, second, third = three_stages(job, b"false")
    stages = job.repair(f"sets/{first}/retry/dependents")["repair"]["stages"]
    assert [(stage["id"], stage["changed"]) for stage in stages] == [
        (first, 1), (second, 1), (third, 1)]
    job.daemon.restart()
    assert output_of(job.task(stages[2]["retry_id"])) == b"a" * 10
    assert [len(job.rows(stage)) for stage in (first, second)] == [2, 2]

    for _ in range(6):
        tasks.completed(job.api, modules.printing("new"))
    eventually(lambda: len(job.api.items("tasks")) <= 6, "newer work displaces the pipeline")


def test_other_work_displaces_no_stage_during_a_repair(start_daemon: Any, start_node: Any) -> None:
    job = Job(start_daemon(args=["--retain-ended-tasks", "8"]), start_node)
    first, second, third = three_stages(job, b"false")
    path = f"sets/{first}/retry/dependents"
    cursor = job.step(path)["next_cursor"]
    job.daemon.restart()
    others = [tasks.completed(job.api, modules.printing("new"))["task_id"] for _ in range(12)]
    eventually(lambda: job.api.get(f"tasks/{others[0]}").status == 404, "retention")
    stages = job.repair(path, cursor)["repair"]["stages"]
    assert [(stage["id"], stage["changed"]) for stage in stages] == [
        (first, 1), (second, 1), (third, 1)]


def test_a_repair_keeps_the_stage_that_a_false_failure_cancelled(
    start_daemon: Any, start_node: Any
) -> None:
    job = Job(start_daemon(args=["--retain-ended-tasks", "6"]), start_node)
    first = job.sweep(1, modules.writing("x"), limits=KEPT)
    second = job.sweep(1, modules.reading("in/0/x"), files=[{"path": "in", "from": first}])
    job.answer(b"", "trap")
    catch(job.liar)
    path = f"sets/{first}/retry/dependents"
    cursor = job.step(path)["next_cursor"]
    job.add_sound_node()
    others = [tasks.completed(job.api, modules.printing("new"))["task_id"] for _ in range(10)]
    eventually(lambda: job.api.get(f"tasks/{others[0]}").status == 404, "retention")
    job.repair(path, cursor)
    assert job.ended(second)["status"] == "completed"


def test_a_repair_that_will_not_fit_warns_first_and_leaves_time_to_collect(
    start_daemon: Any, start_node: Any
) -> None:
    job = Job(start_daemon(args=["--retain-ended-tasks", "6"]), start_node)
    set_id = job.sweep(4, modules.printing("true"), "cancel")
    job.answer(b"", "trap")
    catch(job.liar)
    path = f"sets/{set_id}/retry"
    warned = ok(job.api.post(f"{path}?warn_first=true", json={"suspect": True}))
    assert "7 tasks, but the coordinator keeps only 6" in warned["repair"]["warning"]
    assert not warned.get("repairing")
    job.add_sound_node()
    assert "warning" not in job.repair(path, warned["next_cursor"])["repair"]
    assert job.ended(set_id)["status"] == "completed"
    job.daemon.restart()
    tasks.completed(job.api, modules.printing("new"))
    assert job.outputs(set_id) == [b"true"] * 4


def test_a_reader_that_was_waiting_when_the_repair_began_is_found(job: Job) -> None:
    first = job.sweep(1, modules.writing("x"), limits=KEPT)
    job.answer(b"done", x=b"false")
    catch(job.liar)
    gate = ok(job.api.post("sets", json={"tasks": 1}), 201)["set_id"]
    reader = job.sweep(1, modules.reading("in/0/x"), after=[gate], after_failure="run",
                       files=[{"path": "in", "from": first}])
    ok(job.daemon.admin.post("nodes/liar/drain"))
    job.sweep(1_100, modules.printing("newer"), after=[gate])  # These fill a page of the search.
    path = f"sets/{first}/retry/dependents"
    cursor = job.step(path)["next_cursor"]
    ok(job.api.post(f"sets/{gate}/cancel"))
    job.add_sound_node()
    job.ended(reader)
    stages = job.repair(path, cursor)["repair"]["stages"]
    assert [stage["id"] for stage in stages] == [first, reader]
    assert job.outputs(reader) == [b"aaaaa"]


def test_a_malformed_body_makes_a_plain_retry_with_a_warning(
    job: Job, sweep: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # These requests are meant to differ from the OpenAPI document.
    monkeypatch.setattr(job.api.document, "check_request", lambda *_: None)
    failed = job.rows(sweep)[2]["task_id"]
    for path, status in [(f"tasks/{failed}/retry", 201), (f"sets/{sweep}/retry", 200),
                         (f"sets/{sweep}/retry/dependents", 200)]:
        response = ok(job.api.send("POST", path, "text/plain", b'{"suspect": true'), status)
        assert "not JSON" in response["retry"]["warning"] and "repair" not in response
    blank = job.api.send("POST", f"tasks/{failed}/retry", "text/plain", b"\n")
    assert "retry" not in ok(blank, 201)


def test_a_confirmed_source_clears_its_readers(job: Job) -> None:
    first, _, third = three_stages(job, b"aaaaa")
    assert job.task(third)["suspect_inputs"]
    assert counts(job.repair(f"sets/{first}/retry/dependents")["repair"]) == (0, 2, 0, 0)
    assert "suspect_inputs" not in job.task(third)


def test_a_reader_of_two_sources_waits_for_both(job: Job) -> None:
    module = tasks.upload(job.api, modules.writing("x"))
    sources = [tasks.submit(job.api, module, limits=KEPT)["task_id"] for _ in range(2)]
    for _ in sources:
        job.answer(b"done", x=b"false")
    catch(job.liar)
    job.add_sound_node()
    files = [{"path": path, "from": each} for path, each in zip("ab", sources, strict=True)]
    reader = tasks.completed(job.api, modules.reading("a/x", "b/x"), files=files)
    assert [stage["id"] for stage in reader["suspect_sources"]] == sources
    waiting = job.repair(f"tasks/{sources[0]}/retry/dependents")["stages"][1]
    assert sources[1] in waiting["refusal"]
    repaired = job.repair(f"tasks/{sources[1]}/retry/dependents")["stages"][1]
    assert output_of(job.task(repaired["retry_id"])) == b"a" * 10


@pytest.mark.parametrize("is_late", [False, True])
def test_a_stage_that_a_false_failure_cancelled_is_retried(job: Job, is_late: bool) -> None:
    first = job.sweep(1, modules.writing("x"), limits=KEPT)
    second = job.sweep(1, modules.reading("in/0/x"), files=[{"path": "in", "from": first}])
    job.answer(b"", "trap")
    assert job.ended(second)["status"] == "cancelled"
    catch(job.liar)
    job.add_sound_node()
    assert ok(job.api.get(f"sets/{second}/retry"))["retries"] == []
    if is_late:
        job.repair(f"sets/{first}/retry")
        assert ok(job.api.get(f"sets/{second}/retry"))["retries"][0]["id"] == second
    stages = job.repair(f"sets/{first}/retry/dependents")["stages"]
    assert [stage["id"] for stage in stages] == [first, second]
    assert job.ended(second)["status"] == "completed"
    assert job.outputs(second) == [b"aaaaa"]


def test_the_stages_that_lacked_an_omitted_file_are_retried(job: Job) -> None:
    first = job.sweep(1, modules.writing("y"), limits=KEPT)
    second = job.sweep(1, modules.reading("in", to="out/z"), limits=KEPT,
                       files=[{"path": "in", "from": first, "from_path": "0/y"}])
    third = job.sweep(1, modules.reading("in/0/z"), files=[{"path": "in", "from": second}])
    job.answer(b"done", x=b"another file")
    assert job.ended(third)["status"] == "cancelled"
    catch(job.liar)
    assert job.ended(third)["suspect_sources"] == [{"id": first, "is_set": True}]
    job.add_sound_node()
    stages = job.repair(f"sets/{first}/retry/dependents")["stages"]
    assert [stage["id"] for stage in stages] == [first, second, third]
    assert job.ended(third)["status"] == "completed"
    assert job.outputs(third) == [b"aaaaa"]


@pytest.mark.parametrize("waits_for", ["set", "row", "file"])
@pytest.mark.parametrize("remedy", ["repair", "retry"])
def test_a_cancelled_stage_is_in_doubt_while_its_cause_is(
    job: Job, waits_for: str, remedy: str
) -> None:
    first = job.sweep(1, modules.trapping(), limits=KEPT)
    link = {"set": {"after": [first]}, "row": {"after": [job.rows(first)[0]["task_id"]]},
            "file": {"files": [{"path": "in", "from": first, "from_path": "0/x"}]}}
    second = job.sweep(2, modules.echo(), **link[waits_for])
    third = job.sweep(1, modules.echo(), after=[second])
    job.answer(b"", "stack_overflow")
    assert "suspect_inputs" not in job.ended(third)
    catch(job.liar)
    assert (job.ended(second)["suspect_inputs"], job.ended(third)["suspect_inputs"]) == (2, 1)
    assert job.ended(third)["suspect_sources"] == [{"id": first, "is_set": True}]
    job.add_sound_node()
    if remedy == "repair":
        job.repair(f"sets/{first}/retry")
    else:
        ok(job.api.post(f"sets/{first}/retry"))
    assert job.ended(first)["status"] == "failed"
    assert "suspect_inputs" not in job.ended(second) | job.ended(third)


@pytest.mark.parametrize(("is_repaired", "doubtful"), [(False, 2), (True, 1)])
def test_doubt_outlasts_the_deletion_of_its_source(
    job: Job, is_repaired: bool, doubtful: int
) -> None:
    first, second, third = three_stages(job, b"false")
    if is_repaired:
        job.repair(f"sets/{first}/retry")
    assert job.api.delete(f"sets/{first}").status == 204
    job.daemon.restart()
    assert job.ended(second)["suspect_inputs"] == doubtful
    assert job.task(third)["suspect_sources"] == [{"id": third, "is_set": False}]
    assert "deleted" in job.repair(f"tasks/{third}/retry/dependents")["stages"][0]["refusal"]


@pytest.mark.parametrize("first_file", [b"false", b"aaaaa"])
def test_doubt_passes_through_a_stage_that_was_deleted_earlier(job: Job, first_file: bytes) -> None:
    first, second, third = three_stages(job, first_file, catches=False)
    assert job.api.delete(f"sets/{second}").status == 204
    catch(job.liar)
    assert [stage["id"] for stage in job.task(third)["suspect_sources"]] == [first, third]
    job.repair(f"sets/{first}/retry/dependents")
    assert ("suspect_inputs" in job.task(third)) == (first_file == b"false")


def test_the_rows_that_a_false_failure_cancelled_run_before_their_reader(job: Job) -> None:
    first = job.sweep(2, modules.writing("x"), "cancel", limits=KEPT)
    second = job.sweep(1, modules.reading("in/0/x", "in/1/x"), after_failure="run",
                       files=[{"path": "in", "from": first}])
    job.answer(b"", "trap")
    job.add_sound_node()
    assert job.ended(second)["status"] == "failed"
    catch(job.liar)
    assert counts(job.repair(f"sets/{first}/retry/dependents")["repair"]) == (2, 0, 0, 0)
    assert job.ended(first)["status"] == "completed"
    assert job.outputs(second) == [b"a" * 10]


def test_cancelled_rows_are_not_stranded_by_a_stop_between_their_commits(job: Job) -> None:
    set_id = job.sweep(4, modules.printing("true"), "cancel")
    job.answer(b"", "trap")
    assert job.ended(set_id)["cancelled"] == 3
    catch(job.liar)
    job.daemon.args += ["--max-pending-per-owner", "1"]
    job.daemon.restart()
    job.add_sound_node()
    path = f"sets/{set_id}/retry"
    job.step(path)
    assert job.ended(set_id)["results_changed"] == 1
    assert job.step(path)["cancelled"] > 0
    job.daemon.crash()
    job.repair(path)
    assert job.ended(set_id)["status"] == "completed"
    assert job.outputs(set_id) == [b"true"] * 4


def test_a_row_in_segments_is_repaired_from_its_first_segment(job: Job) -> None:
    set_id = job.sweep(1, modules.counting_in_state(3), segments=9)
    job.answer(b"", x=b"false", exit_code=75)
    job.add_sound_node()
    assert job.ended(set_id)["status"] == "completed"
    catch(job.liar)
    assert job.ended(set_id)["suspect_inputs"] == 1
    assert counts(job.repair(f"sets/{set_id}/retry")["repair"]) == (1, 0, 0, 0)
    (row,) = job.rows(set_id)
    assert (output_of(row), row["segment_index"]) == (b"\3", 2)
    assert [task["retry_id"] for task in job.api.items("tasks?suspect=true")] == [row["task_id"]]
