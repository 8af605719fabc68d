# SPDX-License-Identifier: Apache-2.0
"""x86's intrinsics and Eigen, beside GCC and the processor. The step `vcp-build` runs this."""

import re
from pathlib import Path

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written
from toolchain.vectors.cases import write_program

pytestmark = pytest.mark.usefixtures("terminal")

EIGEN_BUILDS = [
    "-O2 -DWHOLE -DSCALAR=double",
    "-O1 -DWHOLE -DSCALAR=float",
    "-O1 -DWHOLE -DSCALAR=std::complex<double> -DCOMPLEX",
    "-O0 -DSCALAR=std::complex<float> -DCOMPLEX -msse4.2",
    "-O2 -DSCALAR=float -mavx2",
    "-O0 -DSCALAR=double -DEIGEN_DONT_VECTORIZE",
]


def differing_cases() -> list[str]:
    """Runs both programs, whose lines have a name and a hash, and returns the names that differ."""
    wanted = succeed("./native").splitlines()
    got = succeed("vcp", "run", "module").splitlines()
    assert wanted
    return [one.rpartition(" ")[0] for one, other in zip(wanted, got, strict=True) if one != other]


@pytest.mark.parametrize("level", ["-O2", "-O0"] if EXHAUSTIVE else ["-O2"])
def test_every_intrinsic_gives_the_processors_result(level: str) -> None:
    source = write_program(all_immediates=EXHAUSTIVE and level == "-O2")
    is_intel = "GenuineIntel" in Path("/proc/cpuinfo").read_text()
    flags = ["-w", "-mavx2", "-fno-strict-aliasing", f"-DIS_INTEL={is_intel:d}", source, "-lm"]
    succeed("gcc", "-Og", "-mfma", *flags, "-o", "native")
    built = run(VCP_BUILD, "gcc", level, *flags, "-o", "module")
    assert built.returncode == 0, built.stderr
    assert "intrinsics.c uses approximate reciprocals" in built.stderr
    differing = differing_cases()
    assert not differing, "\n".join(differing)


@pytest.mark.parametrize("suffix", ["c", "cc"])
def test_operators_and_macros_behave_as_in_gcc(suffix: str) -> None:
    source = written(f"special.{suffix}", (HERE / "vectors/special.c").read_text())
    assert "never flushed to zero" in build_both(source, "-O1", "-mavx2")
    compare()
    assert "fesetround" in run("vcp", "run", "module", "round-upwards").stderr


@pytest.mark.parametrize("language", ["-xc -std=c89 -Wno-comment", "-xc++ -std=c++98"])
def test_the_headers_suit_old_and_strict_programs(language: str) -> None:
    source = written("old.c", "#define a +\n#include <x86intrin.h>\nint y1, uint8_t, fesetround;\n")
    flags = ["-pedantic", "-Wall", "-Wextra", "-fno-lax-vector-conversions", "-fsyntax-only"]
    checked = run(VCP_BUILD, "cc", *flags, *language.split(), source)
    assert (checked.returncode, checked.stderr) == (0, "")


def test_sse2_becomes_vector_instructions() -> None:
    text = """#include <emmintrin.h>
        int step(__m128i a, __m128i b) {
          a = _mm_max_epu8(_mm_subs_epu8(_mm_slli_si128(a, 1), b), _mm_shuffle_epi32(b, 27));
          a = _mm_packs_epi16(_mm_madd_epi16(a, b), _mm_srai_epi16(a, 3));
          return _mm_movemask_epi8(_mm_cmpgt_epi8(a, b));
        }"""
    succeed(VCP_BUILD, "cc", "-O2", "-c", written("step.c", text))
    code = succeed("llvm-objdump-22", "-d", "step.o")
    assert "i8x16.max_u" in code
    assert not re.search("_lane|load|store|call", code)


def test_a_program_that_includes_simde_gets_x86s_results() -> None:
    text = """#define SIMDE_ENABLE_NATIVE_ALIASES
        #include <simde/x86/avx2.h>
        #include <stdio.h>
        int main(int one, char** arguments) {
          const __m128d a = _mm_set1_pd(1.5 * one);
          printf("%g %d", _mm_cvtsd_f64(a * a), _mm_cvtsd_si32(a + 1));
        }"""
    succeed(VCP_BUILD, "cc", "-O1", written("portable.c", text), "-o", "module")
    assert succeed("vcp", "run", "module") == "2.25 2"


@pytest.mark.parametrize("options", EIGEN_BUILDS if EXHAUSTIVE else ["-O0 -DSCALAR=double"])
def test_eigen_gives_the_native_bits(options: str) -> None:
    flags = ["-I/usr/include/eigen3", "-DNDEBUG", "-DEIGEN_NO_CPUID", *options.split()]
    assert "depend on the processor's caches" in build_both(HERE / "vectors/eigen.cc", *flags)
    differing = differing_cases()
    assert not differing, "\n".join(differing)


def test_complex_quotients_and_absolute_values_have_the_native_bits() -> None:
    assert build_both(HERE / "vectors/complex.c", "-O2") == ""
    compare()
