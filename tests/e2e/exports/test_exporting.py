# SPDX-License-Identifier: Apache-2.0
"""What `vcp receipts export` selects, says and writes, also if its coordinator is old or fails."""

import base64
import contextlib
import csv
import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from exports.folders import (
    WRITES,
    ended,
    export,
    key_of,
    offline,
    pipeline,
    report,
    reused,
    run_set,
    runs_in_a_set,
    single,
    sweep,
    unpack_sample,
    with_files,
)
from exports.forgeries import Forger, hash_of
from harness import modules, tasks
from harness.downloads import response
from harness.expect import invalid, ok
from harness.fakes.relay import Relay
from harness.programs import Daemon, Process
from harness.runs import completed_run
from harness.tools.packages import succeed
from harness.wait import eventually

pytestmark = pytest.mark.usefixtures("real_node")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return tmp_path / "folder"


@pytest.fixture
def relay(server: Daemon) -> Iterator[Relay]:
    with contextlib.closing(Relay(server.port)) as opened:
        yield opened


OTHER_CONTENT = response(
    "200 OK",
    b"other",
    "X-Request-Id: 1",
    "Connection: close",
    "Content-Type: application/octet-stream",
)


def refusal(status: int, error: str) -> bytes:
    body = json.dumps({"status": status, "error": error, "message": error, "detail": error})
    headers = ("X-Request-Id: 1", "Connection: close", "Content-Type: application/problem+json")
    return response(f"{status} Refused", body.encode(), *headers)


def index_of(folder: Path) -> list[dict[str, str]]:
    return list(csv.DictReader((folder / "index.csv").read_text().splitlines()))


def test_it_lists_failures_disclosures_and_the_hash(server: Daemon, folder: Path) -> None:
    secret = single(server, modules.echo(), env={"PASSWORD": "hunter2"}, inputs=[1])
    run = export(
        server, folder, sweep(server)[:-2], secret, secret.upper(), "--key", key_of(server)
    )
    assert run.stdout.decode() == hash_of((folder / "manifest.json").read_bytes()) + "\n"
    for text in ("sweep/2", "failed (out_of_gas)", "'PASSWORD'", "'agent-1'", "exported 3 tasks"):
        assert text in run.stderr.decode()
    assert b"hunter2" not in run.stderr
    assert (folder / "results/sweep/1.stdout").read_text() == "[1]"
    assert len(os.listdir(folder / "content")) == 3  # the module, [0] and [1]
    rows = index_of(folder)
    assert (rows[1]["name"], rows[1]["labels"]) == ("sweep/1", '{"n":"1"}')
    assert b"is not empty" in export(server, folder, secret, code=1).stderr
    report(server.programs, "verify", folder, "--expect", run.stdout.decode().strip())


def test_tags_select_the_tasks_that_have_them_all(server: Daemon, folder: Path) -> None:
    both = single(server, modules.printing("both"), tags={"a": "1", "b": "2"})
    single(server, modules.echo(), tags={"a": "1"})
    assert b"no task is tagged" in export(server, folder, "--tag", "a=2", code=1).stderr
    export(server, folder, "--tag", "a=1", "--tag", "b=2")
    assert os.listdir(folder / "receipts") == [f"{both}.json"]
    assert (folder / f"results/tasks/{both}.stdout").read_text() == "both"


def test_nothing_to_export_is_an_error(server: Daemon, folder: Path, tmp_path: Path) -> None:
    export(server, folder, code=2)
    pending = tasks.park(server.admin)["task_id"]
    assert b"has completed" in export(server, folder, pending, code=1).stderr
    assert b"no task or set" in export(server, folder, "f" + pending[1:], code=1).stderr
    _, other_key = unpack_sample(tmp_path / "sample")
    export(server, folder, single(server, modules.echo()), "--key", other_key, code=1)
    assert not (folder / "manifest.json").exists()


