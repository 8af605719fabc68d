# SPDX-License-Identifier: Apache-2.0
"""The manual's examples run and print what it shows: the pages that need no download or build.

manual/pages.py describes the markers with which a page says how to run a block.
"""

import re
import socket

import pytest

from harness.wait import eventually
from manual import contents, links, mentions, pages
from manual.pages import ROOT
from manual.reader import Reader

TUTORIAL = "docs/tutorial.md"
USER_PAGES = contents.QUICK + contents.SLOW + contents.LONG + contents.OPERATIONS
SOURCE_PATH = re.compile(r"(?<![\w/.-])(?:bench|clients|deploy|examples|include|scripts|src|tests)"
                         r"/[\w/.*+-]*[\w*+]")


@pytest.fixture
def reader(programs, start_daemon, start_node, tmp_path):
    return Reader(programs, start_daemon(), start_node, tmp_path)


def has_examples(page):
    return any(block.marker != "not run" for block in pages.blocks(page))


@pytest.mark.parametrize("page", [page for page in contents.QUICK
                                  if page != TUTORIAL and has_examples(page)])
def test_the_examples_work(reader, page):
    reader.has_python_package()
    reader.follow(page)


def test_the_tutorial(reader, programs):
    """The page starts a mesh of its own. Here, both of its machines are on loopback."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    reader.replacements = {"192.0.2.10": "127.0.0.1", ":8443": f":{port}"}
    reader.env = {name: value for name, value in reader.env.items() if not name.startswith("VCP_")}
    reader.env["VCP_LOGIN_FILE"] = str(reader.checkout / "build/login.json")
    folder = reader.checkout / "build/tutorial"

    def vcp_nodes():
        return programs.run("vcp", "--server", f"https://127.0.0.1:{port}",
                            "--token-file", folder / "coordinator/admin.token", "nodes")

    def wait_as_a_person_would(block):
        if block.marker == "keeps running" and "invitation" in block.text:
            eventually(lambda: b"online" in vcp_nodes().stdout, "the node", 60, 0.1)
        elif block.marker == "keeps running":
            eventually(lambda: vcp_nodes().returncode == 0, "the coordinator", 60, 0.1)

    reader.follow(TUTORIAL, after_block=wait_as_a_person_would)


def test_every_relative_link_resolves():
    files = list(links.markdown_files(ROOT))
    assert ROOT / TUTORIAL in files
    wrong = [f"{file.relative_to(ROOT)}:{line}: {target}"
             for file in files for line, target in links.broken(file)]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(("text", "is_broken"), [
    ("[a](other.md#the-vcp-command)", False), ("[a](other.md#the-vcp-command-1)", False),
    ("[a](#here)", False), ("[a](https://example.org/missing)", False), ("`a[i](x)`", False),
    ("[a](missing.md)", True), ("![a](missing.png)", True), ("[a]: missing.md", True),
    ("[`a`](#missing)", True), ("[a](other.md#here)", True), ("[a](other.md#comment)", True)])
def test_a_broken_link_is_noticed(tmp_path, text, is_broken):
    (tmp_path / "other.md").write_text("# The `vcp` command\n" * 2 + "```sh\n# comment\n```\n")
    (tmp_path / "page.md").write_text(f"# Here\n{text}\n")
    assert bool(list(links.broken(tmp_path / "page.md"))) == is_broken


@pytest.mark.parametrize("page", contents.QUICK + contents.SLOW + contents.LONG)
def test_every_block_is_run_or_marked(page):
    blocks = pages.blocks(page)
    for block in blocks:
        if block.marker == "file":
            name = block.argument.split("/")[0]
            assert any(name in later.text for later in blocks
                       if later.line > block.line and later.marker not in ("file", "not run")
                       ), f"{block}: no later example uses {block.argument}"
        elif block.marker != "not run":
            assert block.language in ("sh", "console", "python"), f"{block}: not run or marked"


@pytest.fixture(scope="module")
def help_texts(programs):
    return mentions.Help(programs)


@pytest.mark.parametrize("page", USER_PAGES)
def test_commands_in_the_text_exist(help_texts, page):
    wrong = [f"{page}:{line}: `{' '.join(words)}` has no {', '.join(unknown)}"
             for line, words in mentions.mentioned(page)
             if (unknown := help_texts.unknown_in(words))]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(("command", "unknown"), [
    ("vcp tasks output ID [-o FILE]", []), ("vcp tasks outptu ID", ["outptu"]),
    ("vcp submit python fit.py --fiel data.csv", ["--fiel"]), ("vcpd --data", ["--data"])])
def test_a_command_that_does_not_exist_is_noticed(help_texts, command, unknown):
    assert help_texts.unknown_in(command.split()) == unknown


@pytest.mark.parametrize("page", USER_PAGES)
def test_files_that_a_page_names_exist(programs, page):
    """Covers the paths in blocks that are not run, and in the text."""
    text = (ROOT / page).read_text(encoding="utf-8")
    missing = [path for path in SOURCE_PATH.findall(text) if not any(ROOT.glob(path))
               and not re.search(r"/python[\w-]*\.wasm$", path)]  # These are built.
    missing += [path for path in re.findall(r"build/release/(examples/[\w.]*\w)", text)
                if not (programs.bin_dir.parent / path).exists()]
    assert not missing
