# SPDX-License-Identifier: Apache-2.0
"""`vcp-build library`, and the builds that name its libraries. The step `vcp-build` runs this."""

import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from harness.tools.packages import CACHE, run, succeed
from harness.wait import eventually
from toolchain.building import ROOT, VCP_BUILD, written

pytestmark = pytest.mark.usefixtures("terminal")

NAMES = "VCP_BUILD_LIBRARIES"
PROGRAM = """
    #include <libdeflate.h>
    #include <stdio.h>
    int main() { printf("%x", libdeflate_crc32(0, "abc", 3)); }"""
CONFIGURE = "AC_INIT(a, 1)\nAC_PROG_CC\n{}\nAC_CONFIG_FILES(Makefile)\nAC_OUTPUT\n"
CMAKE = """cmake_minimum_required(VERSION 3.25)\nproject(a C)\nadd_executable(a a.c)
    set_target_properties(a PROPERTIES RUNTIME_OUTPUT_DIRECTORY ..)\n"""
MESON = "project('a', 'c')\nexecutable('a', 'a.c', dependencies: {})"
MESON_STEPS = "meson setup out; meson compile -C out; cp out/a ."
# Each project has its files and its commands.
PROJECTS = {
    "make": ({"Makefile": "CFLAGS = -MMD\nLDLIBS = -ldeflate\na: a.o"}, "make"),
    "depend": ({"Makefile": "a:\n\tgcc -M a.c\n\tgcc -o a a.c -ldeflate"}, "make"),
    "pkg-config": (
        {"Makefile": "a:\n\tpkg-config libdeflate\n\tcc -o a a.c `pkg-config --libs libdeflate`"},
        "make",
    ),
    "configure": (
        {
            "configure.ac": CONFIGURE.format("AC_CHECK_LIB(deflate, libdeflate_crc32, , exit 1)"),
            "Makefile.in": "a: ; @CC@ -o a a.c @LIBS@",
        },
        "autoconf; ./configure; make",
    ),
    "cmake": (
        {
            "CMakeLists.txt": CMAKE
            + """find_path(LIBDEFLATE_INCLUDE_DIR libdeflate.h REQUIRED)
            find_library(DEFLATE_LIBRARY deflate REQUIRED)
            target_include_directories(a PRIVATE ${LIBDEFLATE_INCLUDE_DIR})
            target_link_libraries(a ${DEFLATE_LIBRARY})"""
        },
        "cmake -B out; cmake --build out",
    ),
    "cmake-pkg-config": (
        {
            "CMakeLists.txt": CMAKE
            + """find_package(PkgConfig)
            pkg_check_modules(FAST REQUIRED IMPORTED_TARGET libdeflate>=1.10)
            target_link_libraries(a PkgConfig::FAST)"""
        },
        "cmake -B out; cmake --build out",
    ),
    "meson": (
        {"meson.build": MESON.format("dependency('libdeflate', version: '>1')")},
        MESON_STEPS,
    ),
    "meson-static": (
        {
            "meson.build": MESON.format(
                "meson.get_compiler('c').find_library('deflate', static: true)"
            )
        },
        MESON_STEPS,
    ),
}


@pytest.mark.parametrize("kind", PROJECTS)
def test_a_failed_build_works_after_the_summarys_commands(kind: str) -> None:
    files, steps = PROJECTS[kind]
    for name, text in {"a.c": PROGRAM, **files}.items():
        written(name, text)
    succeed(VCP_BUILD, "library", "libdeflate")  # That it is in the cache must not suffice.
    shell = ["env", f"PATH={VCP_BUILD.parent}:{os.environ['PATH']}", "sh", "-ec"]
    script = "; ".join(f"vcp-build {one}" for one in steps.split(";"))
    failed = run(*shell, script)
    advice = f"  vcp-build library libdeflate\n  export {NAMES}=libdeflate\n"
    assert failed.returncode != 0 and advice in failed.stderr, failed
    succeed(*shell, advice + script)
    assert succeed("vcp", "run", "a", "--input=a.c") == "352441c2"


def test_cmake_finds_the_packages_in_a_users_prefix() -> None:
    for folder in "own/lib/cmake/one", "own/share/two/cmake", "project/top":
        Path(folder).mkdir(parents=True)
    written("own/lib/cmake/one/oneConfig.cmake", "")
    written("own/share/two/cmake/twoConfig.cmake", "")
    finding = """cmake_minimum_required(VERSION 3.25)
        project(p NONE)\nfind_package(one REQUIRED)\nfind_package(two REQUIRED)"""
    written("project/top/CMakeLists.txt", finding)
    succeed(VCP_BUILD, "cmake", "-Bout", "project/top", f"-DCMAKE_PREFIX_PATH={Path.cwd()}/own")


