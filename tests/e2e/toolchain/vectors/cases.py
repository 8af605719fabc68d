# SPDX-License-Identifier: Apache-2.0
"""Writes a C program that calls each x86 intrinsic. driver.h gives it operands and prints hashes.

The names come from vcp-build's headers and the signatures from GCC's, so none can be forgotten.
"""

import random
import re
from dataclasses import dataclass
from pathlib import Path

from harness.tools.packages import succeed
from toolchain.building import VCP_BUILD, written

HERE = Path(__file__).parent
NAME = r"_(?:mm|mm256|m|MM|CMP|SIDD)_\w+"
# GCC has no function of these names for AVX2. Each has the signature of another intrinsic.
SAME_SIGNATURE = {
    r"(_mm\d*)_(?:ceil|floor)_(p.)": r"\1_sqrt_\2",
    r"_mm_(?:ceil|floor)_(s.)": r"_mm_add_\1",
    r"_mm_test_all_ones": "_mm_movemask_epi8",
    r"_mm_test_\w+_zeros": "_mm_testz_si128",
    r"_mm_broadcastsi128_si256": "_mm256_broadcastsi128_si256",
    r"_mm_broadcastsd_pd": "_mm_movedup_pd",
    r"_mm_stream_si64x": "_mm_stream_si64",
}
# The values of an intrinsic's last operand, if that is part of the instruction.
IMMEDIATES = {
    r"gather": [1, 2, 4, 8],
    r"_cmp_|256_(extract|insert)_epi8": range(32),
    r"round|_mm_blend_(ps|epi32)|256_(blend|permute|shuffle)_pd": range(16),
    r"_mm_(extract|insert)_epi8|256_(extract|insert)_epi16": range(16),
    r"_mm_(extract|insert)_epi16|256_(extract|insert)_epi32": range(8),
    r"(extract|insert)[fi]128|_mm_(extract|insert)_epi64": range(2),
    r"extract|insert_e?pi|pextrw|pinsrw|_mm_(blend|permute|shuffle)_pd|prefetch": range(4),
    r"cmp[ei]str": range(128),
    r"shuf|permute|blend|alignr|_dp_|mpsadbw|insert_ps|li_(si|epi)(128|256)": range(256),
}
# Only these may differ in the bits of a NaN, which the sandbox makes canonical when it computes.
COMPUTES = re.compile(r"add|sub|mul|div|sqrt|rcp|round|ceil|floor|_dp_|cvt[ps][sd]_[ps][sd]")


@dataclass
class Signature:
    result: str
    parameters: list[str]


def offered_names() -> tuple[set[str], set[str]]:
    """Returns the intrinsics and the constants that vcp-build's headers define."""
    text = succeed(VCP_BUILD, "cc", "-E", "-dD", written("all.c", "#include <x86intrin.h>\n"))
    constants = set(re.findall(rf"#define (?=_[A-Z])({NAME}) ", text))
    return set(re.findall(rf"\b{NAME}", text)) - constants, constants


def gccs_signatures() -> dict[str, Signature]:
    text = succeed("gcc", "-O1", "-E", "-P", written("all.c", "#include <x86intrin.h>\n"))
    text = re.sub(r"__attribute__ ?\(\([^()]*\)\)", "", " ".join(text.split()))
    return {
        name: Signature(result.strip(), re.findall(r"([^,]+?) ?__\w+ ?(?:, ?|$)", parameters))
        for result, name, parameters in re.findall(
            rf"extern __inline ([\w ]+?) ({NAME}) ?\(([^()]*)\)", text
        )
    }


def signature_of(name: str, signatures: dict[str, Signature]) -> Signature:
    for pattern, other in SAME_SIGNATURE.items():
        if found := re.fullmatch(pattern, name):
            return signatures[found.expand(other)]
    assert name in signatures, f"{name} is offered, but no test calls it"
    return signatures[name]


def immediates(name: str, signature: Signature, is_whole: bool) -> list[int]:
    if not signature.parameters or not re.search(r"int\b", signature.parameters[-1]):
        return []
    values = next((list(one) for key, one in IMMEDIATES.items() if re.search(key, name)), [])
    if is_whole or len(values) <= 4 or name in ("_mm_cmp_ps", "_mm_round_ps", "_mm_cmpestrm"):
        return values
    # Shifts give zero for most of the larger values.
    chance = random.Random(name)
    return sorted({*chance.sample(values[:16], 2), *chance.sample(values, 2)})


def operands(name: str, signature: Signature) -> list[str]:
    result: list[str] = []
    for index, kind in enumerate(signature.parameters):
        if "*" in kind:
            is_unaligned = bool(re.search("loadu|storeu|lddqu|maskmov", name))
            result.append(f"ADDRESS({32 * index + is_unaligned})")
        elif "gather" in name and result and result[-1].startswith("ADDRESS"):
            result.append(f"INDICES({kind}, {32 if 'i32gather' in name else 64})")
        else:
            result.append(f"OPERAND({kind}, {index})")
    return result


def statement(name: str, result: str, arguments: list[str]) -> str:
    """Returns a call that records all the defined bits of its result."""
    call = f"{name}({', '.join(arguments)})"
    if result == "void" or "undefined" in name:
        return f"{call}; record_memory()"
    if re.search(r"cast..128_..256", name):
        return f"RECORD(_mm256_castsi256_si128((__m256i){call}), 0)"
    if re.search("rcp|rsqrt", name):
        lanes = 1 if name.endswith("ss") else 8 if "256" in name else 4
        return f"APPROXIMATE({call}, {lanes}, {int('rsqrt' in name)})"
    widths = {"__m128": 4, "__m256": 4, "__m128d": 8, "__m256d": 8} if COMPUTES.search(name) else {}
    return f"RECORD({call}, {widths.get(result, 0)})"


def write_program(all_immediates: bool) -> Path:
    intrinsics, constants = offered_names()
    assert len(intrinsics) > 1000
    # special.c calls the macros and functions that need more than operands.
    special = set(
        re.findall(
            r"_MM_\w+(?=\()|_MM_ALIGN16|_mm_(?:.etcsr|malloc|free)",
            (HERE / "special.c").read_text(),
        )
    )
    signatures = gccs_signatures()
    cases = {name: f"RECORD((long){name}, 0)" for name in sorted(constants - special)}
    for name in sorted(intrinsics - special):
        signature = signature_of(name, signatures)
        arguments = operands(name, signature)
        calls = {
            f"{name}_{value}": [*arguments[:-1], str(value)]
            for value in immediates(name, signature, all_immediates)
        }
        for label, call in (calls or {name: arguments}).items():
            cases[label] = statement(name, signature.result, call)
    lines = [
        f'#include "{HERE}/driver.h"',
        *(f"static void case{label}(void) {{ {code}; }}" for label, code in cases.items()),
        "const struct Case cases[] = {",
        *(f'{{"{label}", case{label}}},' for label in cases),
        "{0}};",
    ]
    return written("intrinsics.c", "\n".join(lines))
