# SPDX-License-Identifier: Apache-2.0
"""The Python package interprets arguments, files and logs as intended, or warns if it might not."""

import itertools
import json
import os
import re
import shutil
from hashlib import sha256
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp import MeshWarning, TaskFailed, TaskInfo
from ambient_vcp.tasks.files import listed
from ambient_vcp.tasks.logs import LiveLog
from ambient_vcp.tasks.submission import submission
from harness import modules

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

ARGUMENTS = modules.arguments().encode()
ECHO = modules.echo().encode()


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as mesh:
        yield mesh


def argv(answer):
    return answer.task.data["argv"]


# --- Arguments

def test_a_single_value_is_one_argument(mesh):
    args = ["north", "10", b"south", 7, Path("a/b"), ("x", b"y")]
    expected = [["north"], ["10"], ["south"], ["7"], ["a/b"], ["x", "y"]]
    assert [argv(answer) for answer in mesh.map(ARGUMENTS, args)] == expected
    assert [argv(task.result()) for task in mesh.submit_all(ARGUMENTS, args)] == expected
    made = mesh.sets.submit(ARGUMENTS, args)
    assert [task.data["argv"] for task in mesh.sets.tasks(made.id)] == expected


class Table(list):
    columns = ("a", "b")


@pytest.mark.parametrize("given, why", [
    ({"args": "north"}, "args needs an item for each task, but is one str"),
    ({"inputs": "north"}, "inputs needs an item for each task, but is one str"),
    ({"inputs": b"north"}, "is one bytes"),
    ({"args": Table()}, "yields its column names"),
    ({"args": [{"alpha": 1}]}, "not a mapping"),
    ({"args": [b"\xff"]}, "not UTF-8"),
    ({"args": [b"ab"], "function": "add"}, "are numbers"),
    ({"args": [[]], "argv": "abc"}, "argv is a list of arguments"),
    ({"args": [[1]], "argv": ["2"]}, "argv= would replace"),
    ({"args": [[1]], "input": b"shared"}, r"pass inputs=\[...\]"),
    ({"inputs": ["a"], "input_blob": "sha256:0"}, "two were given"),
    ({"args": [[]], "verify": "referee"}, "verify is one of none, quorum, refereed"),
    ({"args": [[]], "verify": "recheck", "verification": {"mode": "none"}}, "either"),
])
def test_what_has_no_plausible_reading_is_refused(mesh, given, why):
    for submit in (mesh.submit_all, mesh.sets.submit):
        with pytest.raises((TypeError, ValueError), match=why):
            submit(ECHO, **given)


@pytest.mark.parametrize("given, tasks, why", [
    ({"args": [[1], [2]], "inputs": ["a"]}, 1, "inputs ends after 1 items, so the rest of args"),
    ({"args": [[1]], "inputs": ["a", "b"]}, 1, "the rest of inputs is not run"),
    ({"args": ([n] for n in range(3)), "inputs": ["a"]}, 1, "the rest of args is not run"),
    ({"args": [[[1, 2]]]}, 1, "a list is passed to the program as one argument"),
    ({"args": [{1, 2}]}, 1, "order is arbitrary"),
    ({"inputs": {"name": "content"}}, 1, "only its keys are used"),
    ({"inputs": [__file__]}, 1, "the input is the text"),
    ({"args": [[]], "input": "abcd"}, 1, "read as base64"),
    ({"args": [[]], "files": {"a": __file__}}, 1, "the file a gets the text"),
    ({"args": [[]], "files": {"path": "a", "text": "b"}}, 1, "put the API's form into a list"),
    ({"args": [[], []], "reuse": True}, 2, "the same random numbers"),
])
def test_a_doubtful_reading_is_kept_with_a_warning(mesh, given, tasks, why):
    with pytest.warns(MeshWarning) as caught:
        assert len(list(mesh.map(ECHO, **given))) == tasks
    assert any(re.search(why, str(warning.message)) for warning in caught)


def test_endless_iterables_and_seeds_get_no_warning(mesh):
    answers = mesh.map(ECHO, itertools.repeat([1]), inputs=["a", "b"], reuse=True, seed=0)
    assert [answer.text for answer in answers] == ["a", "b"]


def test_options_are_translated():
    body = submission("sha256:0", None, [], 1, {"verify": "refereed", "salt": 10**30})
    assert body["verification"] == {"mode": "quorum", "referee": True}
    assert body["salt"] == str(10**30) and "verify" not in body


# --- Input files

