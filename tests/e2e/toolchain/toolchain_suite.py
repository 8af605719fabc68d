# SPDX-License-Identifier: Apache-2.0
"""C++ exceptions and setjmp with clients/c/wasi-cc. The step `toolchain` runs this file."""

import re
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import CACHE, locked, succeed
from harness.tools.pauses import LocalRun

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
CC, CXX = ROOT / "clients/c/wasi-cc", ROOT / "clients/c/wasi-c++"

PRINTED = {
    "own": """\
~inner1 ~outer1 exception across
again int 7
exception kept
~inner1 exception nested
""",
    "library": """\
logic_error stoi: no conversion
logic_error stoi: out of range
logic_error vector
bad_cast
bad_alloc
failure
failure
filesystem_error "absent"
1 nothing
""",
    "streams": "2.5\n",
    "jump": "jumped\n",
}

LUA = """
local sum = 0
for i = 1, 300 do
  local ok, problem = pcall(function()
    local inner = coroutine.wrap(function() coroutine.yield(i) error({code = i}) end)
    sum = sum + inner()
    inner()
  end)
  assert(not ok)
  sum = sum + problem.code
end
print(sum, pcall(error, "caught"))
print(load("1 +"))
"""


@pytest.fixture(scope="module", params=["-O0", "-O2", "-O2 -flto"])
def throwing(request: Any, tmp_path_factory: Any) -> Path:
    """Compiles and links in separate steps, as build systems do."""
    folder, flags = tmp_path_factory.mktemp("throwing"), [*request.param.split(), "-Werror"]
    succeed(CXX, *flags, "-Wall", "-c", HERE / "throwing.cpp", cwd=folder, timeout=3600)
    succeed(CXX, *flags, "-s", "throwing.o", "-o", "throwing.wasm", cwd=folder)
    return folder / "throwing.wasm"


@pytest.fixture(scope="module")
def lua() -> Path:
    with locked(CACHE / "lua"):
        succeed(ROOT / "examples/lua/build", CACHE / "lua")
    return CACHE / "lua/lua.wasm"


def test_exceptions_are_caught(programs: Any, throwing: Path, tmp_path: Path) -> None:
    for case, printed in PRINTED.items():
        ran = programs.run(
            "vcp", "run", throwing, case, "--out", tmp_path / case, stdin=b"1.25", timeout=600
        )
        assert (ran.returncode, ran.stdout.decode()) == (0, printed), ran


def test_an_uncaught_exception_is_named(programs: Any, throwing: Path) -> None:
    for flags, message in ([], b"no way"), (["--env", "EARLY=1"], b"before main"):
        ran = programs.run("vcp", "run", throwing, "uncaught", *flags, timeout=600)
        assert ran.returncode != 0
        assert b"exception of type (anonymous namespace)::Refusal: " + message in ran.stderr


@pytest.mark.parametrize("throwing", ["-O2"], indirect=True)
def test_pauses_do_not_disturb_exceptions(programs: Any, throwing: Path, tmp_path: Path) -> None:
    ending, states = LocalRun(programs, tmp_path, [throwing, "work"]).check_pauses(24)
    assert len(set(ending.output.splitlines())) == 100
    assert states >= 8


def test_lua_catches_its_errors_across_pauses(programs: Any, lua: Path, tmp_path: Path) -> None:
    ending, states = LocalRun(programs, tmp_path, [lua, "--", "-e", LUA]).check_pauses(12)
    assert ending.output.startswith(b"90300\tfalse\tcaught\nnil\t")
    assert states >= 8


def test_the_advice_on_legacy_exceptions_can_be_followed(programs: Any, tmp_path: Path) -> None:
    (tmp_path / "old.cpp").write_text("""
        void (*volatile action)() = [] {};
        struct Guard { ~Guard() { action = nullptr; } };
        int main() { Guard guard; action(); }""")

    def run(compiler: str, *flags: str) -> Any:
        build = [compiler, "--target=wasm32-wasi", "-O1", "-fwasm-exceptions", "old.cpp"]
        succeed(*build, *flags, cwd=tmp_path)
        return programs.run("vcp", "run", tmp_path / "a.out", timeout=600)

    refusal = run("clang-19").stderr.decode()
    advice = re.search(r"compile with clang (\d+) and (.*), or", refusal)
    assert advice, refusal
    assert run(f"clang-{advice[1]}", *advice[2].split()).returncode == 0
