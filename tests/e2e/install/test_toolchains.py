# SPDX-License-Identifier: Apache-2.0
"""scripts/install-toolchains, on a machine that has only Debian's compilers."""

import os
import shutil
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed

SCRIPT = Path(__file__).resolve().parents[3] / "scripts/install-toolchains"
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
find_package(OpenSSL 3 REQUIRED)
find_package(fmt REQUIRED)
add_executable(shared sample.cpp)
target_link_libraries(shared PRIVATE OpenSSL::Crypto fmt::fmt)
add_executable(static sample.cpp)
target_link_options(static PRIVATE -static-pie)
"""
SAMPLE = """
#include <future>
#include <print>
int main() {
  try {
    std::async(std::launch::async, [] { throw __GNUC__; }).get();
  } catch (int version) {
    std::println("GCC {}", version);
  }
}
"""


@pytest.fixture
def bare(tmp_path: Path) -> dict[str, str]:
    """Returns an environment in which the compilers are too old, and micromamba is missing."""
    (tmp_path / "old").mkdir()
    for name in ("c++", "cmake", "python3"):
        (tmp_path / "old" / name).write_text("#!/bin/sh\necho version 3.11\n")
        (tmp_path / "old" / name).chmod(0o755)
    others = {name: value for name, value in os.environ.items() if name not in ("CC", "CXX")}
    return others | {"PATH": f"{tmp_path}/old:/usr/bin:/bin", "XDG_DATA_HOME": f"{tmp_path}/data"}


def test_without_micromamba_it_names_what_is_missing(bare: dict[str, str]) -> None:
    done = run(SCRIPT, env=bare)
    assert done.returncode == 1
    for words in ("GCC 16", "CMake 4.4", "Python 3.15", "Install micromamba"):
        assert words in done.stderr


def test_its_gcc_finds_debians_libraries_and_its_programs_need_nothing_of_it(
    bare: dict[str, str], tmp_path: Path
) -> None:
    (tmp_path / "old/micromamba").symlink_to(shutil.which("micromamba")
                                             or pytest.skip("no micromamba"))
    advice = succeed(SCRIPT, env=bare).splitlines()[-1]
    assert "All toolchains are installed" in succeed(SCRIPT, env=bare)

    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    (tmp_path / "sample.cpp").write_text(SAMPLE)
    succeed("bash", "-ec", f"{advice}; cmake -GNinja -B build; ninja -C build",
            env=bare, cwd=tmp_path)
    for program in (tmp_path / "build/shared", tmp_path / "build/static"):
        assert succeed(program) == "GCC 16\n"
        needs = succeed("readelf", "--dynamic", program)
        assert "toolchains" not in needs and "libstdc++" not in needs
        assert "GCC_13" not in succeed("readelf", "--version-info", program)  # Debian 12 lacks it.
    shutil.rmtree(tmp_path / "data")  # pytest would keep these gigabytes.


@pytest.mark.parametrize(("micromamba", "said"), [
    ("echo the solver objects; exit 1", "the solver objects"),
    ("exit 0", "CMake 4.4 does not work")])
def test_a_failed_installation_says_why(
    bare: dict[str, str], tmp_path: Path, micromamba: str, said: str
) -> None:
    (tmp_path / "old/micromamba").write_text(f"#!/bin/sh\n{micromamba}\n")
    (tmp_path / "old/micromamba").chmod(0o755)
    done = run(SCRIPT, env=bare | {"CXX": "my-compiler"})
    assert done.returncode == 1 and said in done.stderr
