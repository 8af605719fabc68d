# SPDX-License-Identifier: Apache-2.0
"""The project configures like any CMake project. `scripts/test --step cmake` also builds it."""

import json
import shlex
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
OPTIONAL_LIBRARIES = ("libpq", "libsystemd", "libtcmalloc_minimal")


def configure(build, *options):
    return subprocess.run(
        ["cmake", "-S", ROOT, "-B", build, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *options],
        capture_output=True, text=True, timeout=3000, check=False)


def flags_of_the_server(build, *options):
    done = configure(build, *options)
    assert done.returncode == 0, done.stdout + done.stderr
    return flags_of("vcp_server", build)


def flags_of(target, build):
    commands = json.loads((build / "compile_commands.json").read_text())
    return next(shlex.split(entry["command"]) for entry in commands
                if f"/{target}.dir/" in entry["command"])


def hiding_optional_libraries(directory):
    """Returns the CMake option for a pkg-config that does not find the optional libraries."""
    wrapper = directory / "pkg-config"
    patterns = "|".join(f"*{name}*" for name in OPTIONAL_LIBRARIES)
    wrapper.write_text(f'#!/bin/sh\ncase "$*" in {patterns}) exit 1;; esac\nexec pkg-config "$@"\n')
    wrapper.chmod(0o755)
    return f"-DPKG_CONFIG_EXECUTABLE={wrapper}"


def test_the_default_build_is_optimised_and_tolerates_warnings(tmp_path):
    flags = flags_of_the_server(tmp_path)
    assert "-O2" in flags and "-Og" not in flags
    assert "-Werror" not in flags
    assert "/Unity/" in flags[-1]
    assert "-Og" in flags_of("vcp_rest_rare", tmp_path)


@pytest.mark.parametrize("option", ["-DVCP_OPTIMISE_ALL=ON", "-DCMAKE_BUILD_TYPE=Release"])
def test_a_release_also_optimises_code_that_runs_rarely(tmp_path, option):
    flags_of_the_server(tmp_path, "-DBUILD_TESTING=OFF", option)
    assert " -Og " not in (tmp_path / "compile_commands.json").read_text()


@pytest.mark.parametrize(("version", "is_used"), [
    ("48.0.0", False), ("48.0.10", False), ("48.0.99", True), ("49.0.0", False)])
def test_an_installed_wasmtime_is_used_only_with_its_fixes(tmp_path, version, is_used):
    prefix, build = tmp_path / "prefix", tmp_path / "build"
    (prefix / "lib").mkdir(parents=True)
    (prefix / "lib/libwasmtime.a").touch()
    (prefix / "include").mkdir()
    (prefix / "include/wasmtime.h").write_text(f'#define WASMTIME_VERSION "{version}"\n')
    done = configure(build, "-GNinja", "-DBUILD_TESTING=OFF", f"-DCMAKE_PREFIX_PATH={prefix}")
    assert done.returncode == 0, done.stderr
    assert (f"Passing over Wasmtime {version}" in done.stderr) != is_used
    assert (str(prefix) in (build / "build.ninja").read_text()) == is_used


def test_warnings_are_errors_in_the_presets(tmp_path):
    assert "-Werror" in flags_of_the_server(tmp_path, "--preset", "debug")


def test_the_programs_need_no_test_tools_and_no_optional_libraries(tmp_path):
    hidden = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
              for name in ("GTest", "benchmark", "Python3")]
    flags = flags_of_the_server(
        tmp_path / "build", hiding_optional_libraries(tmp_path), *hidden, "-DBUILD_TESTING=OFF",
        "-DVCP_WITH_POSTGRESQL=OFF", "-DVCP_WITH_SYSTEMD=OFF", "-DVCP_WITH_TCMALLOC=OFF",
        "-DCMAKE_BUILD_TYPE=Release")
    assert "-DNDEBUG" in flags


def test_all_that_is_missing_is_reported_at_once(tmp_path):
    done = configure(tmp_path / "build", hiding_optional_libraries(tmp_path),
                     "-DCMAKE_DISABLE_FIND_PACKAGE_CLI11=ON")
    assert done.returncode != 0
    for advice in ("CLI11", "-DVCP_WITH_POSTGRESQL=OFF", "-DVCP_WITH_TCMALLOC=OFF"):
        assert advice in done.stderr
    assert "RocksDB" not in done.stderr


def test_a_misspelt_build_type_gets_a_warning(tmp_path):
    done = configure(tmp_path, "-DBUILD_TESTING=OFF", "-DCMAKE_BUILD_TYPE=Relase")
    assert "build type Relase is unknown" in done.stderr


def test_installation_follows_the_chosen_directories(tmp_path):
    flags_of_the_server(tmp_path, "-DBUILD_TESTING=OFF", "-DCMAKE_INSTALL_LIBDIR=lib64",
                        "-DCMAKE_INSTALL_BINDIR=programs", "-DCMAKE_INSTALL_INCLUDEDIR=headers")
    scripts = "".join(path.read_text() for path in tmp_path.rglob("cmake_install.cmake"))
    for directory in ("lib64", "lib64/cmake/AmbientVCP", "programs", "headers/vcp/client"):
        assert f'"${{CMAKE_INSTALL_PREFIX}}/{directory}"' in scripts
    assert '"${CMAKE_INSTALL_PREFIX}/lib"' not in scripts
