# SPDX-License-Identifier: Apache-2.0
"""`vcp receipts verify` and `replay` on a kept folder of format 1: intact, damaged and forged."""

import os
from pathlib import Path

import pytest

from exports.folders import offline, report, unpack_sample
from exports.forgeries import FORGERIES, LITTER, Forger, hash_of, mark_in_doubt, other_output
from harness import modules
from harness.programs import Programs

CITED = "sha256:37d0958e7be42f0f12baa0201c9387d661ddb580b026e307209093930f28fcc3"
TASKS = 10


@pytest.fixture
def key(tmp_path: Path) -> str:
    return unpack_sample(tmp_path)[1]


@pytest.fixture
def folder(tmp_path: Path, key: str) -> Path:
    return tmp_path / "folder"


def said(programs: Programs, code: int, *arguments: object) -> str:
    run = offline(programs, *arguments)
    text = str((run.stdout + run.stderr).decode())
    assert run.returncode == code, text
    return text


def test_a_zipped_folder_of_format_1_replays(programs: Programs, folder: Path, key: str) -> None:
    text = said(programs, 0, "replay", folder, "--key", key, "--expect", CITED)
    for line in (
        f"folder: {CITED}, as expected",
        "logged under your key: 10 of 10 tasks",
        "replayed with an equal result: 10 of 10 tasks",
        "it has no result: failed",
        "inputs: 4 matched to their sources, 3 from the author",
        f"{hash_of(b'mine')} /own",
        "the author's word: that no task was left out",
    ):
        assert line in text
    assert "rules differ" not in text


@pytest.mark.parametrize("verb", ["verify", "replay"])
def test_an_archive_must_be_unpacked(programs: Programs, tmp_path: Path, verb: str) -> None:
    archive = tmp_path / "download"
    archive.write_bytes(Path(__file__).with_name("format-1.zip").read_bytes())
    assert "unpack an archive first" in said(programs, 1, verb, archive, "--expect", CITED)


def test_the_two_verdicts_are_separate(programs: Programs, folder: Path, key: str) -> None:
    def verdicts(code: int, verb: str, *options: str) -> tuple[int | None, int | None]:
        found = report(programs, verb, folder, *options, code=code)
        return found["logged"], found["replayed"]

    assert verdicts(0, "verify", "--key", key) == (TASKS, None)
    assert verdicts(0, "verify", "--expect", CITED[7:]) == verdicts(3, "verify") == (None, None)
    assert verdicts(1, "verify", "--key", key, "--at-least", "quorum") == (TASKS, None)
    Forger(folder).change("sweep/0", owner="a famous institute")
    assert verdicts(0, "replay") == (None, TASKS)
    assert verdicts(1, "replay", "--key", key) == (TASKS - 1, TASKS)
    assert "--expect" in said(programs, 1, "replay", folder, "--expect", CITED)


def test_any_changed_or_missing_file_is_named(programs: Programs, folder: Path) -> None:
    files = [path for path in folder.rglob("*") if path.is_file()]
    assert len(files) > 3 * TASKS
    for path in files:
        name, content = str(path.relative_to(folder)), path.read_bytes()
        path.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
        assert name in said(programs, 1, "verify", folder, "--expect", CITED)
        path.unlink()
        code = 1 if name == "manifest.json" else 3
        assert name in said(programs, code, "verify", folder, "--expect", CITED)
        path.write_bytes(content)


@pytest.mark.parametrize("name", FORGERIES)
def test_a_forgery_is_named(name: str, programs: Programs, folder: Path, key: str) -> None:
    forgery = FORGERIES[name]
    named = forgery.forge(Forger(folder))
    assert named in said(programs, forgery.replayed, "replay", folder)
    assert named in said(programs, forgery.verified, "verify", folder, "--key", key)


def test_stray_files_are_named_and_do_no_harm(programs: Programs, folder: Path) -> None:
    strays = [*LITTER, "source/fit.c"]
    for path in (*strays, "a\x1b[2J\nb", "results/Icon\r"):
        Forger(folder).write(path, b"stray")
    (folder / "circle").symlink_to(".")
    text = said(programs, 0, "replay", f"{folder}/", "--expect", CITED)
    for path in (*strays, "circle", r"a\x1b[2J\nb"):
        assert f"note: {path}: the folder does not list it" in text


def test_the_marks_of_doubt_are_repeated_and_change_no_verdict(
    programs: Programs, folder: Path
) -> None:
    before = report(programs, "replay", folder)
    mark_in_doubt(Forger(folder))
    after = report(programs, "replay", folder)
    assert (before["in_doubt"], after["in_doubt"], after["replayed"]) == (0, 2, TASKS)
    assert "itself marks 2 rows as in doubt" in said(programs, 3, "verify", folder)
    (folder / "index.csv").write_text(",,,,yes,")
    assert report(programs, "verify", folder, code=1)["in_doubt"] is None


