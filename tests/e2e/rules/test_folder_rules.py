# SPDX-License-Identifier: Apache-2.0
"""Saving a task's files in a folder that is not empty."""

import json
import re
from hashlib import sha256
from pathlib import Path

import pytest
from both_clients import Client, write

from harness import modules

RECORD = ".vcp-results"
Files = dict[str, str]

# an earlier run's results, what the user wrote since, the folder once a task has saved x, a message
FOLDERS = [
    ({"x": "1"}, {}, {"x": "a"}, ""),
    ({}, {"x": "a"}, {"x": "a"}, ""),
    ({"old/y": "1"}, {}, {"x": "a"}, "removed results of an earlier run"),
    ({}, {"notes": "mine"}, {"x": "a", "notes": "mine"}, "also holds files that are not from"),
    ({"y": "1"}, {"y": "mine"}, {"x": "a", "y": "mine"}, "also holds files that are not from"),
    ({"input": "1"}, {}, {"x": "a", "input": "1"}, "also holds files that are not from"),
    ({"x": "1"}, {"x": "mine"}, {"x": "a", "x.kept": "mine"}, "was changed after an earlier run"),
    ({"x": "1"}, {"x": "2", "x.kept": "3"}, {"x": "a", "x.kept": "3", "x.kept-2": "2"}, "x.kept-2"),
    ({}, {"x": "mine"}, {"x": "a"}, "no earlier run"),
    ({"x/y": "1"}, {}, {"x": "a"}, "removed results of an earlier run"),
    ({"x/y": "1"}, {"x/z": "mine"}, {"x": "a", "x.kept/z": "mine"}, "is a folder with other files"),
    ({}, {"x/z": "mine"}, {"x/z": "mine"}, "Is a directory"),
    ({"y": "1"}, {RECORD: "["}, {"x": "a", "y": "1"}, "may stay"),
]


def save(either: Client, name: str = "x") -> Files:
    """Runs a task that writes one file, and that reads out/input if it exists."""
    write({"p.wat": modules.writing(name, size=1)})
    files = {"in": Path("out/input")} if Path("out/input").exists() else {}
    mesh = either.mesh
    either.run(["submit", "p.wat", "--out", "out", *(f"--file=in={it}" for it in files.values())],
               lambda: mesh.save(mesh.run("p.wat", files=files, limits={"files_bytes": 100}), "out",
                                 remove_earlier=True))
    found = (path for path in Path("out").rglob("*") if path.is_file() and path.name != RECORD)
    return {str(path.relative_to("out")): path.read_text() for path in found}


@pytest.mark.parametrize("earlier, own, expected, message", FOLDERS)
def test_folders(either: Client, earlier: Files, own: Files, expected: Files, message: str) -> None:
    lines = (json.dumps({"path": path, "sha256": f"sha256:{sha256(text.encode()).hexdigest()}"})
             for path, text in earlier.items())
    write({**earlier, RECORD: "".join(f"{line}\n" for line in lines), **own}, "out")
    either.check(save(either), expected, message)
    assert either.has_failed == ("x" not in expected)


def test_a_private_file_stays_private(either: Client) -> None:
    write({"out/x": "mine"})
    Path("out/x").chmod(0o600)
    assert save(either) == {"x": "a"} and Path("out/x").stat().st_mode & 0o777 == 0o600


def test_an_empty_folder_gives_way(either: Client) -> None:
    Path("out/x").mkdir(parents=True)
    either.check(save(either), {"x": "a"}, "")


def test_a_changed_result_of_another_process_is_kept(either: Client) -> None:
    save(either, "y")
    save(Client("vcp", either.vcp, either.mesh))
    write({"out/x": "mine"})
    either.check(save(either), {"x": "a", "x.kept": "mine"}, "was changed after an earlier run")


def test_a_program_cannot_write_the_record(either: Client) -> None:
    either.check(save(either, RECORD), {f"{RECORD}.out": "a"}, f"is saved as {RECORD}.out")
    assert json.loads(Path("out", RECORD).read_text())["path"] == f"{RECORD}.out"


@pytest.mark.parametrize("kept, message", [(["x"], "fit was discarded"), ([], "no files were")])
def test_a_result_outside_out_gets_a_warning(either: Client, kept: list[str], message: str) -> None:
    mesh, limits = either.mesh, {"files_bytes": 100, "scratch_bytes": 1 << 20}
    program = modules.writing("../fit", *kept).encode()
    made = mesh.sets.wait(mesh.sets.submit(program, [()], limits=limits).id).id
    [task] = mesh.sets.tasks(made)
    either.run(["sets", "output", made, "--out", "out"], lambda: mesh.save(task, "out"))
    either.check(either.has_failed, False, message)
    assert re.search("keep.files", either.said) and "`vcp exec`" in either.said
    either.run(["sets", "output", made], lambda: mesh.sets.table(made))
    either.check(either.has_failed, False, message if kept else "")


def test_a_task_that_keeps_no_files_says_so(either: Client) -> None:
    answer = either.mesh.run(modules.echo().encode())
    either.run(["tasks", "files", answer.task.id, "-o", "out"],
               lambda: either.mesh.save(answer, "out"))
    assert "no files" in either.said


def test_a_failed_row_that_loses_its_earlier_result_gets_a_warning(either: Client) -> None:
    mesh, program = either.mesh, modules.reading("in", to="out/x").encode()

    def run(*names: str) -> str:
        id = mesh.request("POST", "/sets", json={"tasks": 2}).json()["set_id"]
        for name in names:
            mesh.submit(program, files={name: "1"}, limits={"files_bytes": 100}, set_id=id)
        return mesh.sets.wait(id).id

    assert either.vcp("sets", "output", run("in", "in"), "--out", "out", cwd=".").returncode == 0
    again = run("in", "misnamed")
    either.run(["sets", "output", again, "--out", "out"],
               lambda: mesh.save(*mesh.sets.tasks(again, "completed"), "out", remove_earlier=True))
    assert len(list(Path("out").rglob("x"))) == 1
    assert re.search("los.* earlier result", either.said), either.said
