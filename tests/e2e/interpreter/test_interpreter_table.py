# SPDX-License-Identifier: Apache-2.0
"""The interpreters' build does not read shared_lists.json, so its own list must match that."""

import re
import subprocess
from pathlib import Path

from ambient_vcp.interpreter import ALL

ROOT = Path(__file__).parents[3]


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
