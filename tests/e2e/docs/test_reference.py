# SPDX-License-Identifier: Apache-2.0
"""The generated reference pages say what --help prints, and what the OpenAPI document has."""

import os
import re
import subprocess
import sys

import pytest

from manual.pages import ROOT

GENERATOR = "deploy/reference_pages.py"
PROGRAMS = ["vcp", "vcpd", "vcp-node", "vcp-load"]
PAGES = [*PROGRAMS, "endpoints"]


def generate(programs, directory, *prefix):
    """Runs the generator, and returns each page."""
    subprocess.run([*prefix, sys.executable, "-B", ROOT / GENERATOR, programs.bin_dir, directory],
                   check=True, timeout=600)
    return {name: (directory / f"{name}.md").read_text(encoding="utf-8") for name in PAGES}


@pytest.fixture(scope="module")
def generated(programs, tmp_path_factory):
    return generate(programs, tmp_path_factory.mktemp("reference"))


@pytest.mark.parametrize("name", PAGES)
def test_the_page_is_up_to_date(programs, generated, name):
    page = f"docs/reference/{name}.md"

    assert (ROOT / page).read_text(encoding="utf-8") == generated[name], (
        f"{page} is out of date; run: python3 {GENERATOR} {programs.bin_dir}")


@pytest.mark.parametrize("name", PROGRAMS)
def test_the_page_has_every_flag(programs, generated, name):
    flags = re.findall(r"^  (?:-\w,)?(--[\w-]+)", programs.run(name, "--help").stdout.decode(),
                       re.MULTILINE)

    assert flags
    assert [flag for flag in flags if not re.search(f"{flag}[ `]", generated[name])] == []


def test_every_endpoint_is_listed_once_with_its_roles(generated, start_daemon):
    paths = start_daemon().anonymous.get("/openapi.json").json()["paths"]
    served = [(method.upper(), path, [role for each in operation["security"]
                                      for role in each["bearer"]])
              for path in paths for method, operation in paths[path].items()]

    rows = re.findall(r"^\| `([A-Z]+) (/\S*)` \| [^|]+ \| ([^|]+) \|$", generated["endpoints"],
                      re.MULTILINE)

    assert ("POST", "/api/v1/tasks", ["admin", "submitter"]) in served
    assert sorted((method, path, re.findall(r"`(\w+)`", roles))
                  for method, path, roles in rows) == sorted(served)


def test_the_pages_do_not_depend_on_the_number_of_cores(programs, generated, tmp_path):
    one_core = str(min(os.sched_getaffinity(0)))

    assert generate(programs, tmp_path, "taskset", "--cpu-list", one_core) == generated
