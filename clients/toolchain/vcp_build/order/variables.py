# SPDX-License-Identifier: Apache-2.0
"""Initialises global variables in GCC's order, so that none finds another one still zero.

GCC computes `4 * atan(1)` while it compiles. It initialises an inline variable at its definition,
and a template's variable at its first use. clang does both before the file's other variables.
"""

import re
import subprocess
from collections.abc import Iterator

from .effects import MATHEMATICS
from .ir import SYMBOL

CONSTRUCTORS = re.compile(r"^@llvm\.global_ctors = .*", re.M)
ENTRY_TYPE = "{ i32, ptr, ptr }"
# The groups are the function, and the variable if the function initialises only that one.
ENTRY = re.compile(r"\{ i32, ptr, ptr \} \{ i32 \d+, ptr (\S+), ptr (?:null|(\S+)) \}")
NAME = f"@{SYMBOL}"
GLOBAL = re.compile(rf"^(?:({NAME}) = .*|define [^@\n]*({NAME})\((?s:.*?)\n\}})", re.M)
INITIALISER = re.compile(r"\ndefine internal void (@__cxx_global_var_init[.\d]*)\(((?s:.*?))\n\}")
PURE = re.compile(
    rf"@(llvm\.(?!mem|threadlocal).*|__gxx_wasm_personality_v0"
    rf"|{MATHEMATICS}[fl]?|_ZSt\d+(f?abs|{MATHEMATICS})[Idef].*)"
)
BEFORE_ALL_OTHERS = 100  # A program's own priorities begin at 101.
# An inline variable must also be initialised in its turn, since what it reads may change till then.
REPEATABLE = """
define internal void {early}() {{
  %before = load i8, ptr {guard}
  call void {name}()
  store i8 %before, ptr {guard}
  ret void
}}
"""


def initialise_constants_first(module: str) -> str:
    """Runs the initialisers that only compute numbers once more, before those of any file."""
    known: set[str] = set()
    entries, repeatable = [], []
    for name, guarded_body in INITIALISER.findall(module):
        body = re.sub(r"\n.*@_ZGV.*", "", guarded_body)
        stored = set(re.findall(rf"store (?:float|double|fp128|i\d+) .*({NAME})", body))
        read = set(re.findall(rf"= load .*({NAME})", body))
        others = set(re.findall(NAME, body)) - stored - read
        if len(stored) == 1 and read <= known and all(map(PURE.fullmatch, others)):
            known |= stored
            early = name
            if guard := re.search(r"@_ZGV\w+", guarded_body):
                early = f"@early.{name[1:]}"
                repeatable.append(REPEATABLE.format(early=early, name=name, guard=guard[0]))
            entries.append(f"{ENTRY_TYPE} {{ i32 {BEFORE_ALL_OTHERS}, ptr {early}, ptr null }}")
    if not entries:
        return module
    module += "".join(repeatable)
    return CONSTRUCTORS.sub(
        lambda old: _table(entries + [one[0] for one in ENTRY.finditer(old[0])]), module
    )


def initialise_shared_variables_later(module: str) -> str:
    """Moves the variables that several files may define: inline ones, and those of templates."""
    table = CONSTRUCTORS.search(module)
    entries = list(ENTRY.finditer(table[0])) if table else []
    shared = {one[2]: one[1] for one in entries if one[2]}
    if not shared:
        return module
    texts = {one[1] or one[2]: one[0] for one in GLOBAL.finditer(module)}
    for function in shared.values():
        # The linker would drop it with another file's copy of the variable, although we call it.
        texts[function] = re.sub(r"^(.*) comdat\(.*?\)", r"\1", texts[function])
    variables = "\n".join(one.lstrip("@") for one in shared)
    names = subprocess.check_output(["llvm-cxxfilt-22"], input=variables, encoding="latin-1")
    # An explicit instantiation has another linkage, and counts as a definition.
    at_use = {
        variable: shared[variable]
        for variable, name in zip(shared, names.split("\n"), strict=False)
        if "<" in name and " = linkonce_odr " in texts[variable]
    }
    # A guard lets each initialiser run once, so the table can keep it as a last resort.
    entries.sort(key=lambda one: (one[2] in at_use, one[2] in shared))
    texts |= dict(_with_early_calls(texts, at_use, set(shared.values())))
    texts["@llvm.global_ctors"] = _table([one[0] for one in entries])
    return GLOBAL.sub(lambda one: texts[one[1] or one[2]], module)


def _table(entries: list[str]) -> str:
    kind = f"[{len(entries)} x {ENTRY_TYPE}]"
    return f"@llvm.global_ctors = appending global {kind} [{', '.join(entries)}]"


def _with_early_calls(
    texts: dict[str, str], at_use: dict[str, str], shared: set[str]
) -> Iterator[tuple[str, str]]:
    """Yields initialisers, each with calls for what has been used or defined before it."""
    constants = re.findall(rf"i32 {BEFORE_ALL_OTHERS}, ptr (\S+),", texts["@llvm.global_ctors"])
    unseen, elsewhere = dict(texts), {*at_use.values(), *constants}
    used: list[str] = []
    defined: list[str] = []
    for name, text in texts.items():
        if name in elsewhere or not re.match("define (?!linkonce_odr)", text):
            continue
        used += _newly_used(name, unseen, at_use)
        if not name.startswith("@__cxx_global_var_init"):
            continue
        if name in shared:
            defined.append(name)
        else:
            used, defined = defined + used, []
        calls = "".join(f"  call void {one}()\n" for one in used)
        yield name, text.replace("\nentry:\n", f"\nentry:\n{calls}", 1)
        used = []


def _newly_used(start: str, unseen: dict[str, str], initialisers: dict[str, str]) -> Iterator[str]:
    """Yields the initialisers that `start` needs, each after those that it needs itself."""
    waiting = [(start, False)]
    while waiting:
        name, is_ready = waiting.pop()
        if is_ready:
            yield name
        elif text := unseen.pop(name, ""):
            if name in initialisers:
                waiting += (initialisers[name], True), (initialisers[name], False)
            waiting += ((one, False) for one in reversed(re.findall(NAME, text)))