def test_the_summary_names_all_missing_libraries(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(NAMES, "libdeflate")
    headers = "bzlib.h", "lzma.h", "zstd.h", "isa-l/crc.h", "htslib/sam.h", "libdeflate.h"
    source = written("a.cc", "".join(f"#include <{one}>\n" for one in headers))
    summary = run(VCP_BUILD, "c++", "-c", source).stderr
    assert "library bzip2 htslib isa-l liblzma zstd\n" in summary and "hidden" not in summary
    assert f"{NAMES}=bzip2,htslib,isa-l,libdeflate,liblzma,zstd\n" in summary
    assert "vcp-build library" not in run(VCP_BUILD, "cc", written("b.c", "#include <b.h>")).stderr


def test_a_projects_own_folders_come_first(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(NAMES, "libdeflate")
    prefix = succeed(VCP_BUILD, "library", "libdeflate").strip()
    Path("own").mkdir()
    written("own/libdeflate.h", "int own(void);\n#define libdeflate_crc32(...) own()")
    succeed(VCP_BUILD, "cc", "-c", written("own.c", "int own(void) { return 7; }"))
    succeed(VCP_BUILD, "ar", "rc", "own/libdeflate.a", "own.o")
    folders = [f"-I{prefix}/include", f"-L{prefix}/lib", "-Iown", "-Lown"]
    succeed(VCP_BUILD, "cc", *folders, written("a.c", PROGRAM), "-ldeflate")
    assert succeed("vcp", "run", "a.out", "--input=a.c") == "7"


def test_a_library_links_what_it_needs_but_does_not_show_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv(NAMES, "htscodecs")
    source = """
        #include <stdio.h>
        #include <htscodecs/arith_dynamic.h>
        #if __has_include(<bzlib.h>)
        #error
        #endif
        int main() {
          unsigned char text[999] = {1, 2, 3};
          unsigned size, with_bzip2 = 4;
          printf("%.3s", arith_compress(text, sizeof text, &size, with_bzip2) + 3);
        }"""
    succeed(VCP_BUILD, "cc", written("a.c", source), "-lhtscodecs")
    assert succeed("vcp", "run", "a.out", "--input=a.c") == "BZh"
    assert "library bzip2\n" in run(VCP_BUILD, "cc", "a.c", "-lhtscodecs", "-lbz2").stderr
    licences = Path(succeed(VCP_BUILD, "library", "htscodecs").strip(), "licenses")
    assert "Julian R Seward" in (licences / "bzip2/LICENSE").read_text()
    assert "BSD" in (licences / "htscodecs/LICENSE.md").read_text()


def test_a_wrong_name_is_explained(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, advice in {"bz2": "is bzip2", "zlib": "already", "../a": "bzip2, htscodecs"}.items():
        ran = run(VCP_BUILD, "library", "htslib", name)
        assert (ran.returncode, ran.stdout) == (2, "") and advice in ran.stderr
    assert "libdeflate, liblzma, zstd" in succeed(VCP_BUILD, "library")
    monkeypatch.setenv(NAMES, "zstd curl")
    assert f"{NAMES} is wrong: there is no library 'curl'" in run(VCP_BUILD, "make").stderr


def with_stand_in(name: str, script: str) -> list[str]:
    """Returns the start of a command for which the script takes the place of a program."""
    Path(f"for-{name}").mkdir()
    written(f"for-{name}/{name}", f"#!/bin/sh\n{script}").chmod(0o755)
    return ["env", f"PATH={Path.cwd()}/for-{name}:{os.environ['PATH']}"]


def test_the_package_builds_a_library_once_after_any_failure(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    succeed(VCP_BUILD, "library", "bzip2")  # This downloads the source.
    script = '. "$root/deploy/release/toolchain.sh"; make_toolchain_package 1'
    succeed("env", f"root={ROOT}", "scratch=.", "dist=.", "bash", "-euc", script)
    succeed("dpkg-deb", "--extract", "vcp-build_1_all.deb", "installed")
    monkeypatch.setenv("XDG_CACHE_HOME", str(Path("cache").absolute()))
    tool, cache = "installed/usr/bin/vcp-build", Path("cache/ambient-vcp/vcp-build")
    command = [tool, "library", "bzip2"]

    offline = with_stand_in("apt-get", "echo 'E: no route' >&2; exit 100")
    assert "cannot download bzip2 from Debian:\nE: no route" in run(*offline, *command).stderr

    downloads = "debian/deb-src/bzip2"
    shutil.copytree(CACHE / "vcp-build" / downloads, cache / downloads)
    [archive] = (cache / downloads).glob("*.orig.*")
    archive.write_bytes(archive.read_bytes()[:-1])
    assert re.search(f"damaged, delete .*{downloads}", run(*command).stderr)
    shutil.copy(CACHE / "vcp-build" / downloads / archive.name, archive)

    slow = with_stand_in("llvm-ar-22", f"touch {Path.cwd()}/reached; exec sleep 600")
    with subprocess.Popen([*slow, *command], start_new_session=True) as killed:
        try:
            eventually(Path("reached").exists, "the last step of the library", 300)
        finally:
            os.killpg(killed.pid, signal.SIGKILL)

    parallel = '"$@" >one 2>&1 & "$@" >two 2>&1; wait $!; cat one two'
    log = succeed("sh", "-ec", parallel, "sh", *offline, *command)
    [prefix] = [one for one in (cache / "libraries").iterdir() if one.is_dir()]
    assert (log.count("building bzip2"), log.count(f"{prefix}\n")) == (1, 2 + log.count("waiting"))
    source = written("a.c", "#include <bzlib.h>\nint main() { puts(BZ2_bzlibVersion()); }")
    succeed("env", f"{NAMES}=bzip2", tool, "cc", source, "-lbz2")
    assert succeed("vcp", "run", "a.out", "--input=a.c").startswith("1.0.8")
