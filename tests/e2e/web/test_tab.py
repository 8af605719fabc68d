# SPDX-License-Identifier: Apache-2.0
"""The sandbox in a real browser gives the same outcomes, bytes and gas as a node."""

import hashlib
import io
import itertools
import struct
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.modules import command, write
from harness.stretches import travellers
from harness.tools import products
from harness.tools.interpreters import python_interpreter
from harness.tools.pair import Pair, file
from harness.tools.tab import WEB, WORKER_POLICY, Tab, TabError, invocation_of, open_tab


@pytest.fixture(scope="module")
def tab(programs: Any) -> Iterator[Tab]:
    with open_tab(programs.bin_dir) as opened:
        yield opened


@pytest.fixture
def pair(tab: Tab, client: Any, real_node: Any) -> Pair:
    del real_node
    return Pair(tab, client)


def example(programs: Any, name: str) -> bytes:
    return bytes((programs.bin_dir.parent / "examples" / name).read_bytes())


def with_worker_prefix(tab: Tab, script: str) -> None:
    """Opens the sandbox in a browser that this script has made worse."""
    worker = script.encode() + (WEB / "worker.js").read_bytes()
    tab.serve("worse.js", worker, policy=WORKER_POLICY)
    tab.open("worse.js")


@pytest.fixture
def worse(tab: Tab) -> Iterator[Tab]:
    yield tab
    tab.open()


# --- What the sandbox says about itself


def test_its_engine_has_the_rules_of_a_node(pair: Pair, server: Any, make_node: Any) -> None:
    played = make_node(engine=pair.tab.about["engine"])
    rules = [node["rules"] for node in ok(server.admin.get("nodes"))["items"]]
    assert rules == [played.info["rules"]] * 2


def test_its_features_get_it_the_tasks_that_it_can_run(
    tab: Tab, client: Any, make_node: Any
) -> None:
    played = make_node(features=tab.about["features"], engine=tab.about["engine"], slots=3)
    multiplying = tasks.upload(client, product(32, "1 1 1", "0 1 1", "0 1 1", "4 1 1"))
    limits = {"files_bytes": 1024, "scratch_bytes": 1 << 20}
    played.leased(client, module_id=multiplying, files=[file("a", b"")], seed=1, limits=limits)
    played.leased(client, segments=2)
    played.leased(client, checkpoints=True, success_codes=[10], running_clock=True)
    assert "proved_calls" not in tab.about["features"]


def test_a_worker_without_its_policy_is_refused(tab: Tab) -> None:
    tab.serve("lax.js", (WEB / "worker.js").read_bytes())
    with pytest.raises(TabError, match="must have the Content-Security-Policy"):
        tab.open("lax.js")


def test_under_that_policy_a_worker_can_neither_fetch_nor_see_the_token(tab: Tab) -> None:
    script = """fetch("forbidden").then(() => true, () => false).then(
      (fetched) => postMessage({fetched, storage: typeof sessionStorage}))"""
    tab.serve("curious.js", script.encode(), policy=WORKER_POLICY)
    assert tab.ask("message", workerUrl="curious.js") == {"fetched": False, "storage": "undefined"}
    assert tab.downloads["/forbidden"] == 0


# --- Programs


def test_the_examples(pair: Pair, programs: Any) -> None:
    text = b"the tab and the node\n" * 5_000
    summed = pair.agree(example(programs, "sha256.wasm"), input=text)
    assert summed["output"].startswith(hashlib.sha256(text).hexdigest().encode())
    pair.agree(example(programs, "wordcount.wasm"), input=text, argv=["3"])
    pair.agree(example(programs, "score.wasm"), function="score", args=[2, 20, 1])
    reverse = example(programs, "reverse.wat").decode()
    assert pair.agree(reverse, input=b"drawer")["output"] == b"reward"


