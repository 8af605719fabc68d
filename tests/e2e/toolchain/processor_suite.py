# SPDX-License-Identifier: Apache-2.0
"""What a program learns about the processor. The step `vcp-build` runs this."""

import importlib
import random

import pytest

from harness.tools.packages import run, succeed
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD, build_both, compare, written

pytestmark = pytest.mark.usefixtures("terminal")

PROBE = HERE / "probes/processor.c"
WITH_HEADER = "#include <cpuid.h>\nint main() { return !__get_cpuid_max(0, 0); }"
INLINE = 'int main() { int a = 0; __asm__("cpuid" : "+a"(a) : : "ebx", "ecx", "edx"); }'


@pytest.mark.parametrize(("name", "level"), [("a.c", "-O0"), ("a.cc", "-O2")])
def test_every_way_of_asking_gives_the_same_answer(name: str, level: str) -> None:
    build_both(written(name, PROBE.read_text()), level, "-mxsave", "-mno-red-zone")
    compare()


def test_the_processor_has_nothing_beyond_avx2() -> None:
    source = r"""#include <cpuid.h>
        #include <stdio.h>
        #ifdef __x86_64__
        #error "This would select assembly."
        #endif
        int main(void) {
          unsigned a, b, c, d, vendor[4] = {0};
          __cpuid(0, a, vendor[0], vendor[2], vendor[1]);
          __cpuid(1, a, b, c, d);
          printf("%s %x ", (char*)vendor, c & (bit_AES | bit_PCLMUL | bit_RDRND));
          __cpuid_count(7, 0, a, b, c, d);
          printf("%d %d ", b == (bit_AVX2 | bit_BMI | bit_BMI2) && !c && !d,
                 __builtin_cpu_supports("avx512f"));
          __cpuid_count(4, 0, a, b, c, d);
          printf("%d %d", ((b >> 22) + 1) * ((b & 4095) + 1) * (c + 1), __builtin_cpu_is("intel"));
        }"""
    succeed(VCP_BUILD, "cc", written("a.c", source), "-o", "a.wasm")
    assert succeed("vcp", "run", "a.wasm") == "GenuineIntel 0 1 0 32768 1"


@pytest.mark.parametrize("code", ["cpuid; rdtsc", ".byte 0x0f, 0xa2, 0x0f, 0x31", "cpuid; pop %0"])
def test_other_assembly_remains_an_error(code: str) -> None:
    built = run(VCP_BUILD, "cc", "-c", written("a.c", INLINE.replace("cpuid", code)))
    assert built.returncode != 0
    assert "constraint '+a'" in built.stderr


def test_an_unused_question_does_not_keep_a_file_from_its_remedy() -> None:
    source = """inline void wait() { __asm__("cpuid"); }
        int main(int count, char**) {
          int cleared[count] = {0};
          return cleared[0];
        }"""
    succeed(VCP_BUILD, "c++", "-c", written("a.cc", source))


@pytest.mark.parametrize("source", [WITH_HEADER, INLINE])
def test_configure_finds_no_more_than_before(source: str) -> None:
    assert run(VCP_BUILD, "cc", "-c", written("conftest.c", source)).returncode != 0
    succeed(VCP_BUILD, "cc", "-c", written("own.c", source))


def test_fuzzed_statements_keep_their_lines(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(VCP_BUILD.parent)
    processor, chance = importlib.import_module("vcp_build.processor"), random.Random(1)
    original = PROBE.read_text()
    for _ in range(30_000 if EXHAUSTIVE else 300):
        text = list(original)
        for _ in range(chance.randint(1, 30)):
            text[chance.randrange(len(text))] = chance.choice(original)
        source = "".join(text)
        answered = processor.answer_questions(source).replace(processor.DECLARATIONS, "")
        assert answered.count("\n") == source.count("\n")
