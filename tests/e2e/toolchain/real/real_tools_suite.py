# SPDX-License-Identifier: Apache-2.0
"""Much-used tools and their libraries give Debian's results. The step `tools` runs this file."""

import gzip
import shutil
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import run, succeed
from harness.tools.shell import Shell
from toolchain import real_tools as tools
from toolchain.building import HERE, VCP_BUILD, compare, written
from toolchain.real_programs import Program, inputs, module

pytestmark = pytest.mark.usefixtures("terminal")

VARIABLES = [f"--env={name}={value}" for name, value in tools.NATIVE_VARIABLES.items()]
WORKFLOW = {
    "bcftools": tools.BCFTOOLS,
    "bedtools": tools.BEDTOOLS,
    "bgzip": tools.BGZIP,
    "bowtie2": tools.BOWTIE2,
    "bowtie2-build": tools.BOWTIE2_BUILD,
    "fastp": tools.FASTP,
    "samtools": tools.SAMTOOLS,
    "tabix": tools.TABIX,
}


def test_the_libraries_compress_as_debians_do(monkeypatch: pytest.MonkeyPatch) -> None:
    words = tools.tool_inputs() / "pairs.sam"
    command = [HERE / "real/compressors.c", "-lbz2", "-llzma", "-lzstd", "-ldeflate", "-lisal"]
    folders = [f"-I{tools.DEBIAN}/usr/include", f"-L{tools.DEBIAN}/usr/lib/x86_64-linux-gnu"]
    succeed("gcc", *folders, *command, "-o", "native")
    monkeypatch.setenv("VCP_BUILD_LIBRARIES", "bzip2,liblzma,zstd,libdeflate,isa-l")
    built = run(VCP_BUILD, "gcc", *command, "-o", "module")
    assert built.returncode == 0 and "wasm-ld" not in built.stderr, built.stderr
    assert "ISA-L is built without its assembly" in built.stderr
    assert "same (0)" in compare(*VARIABLES, f"--input={words}", "--ignore=^isa-l")


def test_cmake_finds_the_libraries(monkeypatch: pytest.MonkeyPatch) -> None:
    project = """cmake_minimum_required(VERSION 3.25)
        project(a C)
        find_package(BZip2 REQUIRED)
        find_package(LibLZMA 5.4 REQUIRED)
        find_package(zstd 1.5 CONFIG REQUIRED)
        add_library(shared SHARED shared.c)
        target_link_libraries(shared PRIVATE hts)
        add_executable(a a.c)
        target_link_libraries(a shared BZip2::BZip2 LibLZMA::LibLZMA zstd::libzstd_shared)"""
    written("CMakeLists.txt", project)
    written("shared.c", "#include <htslib/hts.h>\nvoid show() { puts(hts_feature_string()); }")
    written("a.c", "#include <zstd.h>\nint main() { show(); puts(ZSTD_versionString()); }")
    monkeypatch.setenv("VCP_BUILD_LIBRARIES", "bzip2,liblzma,zstd,htslib")
    succeed(VCP_BUILD, "sh", "-c", "cmake . && make")
    output = succeed("vcp", "run", "a", "--input=a.c")
    assert "libdeflate=yes lzma=yes bzip2=yes" in output and output.endswith("\n1.5.4\n")


@pytest.mark.parametrize("tool", tools.RUNS, ids=lambda one: f"{one.package}-{Path(one.path).name}")
def test_compare_finds_no_difference(tool: Program) -> None:
    options = [*VARIABLES, f"--ignore={tool.times}", "--running-clock"]
    options += [f"--file={one}" for one in tool.also_reads.split()]
    command = ["compare", *options, tools.native(tool), module(tool), "--", *tool.arguments]
    report = succeed(VCP_BUILD, *command, cwd=tools.tool_inputs())
    assert "exit code: same (0)" in report


def test_a_makefile_goes_from_reads_to_variants(
    start_daemon: Any, start_node: Any, tmp_path: Path
) -> None:
    daemon = start_daemon()
    local, remote = Shell(daemon, tmp_path / "local"), Shell(daemon, tmp_path / "remote")
    local.env |= tools.NATIVE_VARIABLES
    for folder in "local/bin", "local/work/reads", "modules":
        (tmp_path / folder).mkdir()
    for name, tool in WORKFLOW.items():
        shutil.copy(tools.native(tool), tmp_path / "local/bin" / name)
        shutil.copy(module(tool), tmp_path / "modules" / name)
    for seed, sample in enumerate("abc"):
        tools.write_pairs(local.folder / "reads" / sample, 2000, seed)
    shutil.copy(HERE / "real/variants.mk", local.folder / "Makefile")
    local.run(f"gzip -n reads/*; cp {inputs()}/genome.fa .; cp -r * {remote.folder}")
    # Debian's bcftools could read an index that another job has only begun.
    local.run("make")

    start_node(daemon)
    remote.run("vcp exec --install ../bin --writes '**' ../../modules/*; make -j4; make -q")
    assert remote.files() == local.files()
    calls = gzip.decompress((remote.folder / "calls/all.vcf.gz").read_bytes())
    assert calls.count(b"\ns0\t") > 50
