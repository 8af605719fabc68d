# SPDX-License-Identifier: Apache-2.0
"""Rewrites clang's unoptimised LLVM IR where programs rely on the behaviour of x86-64.

Each rule takes and returns the text of a module. clang has no option for any of them.
"""

import re

TO_INTEGER = re.compile(r"^  %(\S+) = fpto([su])i (float|double) (\S+) to i(8|16|32|64)\b.*", re.M)
QUAD_RESULT = re.compile(
    r"^  %(\S+) = ((?:fadd|fsub|fmul|fdiv|call) (?:[a-z]+ )*fp128 .*"
    r"|[su]itofp i128 \S+ to fp128.*)",
    re.M,
)
QUAD_CONSTANT = re.compile(r'"[^"\n]*"|\b0xL([0-9A-F]{16})([0-9A-F]{16})')
POWER = """
define internal {kind} @{name}.kept({kind} %x, {kind} %y) alwaysinline {{
  %known.x = call i1 @llvm.is.constant.{suffix}({kind} %x)
  %known.y = call i1 @llvm.is.constant.{suffix}({kind} %y)
  %square = fcmp oeq {kind} %y, 2.0
  %inverse = fcmp oeq {kind} %y, -1.0
  %simple = or i1 %square, %inverse
  %easy = or i1 %simple, %known.x
  %allowed = and i1 %easy, %known.y
  br i1 %allowed, label %simplify, label %keep
simplify:
  %simplified = call {kind} @llvm.pow.{suffix}({kind} %x, {kind} %y)
  ret {kind} %simplified
keep:
  %kept = call {kind} @{name}({kind} %x, {kind} %y) nobuiltin
  ret {kind} %kept
}}
"""
EXTRA_BITS = 113 - 64  # A long double has 113 bits of precision in WebAssembly, and 64 on x86.


def convert_floats(module: str) -> str:
    """Converts floats that are out of an integer's range as cvttsd2si does, without saturating."""

    def convert(found: re.Match[str]) -> str:
        name, sign, kind, value, bits = found.groups()
        width = 64 if bits == "64" or (sign, bits) == ("u", "32") else 32
        limit, integer, own = 2 ** (width - 1), f"i{width}", f"%convert.{name}"
        operand = f"{integer}.{'f32' if kind == 'float' else 'f64'}({kind} {value})"
        lines = [
            f"{own}.low = call {integer} @llvm.fptosi.sat.{operand}",
            f"{own}.fits = fcmp olt {kind} {value}, {limit}.0",
            f"{own} = select i1 {own}.fits, {integer} {own}.low, {integer} -{limit}",
        ]
        if (sign, bits) == ("u", "64"):
            lines += [
                f"{own}.high = call i64 @llvm.fptoui.sat.{operand}",
                f"{own}.over = fcmp oge {kind} {value}, {2 * limit}.0",
                f"{own}.upper = select i1 {own}.over, i64 0, i64 {own}.high",
                f"{own}.large = fcmp oge {kind} {value}, {limit}.0",
                f"%{name} = select i1 {own}.large, i64 {own}.upper, i64 {own}",
            ]
        else:
            cast = "bitcast" if int(bits) == width else "trunc"
            lines.append(f"%{name} = {cast} {integer} {own} to i{bits}")
        return "\n".join(f"  {line}" for line in lines)

    return TO_INTEGER.sub(convert, module)


def round_long_doubles(module: str) -> str:
    """Rounds each constant and result of type long double to 64 significant bits."""

    def round_constant(found: re.Match[str]) -> str:
        if not found[1]:
            return found[0]
        bits = int(found[2] + found[1], 16)
        bits += (1 << EXTRA_BITS - 1) - 1 + (bits >> EXTRA_BITS & 1)
        high, low = divmod(bits >> EXTRA_BITS << EXTRA_BITS, 1 << 64)
        return f"0xL{low:016X}{high:016X}"

    if "fp128" not in module:
        return module
    rounded = r"  %quad.\1 = \2\n  %\1 = call fp128 @__vcp_round_to_x87(fp128 %quad.\1)"
    declaration = "declare fp128 @__vcp_round_to_x87(fp128) nounwind willreturn memory(none)\n"
    return QUAD_RESULT.sub(rounded, QUAD_CONSTANT.sub(round_constant, module)) + declaration


def merge_common_variables(module: str) -> str:
    """Implements -fcommon, which WebAssembly's object files lack."""
    return re.sub(r"^(@\S+ = )common ", r"\1weak ", module, flags=re.M)


def adapt_main(module: str) -> str:
    """Adds the function that linux/start.c calls, since a call must match main's exact type."""
    main = re.search(r"^define [^@\n]*?(\w+) @(main|__main_argc_argv)\((.*?)\) ", module, re.M)
    if not main:
        return module
    result, name, parameters = main.groups()
    offered = ["i32 %count", "ptr %arguments", "ptr %environment"]
    call = f"call {result} @{name}({', '.join(offered[: parameters.count('%')])})"
    body = f"%code = {call}\n  ret i32 %code" if result == "i32" else f"{call}\n  ret i32 0"
    return f"{module}define hidden i32 @__vcp_main({', '.join(offered)}) {{\n  {body}\n}}\n"


def keep_powers(module: str) -> str:
    """Simplifies pow only as GCC does. clang would turn pow(2, y) into exp2(y), with other bits."""
    for kind, name, suffix in ("double", "pow", "f64"), ("float", "powf", "f32"):
        if f"declare {kind} @{name}({kind} noundef, {kind} noundef)" in module:
            module = module.replace(f"call {kind} @{name}(", f"call {kind} @{name}.kept(")
            module += POWER.format(kind=kind, name=name, suffix=suffix)
    return module
