# SPDX-License-Identifier: Apache-2.0
"""The reference pages of the programs say what their --help prints."""

import os
import re
import subprocess
import sys

import pytest

from manual.pages import ROOT

GENERATOR = "deploy/reference_pages.py"
PROGRAMS = ["vcp", "vcpd", "vcp-node", "vcp-load"]


def generate(programs, directory, *prefix):
    """Runs the generator, and returns each program's page."""
    subprocess.run([*prefix, sys.executable, "-B", ROOT / GENERATOR, programs.bin_dir, directory],
                   check=True, timeout=600)
    return {name: (directory / f"{name}.md").read_text(encoding="utf-8") for name in PROGRAMS}


@pytest.fixture(scope="module")
def generated(programs, tmp_path_factory):
    return generate(programs, tmp_path_factory.mktemp("reference"))


@pytest.mark.parametrize("name", PROGRAMS)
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


def test_the_pages_do_not_depend_on_the_number_of_cores(programs, generated, tmp_path):
    one_core = str(min(os.sched_getaffinity(0)))

    assert generate(programs, tmp_path, "taskset", "--cpu-list", one_core) == generated