def test_a_segment_continues_from_its_state_and_clock(pair: Pair) -> None:
    binary = pair.binary(modules.counting_in_state(3))
    invocation = invocation_of({"files": [file("state/n", b"\1")]}) | {
        "clockNs": {"bigint": "5000"},
        "outputDirectory": {"path": "state", "bytes": 100, "inputsWritable": True},
    }
    (outcome,) = pair.tab.run_copies(binary, invocation, 1)
    assert (outcome["exitCode"], outcome["clockNs"]) == (75, 5000)
    assert outcome["files"] == [{"path": "n", "parts": [b"\2"]}]


PYTHON = """
import json, math, os, random, sys, time
numbers = json.load(open("/data/numbers.json"))
os.makedirs("/out/deep")
with open("/tmp/big", "wb+") as scratch:
    scratch.write(os.urandom(200_000))
    scratch.truncate(70_000)
    scratch.seek(150_000)
    scratch.write(b"end")
os.rename("/tmp/big", "/out/deep/big")
os.symlink("deep/big", "/out/link")
try:
    open("/tmp/full", "wb").write(bytes(2 << 20))
except OSError as error:
    print(error, file=sys.stderr)
print(sum(map(math.sin, numbers)), random.random(), time.time(), hash("a"), {"x", "y", "z"})
print(os.listdir("/out"), os.readlink("/out/link"), os.stat("/out/link"), input(), os.environ["K"])
"""


@pytest.mark.costly
def test_a_python_script_with_files_in_and_out(pair: Pair) -> None:
    outcome = pair.agree(
        python_interpreter().read_bytes(),
        argv=["-c", PYTHON],
        env={"K": "välue"},
        input=b"line\n",
        files=[file("data/numbers.json", b"[1, 2.5, 1e9]")],
        limits={"files_bytes": 1 << 20, "scratch_bytes": 1 << 20},
        seed=7,
    )
    assert [each["path"] for each in outcome["files"]] == ["deep/big"]
    assert b"No space left" in outcome["log"]


NUMBERS = """(module
  (func (export "same") (param i32 i64 f32 f64) (result i32 i64 f32 f64)
    (local.get 0) (local.get 1) (local.get 2) (local.get 3))
  (func (export "bits") (param f32 f64) (result i32 i64)
    (i32.reinterpret_f32 (local.get 0)) (i64.reinterpret_f64 (local.get 1)))
  (func (export "nans") (param f32 f64) (result i32 i64 i64)
    (i32.reinterpret_f32 (f32.add (f32.const -nan:0x123456) (local.get 0)))
    (i64.reinterpret_f64 (f64.div (local.get 1) (local.get 1)))
    (i64x2.extract_lane 1 (f64x2.sqrt (f64x2.splat (f64.sub (local.get 1) (f64.const 1))))))
  (func (export "relaxed") (param i32) (result i32 i32 i32) (local v128)
    (local.set 1 (i32x4.splat (local.get 0)))
    (i32x4.extract_lane 0 (i16x8.relaxed_dot_i8x16_i7x16_s (local.get 1) (local.get 1)))
    (i32x4.extract_lane 0 (i32x4.relaxed_trunc_f32x4_s (v128.const f32x4 nan 0 0 0)))
    (i32x4.extract_lane 0 (f32x4.relaxed_min (v128.const f32x4 nan 0 0 0) (local.get 1)))))"""


@pytest.mark.parametrize(
    ("function", "args"),
    [
        ("same", [-(2**31), 2**63 - 1, 0.1, 0.1]),
        ("same", [1, -1, 1e-45, 5e-324]),
        ("same", [0, 0, 3.4e38, 123456789012345678901234]),
        ("same", [0, 0, "-Infinity", "NaN"]),
        ("bits", ["NaN", "NaN"]),
        ("bits", [1.00000005960464478, -0.0]),
        ("bits", [-1e-60, 2.2250738585072011e-308]),
        ("nans", [1, 0]),
        ("relaxed", [-0x7F7F7F80]),
    ],
)
def test_numbers_have_the_same_bits(pair: Pair, function: str, args: list[Any]) -> None:
    pair.agree(NUMBERS, function=function, args=args)


