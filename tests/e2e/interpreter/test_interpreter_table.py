# SPDX-License-Identifier: Apache-2.0
"""`vcp` and the build cannot import the table in interpreter.py, so their copies must match it."""

import re
import subprocess
from pathlib import Path

from ambient_vcp.interpreter import ALL

ROOT = Path(__file__).parents[3]


def test_vcp_has_the_same_names_options_and_memory():
    header = (ROOT / "src/cli/base/interpreters.hpp").read_text()
    constants = {name: int(value) for name, value in re.findall(r"(k\w+) = (\d+);", header)}
    rows = [dict(re.findall(r'\.(\w+) = "?([\w.-]+)', row))
            for row in re.findall(r"\{\.name = [^}]*\}", header)]
    assert [(row["name"], row.get("build_option", ""), constants.get(row.get("memory_mb")))
            for row in rows] == [(it.name, " ".join(it.build_options), it.memory_mb) for it in ALL]


def test_the_build_has_the_same_options_names_and_versions():
    setup = (ROOT / "clients/python/interpreter/setup.sh").read_text()
    options = re.search(r"usage: build \[(.*?)\]", setup)[1].split(" | ")
    function = re.search(r"(?ms)^choose_interpreter\(\).*?^\}", setup)[0]
    script = f"""{function}
        use_wasm32() {{ :; }}
        for option; do choose_interpreter "$option"; echo "$option,$module,$version"; done"""
    printed = subprocess.check_output(["bash", "-ec", script, "bash", "", *options], text=True)
    assert printed.split() == [f"{' '.join(it.build_options)},{it.file.name},{it.version}"
                               for it in ALL]