def test_an_input_is_compared_with_what_earlier_tasks_wrote(
    programs: Programs, folder: Path
) -> None:
    forger = Forger(folder)
    assert report(programs, "replay", folder)["equal_inputs"] == []
    forger.change("merge/0", sources=[])
    found = report(programs, "replay", folder)
    equal = {each["path"]: each["task_id"] for each in found["equal_inputs"]}
    assert equal.keys() == {"/in/0/fit", "/in/1/fit"}
    assert equal.keys() < {each["path"] for each in found["authors_inputs"]}
    assert set(equal.values()) <= {entry["task_id"] for entry in forger.manifest["tasks"]}
    assert "equal bytes are all that this shows" in said(programs, 0, "replay", folder)
    forger.change("merge/0", completed_at="2000-01-01T00:00:00.000Z")
    assert report(programs, "replay", folder)["equal_inputs"] == []


@pytest.mark.parametrize("path", ["manifest.json", "content", "results/sweep/0.stdout"])
def test_links_and_pipes_are_not_opened(path: str, programs: Programs, folder: Path) -> None:
    (folder / path).symlink_to((folder / path).rename(folder.parent / "outside"))
    assert path in said(programs, 1, "replay", folder)
    (folder / path).unlink()
    os.mkfifo(folder / path)
    assert path in said(programs, 1, "replay", folder)


def test_huge_files_are_refused_by_their_size(programs: Programs, folder: Path) -> None:
    for path in (
        f"content/{hash_of(b'mine')[7:]}",
        Forger(folder).path("sweep/0"),
        "manifest.json",
    ):
        os.truncate(folder / path, 1 << 32)
        assert f"{path}: it has more than" in said(programs, 1, "verify", folder)


def test_a_missing_input_is_never_a_success(programs: Programs, folder: Path) -> None:
    (folder / f"content/{hash_of(b'mine')[7:]}").unlink()
    assert report(programs, "replay", folder, code=3)["replayed"] == TASKS - 1
    other_output(Forger(folder))
    assert report(programs, "replay", folder, code=1)["replayed"] == TASKS - 2


def test_lack_of_time_is_no_difference(programs: Programs, folder: Path) -> None:
    forger = Forger(folder)
    endless = forger.store(modules.binary(b"\x03\x40\x0c\0\x0b\x41\0"))
    forger.change(
        "sweep/0",
        module_id=endless["sha256"],
        function="add",
        args="[1,2]",
        input=forger.store(b""),
    )
    assert "--time-limit allows" in said(programs, 3, "replay", folder, "--time-limit", 1)


def test_a_sample_is_drawn_anew_and_hides_no_gap(programs: Programs, folder: Path) -> None:
    found = report(programs, "replay", folder, "--sample", 2)
    assert (found["replayed"], found["outside_sample"]) in ((2, 8), (4, 6))  # A run has 3 tasks.
    assert report(programs, "replay", folder, "--sample", 99)["replayed"] == TASKS
    other_output(Forger(folder))
    codes = (offline(programs, "replay", folder, "--sample", 4).returncode for _ in range(60))
    assert 0 in codes and 1 in codes
    Forger(folder).change("sweep/0", task_type="federated_learning")
    assert "training task cannot be run" in said(programs, 3, "replay", folder, "--sample", 1)


def test_inputs_count_only_if_a_source_wrote_them(programs: Programs, folder: Path) -> None:
    forger = Forger(folder)
    files = forger.receipt("merge/0")["files"]
    forger.change("merge/0", files=forger.store_files({"in/0/fit": b"aaa", "own": b"aamine"}))
    text = said(programs, 0, "replay", folder)
    assert text.count("matches none of its inputs") == 2
    assert f"{hash_of(b'aaa')} /in/0/fit" in text
    for changes, matched in (
        ({"files": files, "sources": []}, 2),
        ({"sources_omitted": 2}, 4),
        ({"completed_at": "2000-01-01T00:00:00.000Z"}, 2),
    ):
        forger.change("merge/0", **changes)
        assert report(programs, "verify", folder, code=3)["matched_inputs"] == matched


@pytest.mark.parametrize(
    "words",
    [
        "verify --exact",
        "verify --exit-code 0",
        "verify another",
        "verify --at-least quorum",
        "replay --interval 1",
        "replay --sample 0",
        "replay --expect 12",
    ],
)
def test_an_option_is_never_ignored(words: str, programs: Programs, folder: Path) -> None:
    verb, *options = words.split()
    assert "--" in said(programs, 2, verb, folder, *options)


def test_a_receipt_of_the_folder_is_an_ordinary_one(
    programs: Programs, folder: Path, key: str
) -> None:
    check = ("verify", folder / Forger(folder).path("sweep/0"), "--key", key)
    said(programs, 0, *check, "--output", folder / "results/sweep/0.stdout")
    assert "applies only to a folder" in said(programs, 2, *check, "--expect", CITED)
