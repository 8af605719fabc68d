# SPDX-License-Identifier: Apache-2.0
"""Makes clang accept the code and the options that GCC 12 accepts."""

from . import say

# These three lists come from `diagtool show-enabled`, which prints what clang rejects by default.
# Code that GCC also rejects remains an error, because configure's tests depend on that.
ACCEPTED_WITH_A_WARNING = """
    implicit-function-declaration implicit-int int-conversion incompatible-pointer-types
    incompatible-function-pointer-types return-mismatch parentheses non-pod-varargs atomic-access
    delegating-ctor-cycles init-priority-reserved invalid-gnu-asm-cast"""
ACCEPTED_SILENTLY = """
    c++11-narrowing register reserved-user-defined-literal dtor-typedef invalid-constexpr
    missing-template-arg-list-after-template-kw elaborated-enum-class
    gnu-array-member-paren-init invalid-partial-specialization
    incompatible-ms-struct unknown-warning-option"""
ACCEPTED_IF_PERMISSIVE = "address-of-temporary static-float-init out-of-line-declaration"

DEFAULTS = [
    # clang would exploit undefined behaviour in other places than GCC does.
    *("-fno-strict-aliasing", "-fwrapv", "-fno-delete-null-pointer-checks", "-fno-strict-return"),
    "-fmath-errno",
    "-fvisibility=default",
    f"-fconstexpr-steps={2**25}",
    *(f"-Wno-error={name}" for name in ACCEPTED_WITH_A_WARNING.split()),
    *(f"-Wno-{name}" for name in ACCEPTED_SILENTLY.split()),
]
FOR_BOOST = [
    # Boost.Math would save the floating-point flags, which it does not do with a recent glibc.
    "-DBOOST_MATH_HAVE_FIXED_GLIBC=",
    # Boost.MPL computes the neighbours of each constant, even outside the range of an enumeration.
    # clang allows that only where __builtin_constant_p makes it fold, so this replaces MPL's cast.
    "-DBOOST_MPL_AUX_STATIC_CAST_HPP_INCLUDED",
    "-DBOOST_MPL_AUX_STATIC_CAST(T,x)="
    "(__builtin_constant_p(0) ? static_cast<T>(x) : static_cast<T>(x))",
]

# Options that begin with these change x86's arithmetic, its types or the code that a program picks.
CHANGES_X86 = (
    *("-mavx512", "-mfma4", "-mfpmath=both", "-mfpmath=sse,", "-mfpmath=sse+", "-mrecip", "-mx32"),
    *("-mlong-double-64", "-mlong-double-128", "-mpc32", "-mpc64", "-mms-bitfields"),
)
LOOSENS_ARITHMETIC = ("-fassociative-math", "-freciprocal-math", "-ffinite-math-only")
# An option that begins with -f or -fno- and one of these changes no result. They concern ELF,
# messages, profiles or GCC's optimiser, and clang rejects most of them.
WITHOUT_EFFECT = """
    pic PIC pie PIE plt lto fat-lto stack- cf-protection use-l whole-program exceptions gnu-unique
    abi- analyzer callgraph-info canonical-system checking concepts constexpr-cache constexpr-loop
    diagnostics-plain diagnostics-show-caret diagnostics-show-labels diagnostics-urls dump-
    enforce-eh-specs ext-numeric-literals harden- implicit-inline large-source merge-debug opt-info
    pch-deps pretty-templates profile- record-gcc test-coverage track-macro var-tracking
    working-directory zero-call-used emit-class emit-struct mem-report new-ttp optional-diags
    strong-eval-order
    aggressive-loop align- allocation-dce allow-store argument- auto- bit-tests branch- btr-
    caller-saves code-hoisting combine-stack compare- conserve- cprop- crossjumping cse- dce declone
    defer-pop delayed-branch delete-dead devirtualize dse early-inlining expensive- fold-simple
    force-addr force-mem forward-propagate fp-int-builtin function-cse gcse graphite guess-branch
    hoist- if-conversion indirect-inlining inline-atomics inline-functions-called inline-limit
    inline-small ipa- ira- isolate- ivopts keep-gc keep-inline-functions keep-static-functions
    lifetime-dse limit-function live- loop- lra- modulo-sched move- nothrow-opt optimize-register
    optimize-strlen partial-inlining peel-loops peephole predictive- prefetch- printf-return ree
    reg-struct regmove rename- reorder- rerun- reschedule- sched section-anchors sel-sched
    selective- shrink-wrap simd-cost split- ssa- stdarg-opt store-merging strength-reduce
    strict-volatile thread-jumps toplevel-reorder tracer tree- unconstrained- unroll-all
    unroll-completely unsafe-loop unswitch- variable-expansion vect-cost version-loops vpt web"""
OTHER_NAMES = {
    "-fpermissive": [f"-Wno-error={name}" for name in ACCEPTED_IF_PERMISSIVE.split()],
    "-dumpfullversion": ["-dumpversion"],
    "-fno-trapv": [],
    "--coverage": [],
    "-save-temps": [],
}


def translate(option: str) -> list[str]:
    """Returns what clang gets in place of one of GCC's options."""
    if option in LOOSENS_ARITHMETIC:
        say(f"warning: with {option}, clang may compute other results than GCC")
    name = option[2:].removeprefix("no-")
    if option.startswith("-f") and name.startswith(tuple(WITHOUT_EFFECT.split())):
        return []
    if option.startswith("-fconstexpr-ops-limit="):
        return [option.replace("ops-limit", "steps")]
    return OTHER_NAMES.get(option, [option])