@pytest.fixture
def data(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("data").mkdir()
    Path("data/own").write_text("own")
    return Path("data")


def test_linked_folders_and_files_are_sent(mesh, data):
    Path("elsewhere").mkdir()
    Path("elsewhere/far").write_text("far")
    for name, target in {"one": "../elsewhere", "two": "../elsewhere", "file": "own"}.items():
        (data / name).symlink_to(target)
    program = modules.reading("data/one/far", "data/two/far", "data/file").encode()
    assert mesh.run(program, files=["data"]).text == "farfarown"


@pytest.mark.parametrize("target, why", [
    (".", "a link to a folder that contains it"),
    ("..", "a link to a folder that contains it"),
    ("odd", "a broken link"),
    ("nowhere", "a broken link"),
    (None, "neither a file nor a folder"),
])
def test_what_cannot_be_sent_is_named(data, target, why):
    if target is None:
        os.mkfifo(data / "odd")
    else:
        (data / "odd").symlink_to(target)
    with pytest.warns(MeshWarning, match=f"data/odd is not sent: it is {why}"):
        assert [name for name, _ in listed(["data"])] == ["data/own"]


def test_an_empty_folder_is_named(data):
    (data / "own").unlink()
    with pytest.warns(MeshWarning, match="data is not sent: it has no files"):
        assert list(listed(["data"])) == []


def test_one_path_is_not_cut_into_letters(data):
    (data / ".vcp-results").write_text("")
    assert [name for name, _ in listed("./data")] == ["data/own"]


# --- Saving results

def writes(mesh, *names, **options):
    return mesh.run(modules.writing(*names).encode(), limits={"files_bytes": 1000}, **options)


def earlier_run(folder, files):
    """Creates the files that an earlier process would have left."""
    lines = ""
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
        digest = f"sha256:{sha256(text.encode()).hexdigest()}"
        lines += json.dumps({"path": path, "sha256": digest}) + "\n"
    (folder / ".vcp-results").write_text(lines)


def contents(folder):
    files = (path for path in folder.rglob("*") if path.is_file() and path.name != ".vcp-results")
    return {path.relative_to(folder).as_posix(): path.read_text() for path in files}


def test_what_was_saved_is_removed_by_a_later_run(mesh, tmp_path):
    mesh.save(writes(mesh, "a", "b"), tmp_path / "first")
    shutil.copytree(tmp_path / "first", tmp_path / "second")  # unknown to this process
    with pytest.warns(MeshWarning, match="removed results of an earlier run: b"):
        mesh.save(writes(mesh, "a"), tmp_path / "second", remove_earlier=True)
    assert contents(tmp_path / "second") == {"a": "aaaaa"}


def test_results_can_be_collected_in_one_folder(mesh, tmp_path):
    earlier_run(tmp_path / "kept", {"old": "1"})
    with pytest.warns(MeshWarning, match="not from this task: old"):
        mesh.save(writes(mesh, "a"), tmp_path / "kept")
    assert contents(tmp_path / "kept").keys() == {"a", "old"}
    mesh.save(writes(mesh, "a"), tmp_path / "loop")
    with pytest.warns(MeshWarning, match="not from this task: a"):
        mesh.save(writes(mesh, "b"), tmp_path / "loop")
    assert contents(tmp_path / "loop").keys() == {"a", "b"}


def test_nothing_is_written_or_removed_through_a_link(mesh, tmp_path):
    outside, folder = tmp_path / "outside", tmp_path / "results"
    earlier_run(folder, {"linked/a": "mine", "../outside/a": "mine"})
    shutil.rmtree(folder / "linked")
    (folder / "linked").symlink_to(outside)
    for name in ("a", "a.part"):
        (folder / name).symlink_to(outside / "a")
    with pytest.warns(MeshWarning):
        mesh.save(writes(mesh, "a"), folder, remove_earlier=True)
    with pytest.warns(MeshWarning, match="linked is a link, and was renamed to linked.kept"):
        with ambient_vcp.tasks.result_folder.ResultFolder.at(folder).writing("linked/a", "") as out:
            out.write(b"new")
    assert contents(outside) == {"a": "mine"}
    assert [(folder / path).read_text() for path in ("a", "linked/a")] == ["aaaaa", "new"]


# --- Long logs

def failed_with(**result):
    return TaskInfo("1", "failed", (), {"failure": {"detail": "exit code 1"}, "result": result})


def test_a_failure_shows_the_cut_and_the_last_words():
    task = failed_with(log="\u00e9tape 1\u00e9chec\n", log_truncated=True,
                       log_cut={"offset": 8, "omitted_bytes": 70})
    failure = TaskFailed(task)
    assert str(failure).endswith("\u00e9tape 1\n[... 70 bytes omitted ...]\n\u00e9chec")
    with pytest.warns(MeshWarning, match="incomplete"):
        assert task.log == failure.log == "\u00e9tape 1\u00e9chec\n"


def test_the_last_line_of_an_old_nodes_log_is_not_given_as_the_cause():
    failure = TaskFailed(failed_with(log="step 1\nstep 2\n", log_truncated=True))
    assert str(failure).endswith("step 2\n[... the rest of the log is missing ...]")


@pytest.mark.parametrize("event, shown", [
    (("log", {"from": 1, "text": "b", "omitted_bytes": 9}), "\n[... 9 bytes omitted ...]\nb"),
    (("log", {"from": 0, "text": "b"}), "\n[... the log starts again ...]\nb"),
    (("end", {"log_truncated": True}), "\n[... the rest of the log is missing ...]\n"),
    (("end", {}), ""),
])
def test_a_live_log_shows_its_gaps(event, shown):
    log = LiveLog()
    assert log.text_of("log", {"from": 0, "text": "a"}) == "a"
    assert log.text_of(*event) == shown
