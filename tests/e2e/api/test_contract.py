# SPDX-License-Identifier: Apache-2.0
"""Programs that were written against an earlier release keep working."""

import gzip
import json
import subprocess
import sys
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


@pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.name.removesuffix(".json.gz"))
def test_what_a_release_offered_is_still_there(programs, server, release):
    old = json.loads(gzip.decompress(release.read_bytes()))
    assert set(broken_promises(old, offered(programs, server))) - CORRECTED == set()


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