def test_a_retried_row_keeps_its_name_under_a_tag(server: Daemon, folder: Path) -> None:
    set_id = run_set(
        server, "fit", modules.printing("x"), [{"limits": {"gas": 1}}], tags={"q": "1"}
    )
    ok(server.admin.post(f"sets/{set_id}/retry", json={"limits": {"gas": 10**9}}))
    ended(server, set_id)
    assert b"no result: superseded" in export(server, folder, "--tag", "q=1").stderr
    assert (folder / "results/fit/0.stdout").read_text() == "x"


def test_a_set_that_lacks_rows_is_named_under_a_tag(server: Daemon, folder: Path) -> None:
    set_id = ok(server.admin.post("sets", json={"tasks": 5}), 201)["set_id"]
    single(server, modules.writing("a:b"), limits=WRITES, set_id=set_id, tags={"cut": "1"})
    said = export(server, folder, "--tag", "cut=1").stderr
    assert b"1 of its 5 rows" in said and b'"a:b" may be changed by Windows' in said
    assert [row["rows_in_set"] for row in index_of(folder)] == ["5"]


@pytest.mark.parametrize("names", [("Table", "table"), ("aux.txt",), ("end.",), ("fine", "com")])
def test_names_that_will_not_survive_are_warned_of(
    server: Daemon, folder: Path, names: tuple[str, ...]
) -> None:
    said = export(server, folder, single(server, modules.writing(*names), limits=WRITES)).stderr
    assert (f'"{names[-1]}" may be changed'.encode() in said) == ("fine" not in names)


def test_the_readme_lists_the_names_of_tasks_as_text(server: Daemon, folder: Path) -> None:
    task = single(server, modules.echo(), name="<b>align</b>")
    assert b"names of tasks: '<b>align</b>'" in export(server, folder, task).stderr
    assert (folder / "README.md").read_text().endswith(f"\n\n    tasks/{task}  <b>align</b>\n")


def test_the_index_shows_reuse_and_a_name_in_any_script(server: Daemon, folder: Path) -> None:
    set_id, copy = run_set(server, "実験", modules.echo(), [{}]), reused(server)
    export(server, folder, set_id, copy)
    row, task = index_of(folder)
    assert (row["name"], row["set"], row["reused_from"]) == (f"{set_id}/0", "実験", "")
    assert task["reused_from"] == ok(server.admin.get(f"tasks/{copy}"))["reused_from"]


@pytest.mark.parametrize("has_manifest", [False, True])
def test_a_repeated_export_keeps_the_users_files(
    server: Daemon, folder: Path, tmp_path: Path, has_manifest: bool
) -> None:
    export(server, folder, "--tag", "no=such", code=1)
    if has_manifest:
        other, _ = unpack_sample(tmp_path / "other")
        (other / "manifest.json").rename(folder / "export.unfinished")
    (folder / "README.md").write_text("mine")
    assert b"is in the way" in export(server, folder, sweep(server), code=1).stderr
    assert (folder / "README.md").read_text() == "mine"


@pytest.mark.parametrize("unmoved", [[], ["README.md", "index.csv", "ro-crate-metadata.json"]])
def test_an_export_that_was_killed_in_its_last_step_continues(
    server: Daemon, folder: Path, unmoved: list[str]
) -> None:
    set_id = sweep(server)
    export(server, folder, set_id)
    os.renames(folder / "manifest.json", folder / "export.unfinished")
    for name in unmoved:
        os.renames(folder / name, folder / "export.draft" / name)
    export(server, folder, "--tag", "no=such", code=1)
    (folder / "README.md").write_text("mine")
    assert b"README.md is in the way" in export(server, folder, set_id, code=1).stderr
    (folder / "README.md").unlink()
    export(server, folder, set_id)
    assert report(server.programs, "replay", folder)["replayed"] == 2


@pytest.mark.parametrize(
    "name", ["results/notes", "results/split/0/part", "receipts/notes", "README.md"]
)
def test_what_a_user_wrote_after_a_kill_stays(server: Daemon, folder: Path, name: str) -> None:
    last = pipeline(server)
    export(server, folder, last)
    (folder / "manifest.json").rename(folder / "export.unfinished")
    (folder / name).write_text("mine")
    place = folder / name.partition("/")[0]
    assert f"{place} is in the way" in export(server, folder, last, code=1).stderr.decode()
    assert (folder / name).read_text() == "mine"
    place.rename(folder.with_name("moved"))
    export(server, folder, last)
    assert report(server.programs, "verify", folder, "--key", key_of(server))["findings"] == []