FUSED = """(module (func (export "f") (param f64) (result f64)
  (f64x2.extract_lane 0 (f64x2.relaxed_madd
    (f64x2.splat (local.get 0)) (f64x2.splat (local.get 0)) (f64x2.splat (f64.const -1))))))"""


def test_a_multiply_add_is_fused_or_handed_back(pair: Pair) -> None:
    call: dict[str, Any] = {"function": "f", "args": [1 + 2**-27]}
    if pair.tab.about["abilities"]["fusedMultiplyAdd"]:
        assert pair.agree(FUSED, **call)["output"] == b"[1.4901161249358807e-08]"
    else:
        assert pair.tab.run(pair.binary(FUSED), **call)["status"] == "handed_back"


def test_the_probe_notices_a_browser_that_does_not_fuse(pair: Pair, worse: Tab) -> None:
    with_worker_prefix(
        worse,
        """WebAssembly.Instance = new Proxy(WebAssembly.Instance, {construct(Real, args) {
          const real = new Real(...args), f = real.exports.f;
          return f?.length === 3 ? {exports: {f: (a, b, c) => a * b + c}} : real;
        }});""",
    )
    assert not worse.about["abilities"]["fusedMultiplyAdd"]
    outcome = worse.run(pair.binary(FUSED), function="f", args=[1])
    assert outcome["status"] == "handed_back" and "multiply-add" in outcome["detail"]


def product(bits: int, sizes: str, a: str, b: str, c: str) -> str:
    """Returns a command that multiplies matrices of random numbers, and prints the memory."""
    constants = [" ".join(f"(i32.const {n})" for n in part.split()) for part in (sizes, a, b, c)]
    return command(
        f"""(drop (call $random_get (i32.const 1024) (i32.const 60000)))
        (loop $again
          (f{bits}.store offset=1024 (local.get 0)
            (f{bits}.convert_i{bits}_s (i{bits}.load offset=1024 (local.get 0))))
          (br_if $again (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const {bits // 8})))
                                (i32.const 60000))))
        (call $product (i32.const {bits}) {constants[0]} (f64.const 0.3) {constants[1]}
          {constants[2]} (f64.const -1.5) {constants[3]}) {write(1, 1024, 60000)}""",
        ["random_get", "fd_write"],
        locals_="(local i32)",
    ).replace(
        "(module",
        """(module (import "vcp" "matrix_product" (func $product
          (param i32 i32 i32 i32 f64 i32 i32 i32 i32 i32 i32 f64 i32 i32 i32)))""",
    )


@pytest.mark.parametrize("bits", [32, 64])
def test_the_matrix_product_has_the_same_bits(pair: Pair, bits: int) -> None:
    pair.agree(product(bits, "19 23 37", "1024 37 1", "16384 1 40", "40000 30 1"))
    pair.agree(product(bits, "9 1 5", "8192 -10 2", "16384 0 0", "40000 -3 1"))
    pair.agree(product(bits, "2 2 2", "1024 2 1", "2048 2 1", "1032 2 1"), "trap")
    pair.agree(product(bits, "2 2 2", "1024 2000000000 1", "2048 2 1", "4096 2 1"), "trap")


@pytest.mark.parametrize("bits", [32, 64])
@pytest.mark.parametrize(
    "cases", [products.edge_products, products.near_ties, products.just_below_ties]
)
def test_the_matrix_product_is_rounded_exactly(
    pair: Pair, bits: int, cases: Callable[[products.Format], Iterator[products.Product]]
) -> None:
    remaining = cases(products.FORMATS[bits])
    while batch := list(itertools.islice(remaining, 500)):  # A task's input has a limited size.
        encoded = b"".join(each.encode() for each in batch)
        output = io.BytesIO(pair.agree(products.PROGRAM, input=encoded)["output"])
        for each in batch:
            expected = each.exact()
            assert output.read(len(expected)) == expected, each


