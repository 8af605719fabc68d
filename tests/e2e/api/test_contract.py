# SPDX-License-Identifier: Apache-2.0
"""Programs that were written against an earlier release keep working."""

import gzip
import json
from pathlib import Path

import pytest

from harness.contract import broken_promises, offered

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
