# SPDX-License-Identifier: Apache-2.0
"""Builds a program with GCC and with vcp-build, and compares the two."""

import os
from pathlib import Path

from harness.tools.packages import CACHE, locked, run, succeed

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
VCP_BUILD = ROOT / "clients/toolchain/vcp-build"
# Without this, the generated comparisons take a seeded sample.
EXHAUSTIVE = bool(os.environ.get("VCP_TEST_EXHAUSTIVE"))


def reference_compilers() -> dict[str, str]:
    """Returns variables that make native builds take Debian's GCC, which vcp-build imitates."""
    folder = CACHE / "reference-compilers"
    with locked(folder):
        folder.mkdir(exist_ok=True)
        for name in ("c++", "cc", "cpp", "g++", "gcc", "gcc-ar", "gcc-nm", "gcc-ranlib"):
            if not (folder / name).is_symlink():
                (folder / name).symlink_to(f"/usr/bin/{name}")
    return {
        "PATH": f"{folder}{os.pathsep}{os.environ['PATH']}",
        # The loader would prefer the C++ library of a newer GCC.
        "LD_RUN_PATH": "/usr/lib/x86_64-linux-gnu",
    }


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