def test_git_keeps_the_line_endings(server: Daemon, folder: Path, tmp_path: Path) -> None:
    cited = export(server, folder, sweep(server)).stdout.decode().strip()
    git = ["git", "-C", folder, "-c", "core.autocrlf=true"]
    for words in (["init"], ["add", "."], ["checkout-index", "-a", f"--prefix={tmp_path}/copy/"]):
        succeed(*git, *words)
    found = report(server.programs, "verify", tmp_path / "copy", "--expect", cited)
    assert [each["detail"] for each in found["findings"]] == ["it has no result: failed"]
    _failed_row, note = report(server.programs, "verify", folder, "--expect", cited)["findings"]
    assert note["subject"] == ".git/"


def test_sets_of_one_name_stay_apart(server: Daemon, folder: Path) -> None:
    first, second = sweep(server), sweep(server)
    export(server, folder, first, second)
    assert set(os.listdir(folder / "results")) == {"sweep", second}


def test_a_wide_pipeline_is_followed_to_its_start(server: Daemon, folder: Path) -> None:
    export(server, folder, pipeline(server, width=1001))
    found = report(
        server.programs, "verify", folder, "--key", key_of(server), "--at-least", "rechecked"
    )
    assert (found["logged"], found["matched_inputs"], found["findings"]) == (1003, 2002, [])


@pytest.mark.costly
def test_sources_beyond_a_receipts_list_are_matched(server: Daemon, folder: Path) -> None:
    """A receipt lists 10,000 sources. Here, only the ones after them have written a file."""
    writer = {"module_id": tasks.upload(server.admin, modules.writing("a")), "limits": WRITES}
    rows = run_set(server, "wide", modules.echo(), [{}] * 10_000 + [writer] * 2)
    reader = single(server, modules.reading("in/10001/a"), files=[{"path": "in", "from": rows}])
    export(server, folder, reader)
    assert Forger(folder).receipt(f"tasks/{reader}")["sources_omitted"] == 2
    found = report(server.programs, "replay", folder)
    assert (found["replayed"], found["matched_inputs"], found["authors_inputs"]) == (10_003, 2, [])