CATCHING = "(block $caught (try_table (catch_all $caught) {}))"
TAG = "(tag $e)"
RECURSING = """(func $down (param i32)
  (if (local.get 0) (then (call $down (i32.sub (local.get 0) (i32.const 1))))))"""
TABLE = "(table 2 funcref) (elem (i32.const 1) $other) (func $other (param i32))"
GROW_OR_DIE = """(loop $again
  (if (i32.eq (memory.grow (i32.const 16)) (i32.const -1)) (then unreachable)) (br $again))"""
ABORT = r"""(module (import "env" "abort" (func $abort (param i32 i32 i32 i32))) (memory 1)
  (data (i32.const 12) "\04\00\00\00n\00o\00") (func (export "_start")
  (call $abort (i32.const 16) (i32.const 0) (i32.const 1) (i32.const 2))))"""

CASES: dict[str, tuple[str, str, dict[str, Any]]] = {
    "arguments": (modules.arguments(), "ok", {"argv": ["a", "", "ü"]}),
    "clocks and randomness": (modules.clock_and_random(), "ok", {"seed": 2**40}),
    "sleep": (modules.sleeping(3600), "ok", {}),
    "every import": (modules.every_preview1_function(), "ok", {}),
    "initialize": (modules.reactor_with_initialize(), "ok", {}),
    "no file system": (modules.opening_a_file(), "ok", {}),
    "exit code": (modules.exiting(-3), "exit_code", {}),
    "long log": (modules.filling(100_000, descriptor=2), "ok", {}),
    "output at the limit": (modules.filling(1024), "ok", {"limits": {"output_bytes": 1024}}),
    "too much output": (modules.flooding(), "output_too_large", {}),
    "files": (modules.writing("b", "a", size=70_000), "ok", {"limits": {"files_bytes": 140_000}}),
    "too much in files": (
        modules.writing("a", size=70_000),
        "output_too_large",
        {"limits": {"files_bytes": 69_999}},
    ),
    "bad pointer": (
        command(
            "(call $proc_exit (call $random_get (i32.const -1) (i32.const 2)))",
            ["proc_exit", "random_get"],
        ),
        "exit_code",
        {},
    ),
    "bad reactor": (modules.reactor("(i64.const -1)"), "trap", {}),
    "unreachable": (modules.trapping(), "trap", {}),
    "abort": (ABORT, "trap", {}),
    "division": (command("(drop (i32.div_u (i32.const 1) (i32.const 0)))"), "trap", {}),
    "conversion": (command("(drop (i32.trunc_f32_s (f32.const nan)))"), "trap", {}),
    "bounds": (command("(drop (i32.load (i32.const 65533)))"), "trap", {}),
    "null": (command("(call_indirect (i32.const 0))", functions=TABLE), "trap", {}),
    "signature": (command("(call_indirect (i32.const 1))", functions=TABLE), "trap", {}),
    "data": (command("nop", data='(data (i32.const 65535) "ab")'), "trap", {}),
    "endless": (modules.endless(), "out_of_gas", {"limits": {"gas": 10**6}}),
    "endless start": (modules.endless_start_function(), "out_of_gas", {"limits": {"gas": 10**6}}),
    "recursion": (command("(call $down (i32.const 1000))", functions=RECURSING), "ok", {}),
    "tail calls": (
        command("(call $again)", functions="(func $again (return_call $again))"),
        "out_of_gas",
        {"limits": {"gas": 10**6}},
    ),
    "growth to the limit": (modules.growing(15), "ok", {"limits": {"memory_mb": 1}}),
    "growth beyond it": (modules.growing(16), "ok", {"limits": {"memory_mb": 1}}),
    "out of memory": (command(GROW_OR_DIE), "out_of_memory", {"limits": {"memory_mb": 8}}),
    "own maximum": (command(GROW_OR_DIE, memory="1 20"), "trap", {"limits": {"memory_mb": 2}}),
    "initial memory": (modules.large_memory(17), "out_of_memory", {"limits": {"memory_mb": 1}}),
    "caught": (command(CATCHING.format("(throw $e)"), functions=TAG), "ok", {}),
    "uncaught": (command("(throw $e)", functions=TAG), "trap", {}),
    "uncaught at the start": (
        command("nop", functions=TAG + "(func $start (throw $e)) (start $start)"),
        "trap",
        {},
    ),
    "an exit cannot be caught": (
        command(
            f"(loop $again {CATCHING.format('(call $proc_exit (i32.const 4))')} (br $again))",
            ["proc_exit"],
        ),
        "exit_code",
        {},
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_a_program_ends_as_on_a_node(pair: Pair, name: str) -> None:
    source, status, submission = CASES[name]
    pair.agree(source, status, **submission)


def test_gas_is_exact(pair: Pair) -> None:
    source, text = modules.echo(), b"paid for"
    gas = pair.agree(source, input=text)["gasUsed"]
    pair.agree(source, input=text, limits={"gas": gas})
    pair.agree(source, "out_of_gas", input=text, limits={"gas": gas - 1})


# --- The browser's own limits never become a result


@pytest.mark.parametrize("guarded", ["nop", "(call $f)", "(drop (call $sched_yield))"])
def test_endless_recursion_is_a_stack_overflow_or_handed_back(pair: Pair, guarded: str) -> None:
    """A program that could catch the browser's error would exit with a code."""
    recursing = f"""(func $f
      (block $fine {CATCHING.format(guarded + " (br $fine)")} (call $proc_exit (i32.const 1)))
      (call $f))"""
    source = command("(call $f)", ["proc_exit", "sched_yield"], functions=recursing)
    assert pair.on_node(source)["failure"]["reason"] == "stack_overflow"
    assert pair.tab.run(pair.binary(source))["status"] in ("stack_overflow", "handed_back")


def test_the_depth_is_counted(pair: Pair, worse: Tab) -> None:
    """No browser's stack holds the full depth, so this one begins near the limit."""
    with_worker_prefix(
        worse,
        """WebAssembly.Instance = new Proxy(WebAssembly.Instance, {construct(Real, args) {
          const real = new Real(...args);
          if (real.exports.depth) real.exports.depth.value = 19_900;
          return real;
        }});""",
    )
    for depth, status in [(98, "ok"), (99, "stack_overflow")]:
        source = command(f"(call $down (i32.const {depth}))", functions=RECURSING)
        assert worse.run(pair.binary(source))["status"] == status
        deep = command(f"(call $down (i32.const {depth + 19_900}))", functions=RECURSING)
        assert (pair.on_node(deep).get("failure") or {"reason": "ok"})["reason"] == status


def test_a_failure_names_what_the_program_lacked(pair: Pair) -> None:
    for program, status, words in [
        (modules.exiting_without_memory(), "exit_code", "it had hit its memory limit"),
        (modules.with_stack("(call $recurse)"), "trap", "; stack overflow: "),
    ]:
        assert words in pair.agree(program, status)["detail"]


def test_dev_null_exists_on_request(pair: Pair) -> None:
    opens = """(call $proc_exit (call $path_open (i32.const 3) (i32.const 0) (i32.const 64)
      (i32.const 8) (i32.const 0) (i64.const 66) (i64.const 0) (i32.const 0) (i32.const 12)))"""
    program = command(opens, ["path_open", "proc_exit"], data='(data (i32.const 64) "dev/null")')
    assert pair.agree(program, limits={"dev_null": 1})["status"] == "ok"


def test_successful_exit_codes_and_the_running_clock(pair: Pair) -> None:
    pair.agree(modules.solver(), success_codes=[10, 20], running_clock=True)
    pair.agree(modules.solver(), "exit_code", success_codes=[20], running_clock=True)
    endless = pair.binary(modules.solver(2**60))
    timed = pair.tab.run(endless, requirements={"max_execution_time_sec": 2}, limits={"gas": 2**62})
    assert timed["status"] == "timeout" and timed["detail"].endswith("(running_clock)")


def test_growth_that_the_browser_refuses_is_handed_back(pair: Pair, worse: Tab) -> None:
    """This browser lowers the maximum of a memory from 100 pages to 2."""
    with_worker_prefix(
        worse,
        """WebAssembly.Module = new Proxy(WebAssembly.Module, {construct(Real, [bytes]) {
          const at = bytes.findIndex((_, i) => bytes.subarray(i, i + 6).join() === "5,4,1,1,1,100");
          if (at >= 0) bytes[at + 5] = 2;
          return new Real(bytes);
        }});""",
    )
    growing = "(drop (memory.grow (i32.const {})))"
    assert worse.run(pair.binary(command(growing.format(1), memory="1 100")))["status"] == "ok"
    outcome = worse.run(pair.binary(command(growing.format(2), memory="1 100")))
    assert outcome["status"] == "handed_back" and "out of memory" in outcome["detail"]


def test_a_failure_in_a_host_function_cannot_be_caught(pair: Pair, worse: Tab) -> None:
    with_worker_prefix(
        worse,
        """const post = postMessage;
        postMessage = (message) => { if (message.logged) throw new RangeError(); post(message); };
        """,
    )
    source = command(CATCHING.format(write(2, 64, 1)), ["fd_write"])
    assert worse.run(pair.binary(source))["status"] == "handed_back"


def test_a_trap_that_might_be_out_of_memory_is_handed_back(pair: Pair) -> None:
    source = command("(drop (i32.load (memory.grow (i32.const 16))))")
    limits = {"memory_mb": 1}
    assert pair.on_node(source, limits=limits)["failure"]["reason"] == "out_of_memory"
    assert pair.tab.run(pair.binary(source), limits=limits)["status"] == "handed_back"


def test_exceptions_that_a_tab_accepts_fit_a_node(pair: Pair) -> None:
    def chain(length: int) -> str:
        return command(
            f"""(loop $again
              (local.set 1 (block (result exnref)
                (try_table (catch_all_ref 0) (throw $link (local.get 1))) (unreachable)))
              (br_if $again (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1)))
                                    (i32.const {length}))))""",
            functions="(tag $link (param exnref))",
            locals_="(local i32 exnref)",
        )

    pair.agree(chain(3_276))
    assert pair.tab.run(pair.binary(chain(3_277)))["status"] == "handed_back"
    assert pair.on_node(chain(100_000))["failure"]["reason"] == "out_of_memory"


# --- Stretches. test_tab_stretches.py compares their states with those of a node.


def run_stretch(
    pair: Pair, source: str, seconds: float = 900, interval: int = 1_000, **changes: Any
) -> dict[str, Any]:
    submission = {"limits": {"gas": 2**62}, "requirements": {"max_execution_time_sec": seconds}}
    stretch = {"intervalGas": interval, "untilGas": 2**62, "roomBytes": 1 << 20} | changes
    stretch |= {name: {"bigint": str(stretch[name])} for name in ("intervalGas", "untilGas")}
    invocation = invocation_of(submission) | {"stretch": stretch}
    return pair.tab.run_copies(pair.binary(source), invocation, 1)[0]


@pytest.mark.clock
def test_a_stretch_pauses_before_its_time_is_up(pair: Pair) -> None:
    outcome = run_stretch(pair, modules.endless(), seconds=4, interval=10_000_000)
    assert outcome["status"] == "paused"
    assert outcome["gasUsed"] == outcome["checkpoints"][-1]["gas"]


def test_a_state_that_outgrows_the_room_ends_the_stretch_and_then_the_tabs_part(pair: Pair) -> None:
    filling = command(
        """(loop $again
          (i32.store8 (local.tee 0 (i32.add (local.get 0) (i32.const 64))) (i32.const 1))
          (br $again))""",
        locals_="(local i32)",
    )
    paused = run_stretch(pair, filling, roomBytes=40_000)
    assert paused["status"] == "paused" and 20_000 < len(paused["state"]) < 40_000
    start = {"from": {"hash": paused["checkpoints"][-1]["hash"], "file": paused["state"]}}
    assert run_stretch(pair, filling, roomBytes=40_000, **start)["status"] == "handed_back"


def test_a_damaged_or_foreign_state_is_handed_back(pair: Pair) -> None:
    paused = run_stretch(pair, travellers.NANS, untilGas=5_000)
    state, right = paused["state"], paused["checkpoints"][-1]["hash"]

    def continued(source: str, content: bytes, expected: bytes) -> tuple[str, str]:
        outcome = run_stretch(pair, source, **{"from": {"hash": expected, "file": content}})
        return outcome["status"], outcome["detail"]

    assert continued(travellers.NANS, state, right) == ("ok", "")
    for source, content, expected, reason in [
        (travellers.NANS, state, bytes(32), "the expected hash"),
        (travellers.NANS, state[:-1] + bytes([state[-1] ^ 0x80]), right, "damaged"),
        (travellers.TABLES, state, right, "another module"),
    ]:
        status, detail = continued(source, content, expected)
        assert status == "handed_back" and reason in detail


def test_exceptions_are_counted_from_the_last_checkpoint(pair: Pair) -> None:
    throwing = command(
        """(loop $again
          (drop (block (result exnref) (try_table (catch_all_ref 0) (throw $e)) (unreachable)))
          (br_if $again (i32.ne (local.tee 0 (i32.add (local.get 0) (i32.const 1)))
                                (i32.const 5000))))""",
        functions=TAG,
        locals_="(local i32)",
    )
    assert run_stretch(pair, throwing, interval=10_000)["status"] == "ok"
    assert run_stretch(pair, throwing, interval=2**40)["status"] == "handed_back"


# --- The interface


def test_a_task_is_stopped_by_time_and_by_its_signal(pair: Pair) -> None:
    binary = pair.binary(modules.printing("begun", 2, then="(loop $again (br $again))"))
    endless = {"limits": {"gas": 2**62}}
    timed = pair.tab.run(binary, requirements={"max_execution_time_sec": 0.05}, **endless)
    assert (timed["status"], timed["detail"]) == ("timeout", "not finished after 50 ms")
    (cancelled,) = pair.tab.run_copies(binary, invocation_of(endless), 1, cancel_on_log=True)
    assert cancelled["status"] == "cancelled"
    pair.agree(modules.printing("still working"))


def test_tasks_share_a_module_but_not_its_memory(pair: Pair) -> None:
    counting = "(i32.store (i32.const 64) (i32.add (i32.load (i32.const 64)) (i32.const 1)))"
    binary = pair.binary(command(counting + write(1, 64, 4), ["fd_write"]))
    outcomes = [*pair.tab.run_copies(binary, invocation_of({}), 3), pair.tab.run(binary)]
    assert [each["output"] for each in outcomes] == [struct.pack("<i", 1)] * 4
    assert pair.tab.downloads[f"/modules/{hashlib.sha256(binary).hexdigest()}"] == 1


def test_bad_input_is_named(pair: Pair) -> None:
    binary = pair.binary(modules.calculator())
    for outcome, status, words in [
        (pair.tab.run(b"\0asm\1\0\0\0\1"), "module_invalid", "unexpected end"),
        (pair.tab.run(b"text"), "module_invalid", "this is text"),
        (pair.tab.run(binary, function="add", args=[1]), "module_invalid", "1 given"),
        (pair.tab.run(binary, files=[file("../a", b"")]), "handed_back", "leaves its folder"),
    ]:
        assert outcome["status"] == status and words in outcome["detail"], outcome


def test_a_program_cannot_name_the_counters(pair: Pair) -> None:
    source = command("(global.set 0 (i64.const 7))", data="(global (mut i64) i64.const 0)")
    binary = pair.binary(source)
    naming_the_gas = binary.replace(b"\x42\x07\x24\x00", b"\x42\x07\x24\x01")
    assert pair.tab.run(binary)["status"] == "ok"
    assert "invalid" in pair.tab.run(naming_the_gas)["detail"]
