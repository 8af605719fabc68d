# SPDX-License-Identifier: Apache-2.0
"""Fuses multiplications with additions where GCC does so for glibc's exp, log and pow.

The sandbox always fuses relaxed_madd. clang cannot know that, so it never chooses the instruction.
"""

import re
import subprocess

PRODUCT = re.compile(r"^  (%\S+) = fmul double (\S+), (\S+)$", re.M)
SUM = re.compile(r"  (%\S+) = f(add|sub) double (\S+), (\S+)")
FUSED = """
define internal double @fused(double %a, double %b, double %c)
    alwaysinline "target-features"="+relaxed-simd" {
  %x = insertelement <2 x double> poison, double %a, i32 0
  %y = insertelement <2 x double> poison, double %b, i32 0
  %z = insertelement <2 x double> poison, double %c, i32 0
  %pair = call <2 x double> @llvm.wasm.relaxed.madd.v2f64(
    <2 x double> %x, <2 x double> %y, <2 x double> %z)
  %result = extractelement <2 x double> %pair, i32 0
  ret double %result
}
"""


def fuse_one(total: re.Match[str], product: str, a: str, b: str) -> str:
    name, operation, left, right = total.groups()
    c, negated, before = right if left == product else left, f"%negated.{name[1:]}", ""
    if operation == "sub":
        before = f"  {negated} = fneg double {c if left == product else a}\n"
        a, c = (a, negated) if left == product else (negated, c)
    return f"{before}  {name} = call double @fused(double {a}, double {b}, double {c})"


def fuse_function(function: str) -> str:
    """Fuses each product, in order, that only sums in its own block use."""
    for product, a, b in PRODUCT.findall(function):
        [block] = (one for one in function.split("\n\n") if f"  {product} = " in one)
        uses = re.findall(rf"^  \S+ .*{re.escape(product)}(?![\w.]).*", function, re.M)
        sums = [total for use in uses if use in block and (total := SUM.fullmatch(use))]
        if len(sums) == len(uses):
            for total in sums:
                function = function.replace(total[0], fuse_one(total, product, a, b))
    return function


def fuse(module: str) -> str:
    simplify = ["opt-22", "-S", "-passes=cgscc(inline),function(sroa,early-cse,simplifycfg)"]
    module = subprocess.check_output(simplify, input=module, text=True)
    module = module.replace("call double @llvm.fma.f64", "call double @fused")
    return "\n}\n".join(map(fuse_function, module.split("\n}\n"))) + FUSED