@pytest.mark.parametrize("is_row", [False, True])
def test_the_segments_before_a_failure_replay(server: Daemon, folder: Path, is_row: bool) -> None:
    program = modules.counting_in_state(3).replace(modules.write(1, 128, 1), "unreachable")
    members = {"segments": 4, "files": [{"path": "own", "text": "x"}]}
    if is_row:
        members["set_id"] = ok(server.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    first = tasks.submit(server.admin, tasks.upload(server.admin, program), **members)
    ended(server, first["set_id"])
    assert b"no result: failed" in export(server, folder, first["task_id"]).stderr
    assert [file.read_bytes() for file in folder.glob("results/*/*/n")] == [b"\2"]
    assert report(server.programs, "replay", folder)["replayed"] == 2


def test_a_segment_of_a_row_brings_its_run(server: Daemon, tmp_path: Path) -> None:
    export(server, tmp_path / "set", runs_in_a_set(server))
    export(server, tmp_path / "row", Forger(tmp_path / "set").entry("run/0-segment-1")["task_id"])
    assert report(server.programs, "replay", tmp_path / "row")["replayed"] == 3


def test_a_kept_state_is_saved_if_another_task_read_it(server: Daemon, folder: Path) -> None:
    first, last = completed_run(server.admin, 2, keep_state=True)
    reader = single(server, modules.reading("in/n"), files=[{"path": "in", "from": first}])
    export(server, folder, reader, last)
    found = report(server.programs, "replay", folder)
    assert (found["replayed"], found["matched_inputs"], found["findings"]) == (3, 1, [])


def test_the_files_of_a_deleted_source_are_the_authors(server: Daemon, folder: Path) -> None:
    source = single(server, modules.writing("a"), limits=WRITES)
    reader = single(server, modules.reading("in/a"), files=[{"path": "in", "from": source}])
    assert server.admin.delete(f"tasks/{source}").status == 204
    assert source.encode() in export(server, folder, reader).stderr
    found = report(server.programs, "replay", folder, "--key", key_of(server))
    assert (found["weakest_link"], found["authors_inputs"][0]["path"]) == ("unknown", "/in/a")


def test_a_deleted_module_is_a_gap(server: Daemon, folder: Path) -> None:
    task = tasks.completed(server.admin, modules.printing("soon gone"))
    assert server.admin.delete(f"modules/{task['module_id']}").status == 204
    assert b"its module cannot be saved" in export(server, folder, task["task_id"], code=3).stderr
    assert report(server.programs, "replay", folder, code=3)["replayed"] == 0


def test_a_killed_export_continues(server: Daemon, relay: Relay, folder: Path) -> None:
    task = with_files(server)
    relay.answer_some(b"given=true", refusal(503, "unavailable"))
    process = Process(server.programs, "vcp", folder.parent / "process")
    process.launch(
        [
            "--server",
            relay.url,
            "--token-file",
            server.token_file(),
            "receipts",
            "export",
            task,
            sweep(server),
            "-o",
            folder,
        ]
    )
    eventually(lambda: relay.answered, "the last download")
    assert b"another process" in export(server, folder, task, code=1).stderr
    server.programs.end(process)
    run = offline(server.programs, "replay", folder)
    assert run.returncode == 1 and b"unfinished" in run.stderr

    os.truncate(folder / f"content/{hash_of(b'x' * 5000)[7:]}", 100)
    relay.answer_some(b"/modules/", OTHER_CONTENT)  # The folder has the module already.
    assert b"continuing" in export(server, folder, task, url=relay.url).stderr
    found = report(server.programs, "replay", folder)
    assert (found["replayed"], found["findings"]) == (1, [])  # Nothing of the sweep is left.


def test_wrong_content_ends_the_export(server: Daemon, relay: Relay, folder: Path) -> None:
    relay.answer_some(b"/modules/", OTHER_CONTENT)
    run = export(server, folder, with_files(server), url=relay.url, code=1)
    assert b"does not match the receipt" in run.stderr
    assert not (folder / "manifest.json").exists()


def test_an_older_coordinator_is_asked_for_each_receipt(
    server: Daemon, relay: Relay, folder: Path
) -> None:
    relay.answer_some(b"/receipts?", refusal(404, "not_found"))
    export(server, folder, sweep(server), url=relay.url)
    assert relay.answered and report(server.programs, "replay", folder)["replayed"] == 2


def test_an_id_keeps_its_meaning_beside_a_folder(server: Daemon, vcp: Any, tmp_path: Path) -> None:
    task = single(server, modules.echo())
    for name in (task, task[:-2]):
        export(server, tmp_path / name, task)
        run = vcp("receipts", "replay", name, cwd=tmp_path)
        assert run.stdout.startswith(b"the same") and f"./{name}".encode() in run.stderr
        assert offline(server.programs, "replay", f"./{name}", cwd=tmp_path).returncode == 0
    assert vcp("receipts", "replay", task, "--sample", 1).returncode == 2


def test_many_receipts_are_only_those_of_the_owner(server: Daemon, client: Any) -> None:
    foreign = single(server, modules.echo())
    own = [
        tasks.completed(client, modules.echo(), inputs=inputs)["task_id"]
        for inputs in ([1], [1] * 100_000)
    ]
    ok(client.get(f"tasks/{own[-1]}/receipt"))  # This waits for a checkpoint.
    ids = ",".join([foreign, tasks.park(client)["task_id"], *own])
    small, large = ok(client.get(f"receipts?tasks={ids}"))["receipts"]
    assert [each["evidence"]["receipt"]["task_id"] for each in (small, large)] == own
    assert base64.b64decode(small["input"]) == b"[1]" and "input" not in large
    for wrong in ("nothing", ",".join([foreign] * 201)):
        invalid(client.get(f"receipts?tasks={wrong}"), "?tasks")
