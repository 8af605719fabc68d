# SPDX-License-Identifier: Apache-2.0
"""Runs a user's script in a process of its own, with a mesh in its environment."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import ambient_vcp
from harness.calls.joblib_package import joblib_folder
from harness.programs import NO_LOGIN
from harness.tools.interpreters import python_interpreter


def run_script(
    server: Any, folder: Path, source: str, *args: str, **variables: str
) -> subprocess.CompletedProcess[str]:
    """Fails the test unless the script ends with status 0."""
    (folder / "main.py").write_text(source, encoding="utf-8")
    path = joblib_folder(), Path(ambient_vcp.__file__).parents[1]
    environment = {
        "PYTHONPATH": os.pathsep.join(map(str, path)),
        "VCP_SERVER": server.url,
        "VCP_TOKEN": server.token("submitter"),
        "VCP_PYTHON": str(python_interpreter()),
    }
    ran = subprocess.run([sys.executable, "-B", "-Xutf8", "main.py", *args], cwd=folder,
                         env=environment | NO_LOGIN | variables, capture_output=True,
                         encoding="utf-8", timeout=900, check=False)
    assert ran.returncode == 0, ran.stderr
    return ran
