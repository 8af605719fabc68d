# SPDX-License-Identifier: Apache-2.0
"""The replay page, opened from disk, on the folders and forgeries that test `vcp`.

VCP_TEST_BROWSER=firefox runs these in Firefox.
"""

import json
import os
import re
import shutil
import tarfile
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from exports.folders import KINDS, export, export_every_kind, key_of, report, unpack_sample
from exports.forgeries import FORGERIES, LITTER, Forger, hash_of, mark_in_doubt, other_output
from harness import modules, tasks
from harness.expect import status
from harness.programs import Daemon, Programs
from harness.tlog.witness import Witness
from harness.tools import axe
from harness.tools.browser import PHONE, Page, start_browser
from harness.tools.interpreters import python_interpreter
from harness.tools.replay_page import ReplayPage
from harness.tools.webdriver import open_driver

Exported = tuple[Path, str]


@pytest.fixture(scope="module")
def page(server: Daemon, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ReplayPage]:
    file = tmp_path_factory.mktemp("page") / "vcp-replay.html"
    download = status(server.anonymous.get("/vcp-replay.html"), 200)
    assert download.header("Content-Disposition") == "attachment"
    file.write_bytes(download.body)
    with open_driver() as driver:
        yield ReplayPage(driver, file)


@pytest.fixture(scope="module")
def exported(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Exported:
    place = tmp_path_factory.mktemp("exported")
    return place, export_every_kind(programs, place)


@pytest.fixture
def key(tmp_path: Path) -> str:
    return unpack_sample(tmp_path)[1]


@pytest.fixture
def folder(tmp_path: Path, key: str) -> Path:
    return tmp_path / "folder"


def cited(folder: Path) -> str:
    return hash_of((folder / "manifest.json").read_bytes())


def replace_program(server: Daemon, forger: Forger, row: str, source: str) -> None:
    with server.admin.download(f"modules/{tasks.upload(server.admin, source)}/content") as binary:
        forger.change(row, module_id=forger.store(binary.read())["sha256"])


@pytest.mark.parametrize("kind", KINDS)
def test_every_kind_replays(kind: str, page: ReplayPage, exported: Exported) -> None:
    place, key = exported
    found = page.replay(place / kind, key=key)
    assert found.verdicts == (0, KINDS[kind][1], KINDS[kind][1]), found.text
    assert ("Notes" in found.lists) == (kind == "sweep"), found.text


@pytest.mark.usefixtures("real_node")
def test_a_python_function_replays(page: ReplayPage, server: Daemon, tmp_path: Path) -> None:
    def draw() -> bytes:
        return os.urandom(8)

    with ambient_vcp.Mesh(
        server.url, server.token("submitter"), python=python_interpreter()
    ) as mesh:
        assert len(mesh.function(tags={"kind": "python"})(draw)()) == 8
    export(server, tmp_path, "--tag", "kind=python")
    assert page.replay(tmp_path, key=key_of(server)).verdicts == (0, 1, 1)


def test_the_report_says_what_is_not_proved(page: ReplayPage, folder: Path, key: str) -> None:
    found = page.replay(folder, key=key, cited=cited(folder))
    assert found.verdicts == (0, 10, 10) and "Cited hash: equal" in found.text
    assert "it has no result (failed)" in found.lists["Notes"]
    assert "by their receipts: 4 files" in found.lists["Inputs"]
    assert f"From the author: /own (4 bytes, {hash_of(b'mine')})" in found.lists["Inputs"]
    for caveat in ("no task was left out", "labels of the rows", "source from which", "seed"):
        assert caveat in found.text
    assert "owners, nodes" not in found.text and "owners, nodes" in page.verify(folder).text
    page.type("#key", "x")
    assert page.text("#report") == ""


def test_the_verdicts_are_separate(
    page: ReplayPage, server: Daemon, folder: Path, key: str
) -> None:
    original = cited(folder)
    assert page.verify(folder).verdicts == (3, None, 0)
    assert page.verify(folder, cited=f"{original[7:30]} {original[30:]}").verdicts == (0, None, 0)
    assert page.replay(folder, key=key_of(server)).verdicts == (1, 0, 10)
    Forger(folder).change("sweep/0", owner="a famous institute")
    assert page.replay(folder).verdicts == (0, None, 10)
    assert page.replay(folder, key=key).verdicts == (1, 9, 10)
    assert page.replay(folder, cited=original).verdicts == (1, None, None)


@pytest.mark.parametrize("name", FORGERIES)
def test_a_forgery_gets_the_verdicts_of_vcp(
    name: str, page: ReplayPage, programs: Programs, folder: Path, key: str
) -> None:
    forgery = FORGERIES[name]
    named = forgery.forge(Forger(folder))
    replayed, verified = page.replay(folder), page.verify(folder, key=key)
    assert (replayed.exit_code, verified.exit_code) == (forgery.replayed, forgery.verified)
    assert named in replayed.text and named in verified.text
    if named != "manifest.json":
        theirs = report(programs, "replay", folder, "--key", key, code=forgery.verified)
        assert (verified.logged, replayed.replayed) == (theirs["logged"], theirs["replayed"])


def mutations(value: Any) -> Iterator[Any]:
    """Yields copies of a JSON value in each of which one part is replaced or removed."""
    yield from (None, True, 0, -1, 1.0, 2**53 - 1, "", "7", "\ud800", [], [7], {})
    if isinstance(value, list) and value:
        yield from ([each, *value[1:]] for each in mutations(value[0]))
    if isinstance(value, dict):
        for name in value:
            yield {other: member for other, member in value.items() if other != name}
            yield from (value | {name: each} for each in mutations(value[name]))


def test_both_checkers_accept_the_same_mutated_receipts(
    page: ReplayPage, programs: Programs, folder: Path
) -> None:
    forger = Forger(folder)
    model = forger.receipt("sweep/0") | {"seed": 1, "sources": [], "files": forger.store_files({})}
    receipts = {}
    for number, mutated in enumerate(mutations(model)):
        task = str(uuid.UUID(int=number))
        receipts[task] = json.dumps({"receipt": mutated}).replace(model["task_id"], task).encode()
        entry = {"task_id": task, "name": f"mutated/{task}", "sha256": hash_of(receipts[task])}
        forger.manifest["tasks"].append(entry)
        forger.write(f"receipts/{task}.json", receipts[task])
        forger.write(f"results/mutated/{task}.stdout", b"[0]")
    forger.save()
    findings = report(programs, "replay", folder, code=1)["findings"]
    theirs = str([finding["subject"] for finding in findings if finding["kind"] != "note"])
    assert "Save the report to see" in page.replay(folder).text
    ours = page.saved_report().partition("What remains")[0]
    assert [text for task, text in receipts.items() if (task in ours) != (task in theirs)] == []


def test_any_changed_or_missing_file_is_named(page: ReplayPage, folder: Path) -> None:
    forger = Forger(folder)
    receipts = [forger.receipt(entry["name"]) for entry in forger.manifest["tasks"]]
    hashes = {each[name]["sha256"][7:] for each in receipts for name in each if "files" in name}
    lists = {path for path in folder.glob("content/*") if path.name in hashes}
    # The files of one group do not refer to each other, so one check can name them all.
    groups = [set(folder.glob("receipts/*")), lists, {folder / "manifest.json"}]
    groups.append({path for path in folder.rglob("*") if path.is_file()}.difference(*groups))
    for group in groups:
        contents = {str(path.relative_to(folder)): path.read_bytes() for path in group}
        for name, content in contents.items():
            forger.write(name, content[:-1] + bytes([content[-1] ^ 1]))
        changed = page.verify(folder).lists["Differences"]
        for path in group:
            path.unlink()
        kind = "Differences" if "manifest.json" in contents else "Not checked"
        missing = page.verify(folder).lists[kind]
        for name, content in contents.items():
            assert name in changed and f"{name}: it is missing" in missing
            forger.write(name, content)


@pytest.mark.parametrize(
    ("start", "complaint"),
    [
        (b'{"t\\u0061sks":[],', "repeats the name"),
        (b'{"a":"\xff",', "not valid JSON"),
        (b'{"a":' + b"[" * 100_000 + b"]" * 100_000 + b",", "nested too deeply"),
    ],
    ids=["repeated", "bytes", "deep"],
)
def test_unsafe_json_is_refused(
    start: bytes, complaint: str, page: ReplayPage, folder: Path
) -> None:
    manifest = folder / "manifest.json"
    manifest.write_bytes(start + manifest.read_bytes()[1:])
    assert complaint in page.verify(folder).lists["Differences"]


def test_huge_files_are_refused_by_their_size(page: ReplayPage, folder: Path) -> None:
    for path in (
        f"content/{hash_of(b'mine')[7:]}",
        Forger(folder).path("sweep/0"),
        "manifest.json",
    ):
        os.truncate(folder / path, 1 << 32)
        assert re.search(f"{path}: it (has {1 << 32} bytes|is larger)", page.verify(folder).text)


def test_stray_files_are_named_as_text(page: ReplayPage, folder: Path) -> None:
    strays = [*LITTER, "<b>bold"]
    for path in (*strays, "a\u202eb"):
        Forger(folder).write(path, b"stray")
    found = page.verify(folder, cited=cited(folder))
    assert found.exit_code == 0
    # A browser does not hand over every name.
    for path in (*strays[:3], "results/sweep/0.stdout:Zone.Identifier", "<b>bold", r"a\u{202e}b"):
        assert f"{path}: the folder does not list it" in found.lists["Notes"]


def test_the_marks_of_doubt_are_repeated(page: ReplayPage, folder: Path) -> None:
    assert "In doubt" not in page.replay(folder).lists
    mark_in_doubt(Forger(folder))
    found = page.replay(folder)
    assert found.verdicts == (0, None, 10) and "marks 2 rows" in found.lists["In doubt"]


def test_the_page_shows_only_the_checked_results(page: ReplayPage, folder: Path) -> None:
    forger = Forger(folder)
    forger.write("results/sweep/0.stdout", b"<b>7</b>\n\xe2\x80\xae")
    forger.change("sweep/0", output=forger.store(b"<b>7</b>\n\xe2\x80\xae"))
    forger.write("results/sweep/._better", b"stray")
    page.verify(folder, cited=cited(folder))
    page.script("for (const it of document.querySelectorAll('#results details')) it.open = true")
    page.sees("<b>7</b>\n\\u{202e}", "#results")
    assert "results/sweep/1.stdout" in page.text("#results")
    assert "better" not in page.text("#results")
    assert "The checked results" not in page.replay(folder).lists


def test_other_checkpoints_differ(page: ReplayPage, exported: Exported, tmp_path: Path) -> None:
    forger = Forger(shutil.copytree(exported[0] / "checkpoints", tmp_path / "copy"))
    row = forger.manifest["tasks"][0]["name"]
    forger.change(row, checkpoints=forger.receipt(row)["checkpoints"] | {"sha256": hash_of(b"")})
    assert "differs in its checkpoints" in page.replay(forger.folder).lists["Differences"]
    forger.change(row, engine="wasmtime-1/0/aarch64", gas_used="1")
    found = page.replay(forger.folder)
    assert found.exit_code == 0 and "gas and checkpoints were not compared" in found.lists["Notes"]


def test_the_first_release_had_variables_in_any_order(
    page: ReplayPage, server: Daemon, folder: Path
) -> None:
    forger = Forger(folder)
    replace_program(server, forger, "sweep/0", modules.environment())
    forger.write("results/sweep/0.stdout", b"B=\0A=\0")
    forger.change("sweep/0", output=forger.store(b"B=\0A=\0"), engine="wasmtime-1/0/aarch64")
    for version, names, code in [(1, "AB", 0), (2, "AB", 1), (1, "AC", 1), (1, "ABCDE", 3)]:
        forger.change("sweep/0", version=version, env=dict.fromkeys(names, ""))
        assert page.replay(folder).exit_code == code


def test_what_a_browser_cannot_run_is_named(page: ReplayPage, server: Daemon, folder: Path) -> None:
    forger = Forger(folder)
    forger.change("sweep/0", module_id=forger.store(bytes(65 << 20))["sha256"])
    # A browser cannot tell whether this program fails for lack of memory.
    unclear = modules.command("(drop (i32.load (memory.grow (i32.const 5000))))")
    replace_program(server, forger, "sweep/1", unclear)
    found = page.replay(folder)
    assert found.verdicts == (3, None, 8), found.text
    large, handed_back = found.lists["Not checked"].splitlines()
    assert re.match("sweep/0 .* program is larger than 64.* Try vcp", large)
    assert re.match("sweep/1 .* Try vcp", handed_back)


def test_a_stopped_replay_is_incomplete(page: ReplayPage, server: Daemon, folder: Path) -> None:
    replace_program(server, Forger(folder), "sweep/0", modules.endless())
    page.start("#replay", folder)
    page.sees("Replaying", "#stage")
    page.click("#stop")
    found = page.report()
    assert found.exit_code == 3 and re.search("sweep/0 .* you stopped", found.lists["Not checked"])


def test_a_sample_is_drawn_anew_and_hides_no_gap(page: ReplayPage, folder: Path) -> None:
    found = page.replay(folder, sample="2")
    assert found.replayed in (2, 4) and "found in the sample" in found.text  # A run has 3 tasks.
    other_output(Forger(folder))
    codes = (page.replay(folder, sample="4").exit_code for _ in range(60))
    assert 0 in codes and 1 in codes
    Forger(folder).change("sweep/0", task_type="federated_learning")
    assert "training task cannot be run" in page.replay(folder, sample="1").lists["Not checked"]


def test_inputs_count_only_if_a_source_wrote_them(page: ReplayPage, folder: Path) -> None:
    forger = Forger(folder)
    files = forger.receipt("merge/0")["files"]
    forger.change("merge/0", files=forger.store_files({"in/0/fit": b"other"}))
    assert page.verify(folder).lists["Notes"].count("matches none of its inputs") == 2
    forger.change("merge/0", files=files, sources=[])
    assert page.verify(folder).lists["Inputs"].count("equal bytes are all that this shows") == 2
    forger.change("merge/0", sources_omitted=2)
    assert "receipts: 4 files" in page.verify(folder).lists["Inputs"]
    forger.change("merge/0", completed_at="2000-01-01T00:00:00.000Z")
    assert "receipts: 2 files" in page.verify(folder).lists["Inputs"]


def test_no_field_is_ignored(page: ReplayPage, folder: Path, key: str) -> None:
    witness = Witness("absent")
    witness.end()
    found = page.verify(folder, key=key, witnesses=witness.key)
    assert found.logged == 0 and "0 of the 1 required witnesses" in found.lists["Differences"]
    for field, text, complaint in [
        ("cited", "12", "64 hexadecimal digits"),
        ("key", key[:-1], "not the verifier key"),
        ("witnesses", witness.key, "key of the log is missing"),
    ]:
        page.start("#verify", folder, **{field: text})
        page.sees(complaint, "#error")


def test_the_page_makes_no_request(page: ReplayPage, server: Daemon, folder: Path) -> None:
    page.replay(folder)
    loaded = page.script("return performance.getEntriesByType('resource').map((each) => each.name)")
    assert [address for address in loaded if not address.startswith("blob:")] == []
    request = "return fetch(arguments[0], {mode: 'no-cors'}).then(() => 'sent', () => 'refused')"
    assert page.script(request, f"{server.url}/log/key") == "refused"


def test_a_name_with_a_backslash_hides_no_false_result(page: ReplayPage, folder: Path) -> None:
    forger = Forger(folder)
    forger.write("results\\sweep/0.stdout", b"[0]")
    forger.write("results/sweep/0.stdout", b"[9]")
    forger.write("results/sweep\\1.stdout", b"[1]")
    differences = page.verify(folder).lists["Differences"]
    assert "results/sweep/0.stdout" in differences and "sweep\\1.stdout" in differences


def test_the_saved_results_are_only_the_checked_ones(server: Daemon, folder: Path) -> None:
    results = {
        str(path.relative_to(folder)): path.read_bytes()
        for path in folder.glob("results/**/*")
        if path.is_file()
    }
    Forger(folder).write("results/sweep/._better", b"stray")
    with start_browser() as driver:
        visitor = Page(driver, server)
        visitor.visit(f"{server.url}/")
        driver.get(visitor.save("the replay page", folder.parent / "vcp-replay.html").as_uri())
        visitor.fill("Folder", folder)
        visitor.until(lambda: visitor.field("Folder").get_attribute("value"), "the folder")
        visitor.click("Check and replay")
        visitor.sees("A browser hides links")
        saved = visitor.save("Save the checked results", folder.parent / "checked-results.tar")
    with tarfile.open(saved) as archive:
        assert {each.name: archive.extractfile(each).read() for each in archive} == results


def test_a_visitor_downloads_an_accessible_page(server: Daemon, folder: Path) -> None:
    other_output(Forger(folder))
    with start_browser() as driver:
        visitor = Page(driver, server)
        visitor.visit(f"{server.url}/")
        driver.get(visitor.save("the replay page", folder.parent / "vcp-replay.html").as_uri())
        visitor.fill("Folder", folder)
        visitor.fill("Cited hash", cited(folder))
        visitor.until(lambda: visitor.field("Folder").get_attribute("value"), "the folder")
        visitor.click("Check and replay")
        visitor.sees("fails the check")
        assert "fails the check" in driver.switch_to.active_element.text
        saved = visitor.save("Save the report", folder.parent / "replay-report.txt")
        assert "the replay differs in its output" in saved.read_text()
        assert visitor.complaints() == []
        visitor.find("//summary", "the witnesses").click()
        visitor.narrow()
        assert driver.execute_script("return document.documentElement.scrollWidth") <= PHONE[0]
        assert axe.violations(visitor) == []
