# SPDX-License-Identifier: Apache-2.0
"""Builds a program with GCC and with vcp-build, and compares the two."""

import os
import re
import shlex
import tempfile
from pathlib import Path

from harness.tools.packages import CACHE, locked, run, succeed

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
VCP_BUILD = ROOT / "clients/toolchain/vcp-build"
# Without this, the generated comparisons take a seeded sample.
EXHAUSTIVE = bool(os.environ.get("VCP_TEST_EXHAUSTIVE"))


def reference_compilers() -> dict[str, str]:
    """Returns variables that make native builds take Debian's GCC, which vcp-build imitates."""
    folder = CACHE / "reference-gcc"
    with locked(folder):
        if not folder.exists():
            _make_reference(folder)
    return {"PATH": f"{folder}/bin:{os.environ['PATH']}", "LD_RUN_PATH": f"{folder}/lib"}


def _make_reference(folder: Path) -> None:
    new = Path(tempfile.mkdtemp(dir=folder.parent))
    for name in ("bin", "lib"):
        (new / name).mkdir()
    # Installing a later GCC may have pointed libstdc++.so.6 at its own library.
    files = succeed("dpkg", "--listfiles", "libstdc++6").splitlines()
    [library] = (one for one in files if re.search(r"/libstdc\+\+\.so\.6\.[\d.]+$", one))
    for name in ("libstdc++.so", "libstdc++.so.6"):
        (new / "lib" / name).symlink_to(library)
    for name in ("c++", "cc", "g++", "gcc"):
        option = shlex.quote(f"-B{folder}/lib")
        (new / "bin" / name).write_text(f'#!/bin/sh\nexec /usr/bin/{name} {option} "$@"\n')
        (new / "bin" / name).chmod(0o755)
    new.rename(folder)


def build_both(source: Path, *flags: str) -> str:
    """Builds ./native and ./module, and returns vcp-build's warnings."""
    command = ["gcc" if source.suffix == ".c" else "g++", "-w", *flags, source, "-lm", "-o"]
    succeed(*command, "native")
    built = run(VCP_BUILD, *command, "module")
    assert built.returncode == 0, built.stderr
    return built.stderr


def written(name: str, text: str) -> Path:
    Path(name).write_text(text)
    return Path(name)


def compare(*options: str, status: int = 0) -> str:
    return succeed(VCP_BUILD, "compare", "native", "module", *options, statuses=(status,))
