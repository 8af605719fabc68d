# SPDX-License-Identifier: Apache-2.0
"""The build and its scripts with other processors, and with stand-ins for other systems' tools."""

import os
import re
import socket
import subprocess
from pathlib import Path

import pytest

from harness.tools.packages import succeed

ROOT = Path(__file__).resolve().parents[3]

PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(sample CXX)
list(APPEND CMAKE_MODULE_PATH "{ROOT}/cmake")
add_compile_options(${{INHERITED}})
include(Toolchain)
add_library(sample OBJECT sample.cpp)
"""
SAMPLE = """
static_assert(static_cast<char>(-1) < 0);
double f(double a, double b, double c) { return a * b + c; }
"""


@pytest.mark.parametrize(("processor", "option"), [
    ("aarch64", "CMAKE_CXX_FLAGS="),
    ("x86_64", "CMAKE_CXX_FLAGS=-funsigned-char"),
    ("x86_64", "CMAKE_CXX_FLAGS=-march=haswell"),
    ("x86_64", "CMAKE_CXX_FLAGS_RELWITHDEBINFO=-O2 -mfma4"),
    ("x86_64", "INHERITED=-mfma"),
])
def test_char_is_signed_and_nothing_is_fused(tmp_path: Path, processor: str, option: str) -> None:
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    (tmp_path / "sample.cpp").write_text(SAMPLE)
    build = tmp_path / "build"
    succeed("cmake", "-GNinja", "-S", tmp_path, "-B", build, "-DCMAKE_CXX_COMPILER=clang++-19",
            f"-DCMAKE_CXX_COMPILER_TARGET={processor}-linux-gnu",
            "-DCMAKE_TRY_COMPILE_TARGET_TYPE=STATIC_LIBRARY")
    succeed("cmake", build, f"-D{option}")  # Flags that come later must count too.
    succeed("ninja", "-C", build)
    code = succeed("llvm-objdump-19", "--disassemble", *build.rglob("sample.cpp.o"))
    assert re.search(r"\t(fmul|v?mulsd)\t", code), code


def run_with(tools: dict[str, str], place: Path, script: str, *arguments: str) -> tuple[int, str]:
    """Runs a script with shell commands in place of some tools. Returns its status and output."""
    for name, command in tools.items():
        (place / name).write_text(f"#!/bin/sh\n{command}\n")
        (place / name).chmod(0o755)
    environment = os.environ | {"PATH": f"{place}:{os.environ['PATH']}", "DOCKER_HOST": ""}
    done = subprocess.run([ROOT / "scripts" / script, *arguments], env=environment, cwd=place,
                          capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


@pytest.mark.parametrize(("option", "wanted"), [("--build", 0), ("--quick", 1)])
def test_missing_packages_are_listed_if_sudo_refuses(
    tmp_path: Path, option: str, wanted: int
) -> None:
    tools = {"id": "echo 1000", "sudo": "exit 1", "apt-get": "exit 1", "dpkg-query": "exit 1"}
    status, said = run_with(tools, tmp_path, "install-dependencies", option)
    assert status == wanted, said
    assert re.search("only root can install these missing packages: .* librocksdb-dev ", said)


@pytest.mark.parametrize(("docker", "used"), [
    ('echo docker "$@"', "docker compose"), ('[ "$1" = info ]', "docker-compose")])
def test_compose_uses_the_command_that_exists(tmp_path: Path, docker: str, used: str) -> None:
    tools = {"docker": docker, "docker-compose": 'echo docker-compose "$@"'}
    status, said = run_with(tools, tmp_path, "compose", "down")
    assert (status, said) == (0, f"{used} --file {ROOT}/deploy/containers/compose.yaml down\n")


def test_compose_reaches_an_old_podman_through_its_socket(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tools = {"docker": "exit 1", "podman": '[ "$1" = info ] && echo fake.sock',
             "docker-compose": "echo $DOCKER_HOST"}
    status, said = run_with(tools, tmp_path, "compose", "down")
    assert status == 1 and "start podman.socket" in said
    monkeypatch.chdir(tmp_path)  # The whole path may be too long for a socket.
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("fake.sock")
        assert run_with(tools, tmp_path, "compose", "down") == (0, "unix://fake.sock\n")
