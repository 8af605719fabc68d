# SPDX-License-Identifier: Apache-2.0
"""Programs that were written against an earlier release keep working."""

import gzip
import json
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from harness.contract import broken_promises, offered

ROOT = Path(__file__).parents[3]
RELEASES = sorted((Path(__file__).parents[1] / "contract").glob("*.json.gz"))

# A command that became an equivalent argument, and a documented response that was never sent.
CORRECTED = {
    "vcp completion bash --help is gone",
    "GET /api/v1/circuits/{id}/witness-generator answers no application/octet-stream",
}


@pytest.fixture(scope="module")
def today(programs, server):
    return offered(programs, server)


@pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.name.removesuffix(".json.gz"))
def test_what_a_release_offered_is_still_there(today, release):
    old = json.loads(gzip.decompress(release.read_bytes()))
    assert set(broken_promises(old, today)) - CORRECTED == set()


def earlier_releases() -> list[str]:
    """Returns the releases in the release notes, except the one that is being developed."""
    package = tomllib.loads((ROOT / "clients/python/pyproject.toml").read_text())
    notes = (ROOT / "docs/release-notes.md").read_text()
    releases = re.findall(r"^## (\d+\.\d+\.\d+)", notes, re.MULTILINE)
    assert "0.1.0" in releases, "the headings of the release notes have changed"
    return [release for release in releases if release != package["project"]["version"]]


def is_in_history(commit: str) -> bool:
    git = ["git", "-C", ROOT, "-c", f"safe.directory={ROOT}"]
    return subprocess.run([*git, "merge-base", "--is-ancestor", commit, "HEAD"],
                          capture_output=True, timeout=60, check=False).returncode == 0


@pytest.mark.parametrize("release", earlier_releases())
def test_an_earlier_release_has_its_contract_store_and_commit(release: str) -> None:
    tests = ROOT / "tests/e2e"
    advice = "see 'Prepare a release' in docs/internals/contributing.md"
    assert tests / f"contract/{release}.json.gz" in RELEASES, f"no contract; {advice}"
    stores = [tests / f"stores/{release}.tar.gz", tests / f"stores/meshes/{release}.tar.xz"]
    assert any(store.exists() for store in stores), f"no store; {advice}"
    commits = tomllib.loads((tests / "contract/commits.toml").read_text())
    assert re.fullmatch("[0-9a-f]{40}", commits.get(release, "")), f"no commit; {advice}"
    if is_in_history(commits["0.1.0"]):  # Archives and shallow clones lack the history.
        assert is_in_history(commits[release])


def test_the_response_types_of_vcp_and_the_page_are_up_to_date(programs, tmp_path):
    generator = "scripts/generate-responses"
    subprocess.run([sys.executable, "-B", ROOT / generator, programs.bin_dir, tmp_path],
                   check=True, timeout=120)
    for name in ("src/cli/api/response_types.hpp", "web/schemas.json"):
        assert (ROOT / name).read_text() == (tmp_path / name).read_text(), (
            f"{name} is out of date; run: {generator} {programs.bin_dir}")


@pytest.mark.parametrize("verb, columns", [
    ("tasks", "TASK STATUS MODULE OWNER AGE TRIES FAILURE"),
    ("nodes", "NODE STATUS HEALTH REGION TYPE FREE"),
    ("modules", "MODULE ABI SIZE AGE"),
    ("circuits", "CIRCUIT FORMAT SIGNALS AGE"),
    ("tokens", "ID ROLE OWNER NAME CREATED EXPIRES"),
    ("fl", "JOB NAME STATE ROUND OF STRATEGY UPDATES EPSILON AGE"),
])
def test_lists_keep_their_first_columns(programs, server, verb, columns):
    """Scripts select columns by position, so new columns must come last."""
    listed = programs.run("vcp", "--server", server.url, "--token-file", server.token_file(), verb)
    titles = listed.stdout.decode().splitlines()[0].split()
    assert titles[:len(columns.split())] == columns.split()
