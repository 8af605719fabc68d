# SPDX-License-Identifier: Apache-2.0
"""Programs whose states hold what engines and processors are most likely to disagree on."""

from pathlib import Path

from .. import modules
from ..tools.packages import succeed

# Sums what it catches from the bottom of recursions. Every other exception passes through a handler
# that loops while it holds the exception, where there can be no checkpoint.
THROWING = modules.command(
    """
    (loop $again
      (block $caught (result i32)
        (try_table (catch $error $caught) (call $outer (local.get $round)))
        (i32.const 0))
      (local.set $sum (i32.add (i32.mul (local.get $sum) (i32.const 31))))
      (local.set $round (i32.add (local.get $round) (i32.const 1)))
      (br_if $again (i32.lt_u (local.get $round) (i32.const 300))))
    (i32.store (i32.const 64) (local.get $sum))"""
    + modules.write(1, 64, 4),
    ["fd_write"],
    locals_="(local $round i32) (local $sum i32)",
    functions="""
    (tag $error (param i32))
    (func $descend (param $depth i32) (param $value i32)
      (if (i32.eqz (local.get $depth)) (then (throw $error (local.get $value))))
      (call $descend (i32.sub (local.get $depth) (i32.const 1))
                     (i32.add (local.get $value) (local.get $depth))))
    (func $outer (param $round i32) (local $held exnref) (local $i i32)
      (if (i32.and (local.get $round) (i32.const 1))
        (then (call $descend (i32.const 40) (local.get $round))))
      (local.set $held (block $all (result exnref)
        (try_table (catch_all_ref $all) (call $descend (i32.const 20) (local.get $round)))
        (unreachable)))
      (loop $wait
        (local.set $i (i32.add (local.get $i) (i32.const 1)))
        (br_if $wait (i32.lt_u (local.get $i) (i32.const 9))))
      (throw_ref (local.get $held)))""",
)

# Holds NaNs in locals, a global and operands. The processor chooses the bits of those that it
# computes, whereas the two that are made from integers must keep theirs.
NANS = modules.command(
    """
    (local.set $zero (f64.load (i32.const 256)))
    (local.set $made (f64.reinterpret_i64 (i64.const 0xfff0000000001234)))
    (local.set $small (f32.reinterpret_i32 (i32.const 0x7f800055)))
    (local.set $unseen (f64.div (local.get $zero) (local.get $zero)))
    (local.set $lanes (f32x4.sqrt (f32x4.splat (f32.demote_f64
      (f64.sub (local.get $zero) (f64.const 1))))))
    (loop $again
      (local.set $unseen (f64.add (local.get $unseen) (local.get $made)))
      (local.set $lanes (f32x4.mul (local.get $lanes) (f32x4.splat (local.get $small))))
      (global.set $seen (f64.mul (f64.sqrt (f64.sub (local.get $zero) (f64.const 2)))
                                 (call $iterate (local.get $unseen) (local.get $made))))
      (local.set $sum (f64.add (f64.mul (local.get $sum) (f64.const 0.999))
                               (call $iterate (local.get $sum) (f64.const 0.1))))
      (br_if $again (i32.lt_u (local.tee $round (i32.add (local.get $round) (i32.const 1)))
                              (i32.const 200))))
    (f64.store (i32.const 64) (local.get $made))
    (f32.store (i32.const 72) (local.get $small))
    (f64.store (i32.const 80) (f64.mul (local.get $unseen) (f64.const 3)))
    (f64.store (i32.const 88) (global.get $seen))
    (f64.store (i32.const 96) (local.get $sum))
    (v128.store (i32.const 104) (local.get $lanes))"""
    + modules.write(1, 64, 56),
    ["fd_write"],
    locals_="""(local $zero f64) (local $made f64) (local $small f32) (local $unseen f64)
    (local $lanes v128) (local $sum f64) (local $round i32)""",
    functions="""
    (global $seen (mut f64) (f64.const 0))
    (func $iterate (param $x f64) (param $step f64) (result f64) (local $i i32)
      (loop $again
        (local.set $x (f64.add (f64.mul (local.get $x) (f64.const 0.5)) (local.get $step)))
        (br_if $again (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                                (i32.const 7))))
      (local.get $x))""",
)

# Spends half of its gas in a start function, which grows and rotates a table of its own and
# imported functions, grows the memory beyond its limit, and drops a segment.
TABLES = modules.command(
    "(call $rotate)" + modules.write(1, 64, 4),
    ["fd_write", "fd_sync", "fd_datasync"],
    data='(data $once "x")',
    functions="""
    (table $t 4 funcref)
    (elem (table $t) (i32.const 0) func $fd_datasync $double $fd_sync $count)
    (start $prepare)
    (func $double (param i32) (result i32) (i32.shl (local.get 0) (i32.const 1)))
    (func $count (param i32) (result i32)
      (loop $again (br_if $again (i32.and (local.tee 0 (i32.add (local.get 0) (i32.const 1)))
                                          (i32.const 7))))
      (local.get 0))
    (func $prepare
      (drop (table.grow $t (ref.func $count) (i32.const 2)))
      (drop (memory.grow (i32.const 2)))
      (drop (memory.grow (i32.const 60000)))
      (memory.init $once (i32.const 70000) (i32.const 0) (i32.const 1))
      (data.drop $once)
      (call $rotate))
    (func $rotate (local $held funcref) (local $round i32)
      (loop $again
        (local.set $held (table.get $t (i32.const 0)))
        (table.copy $t $t (i32.const 0) (i32.const 1) (i32.const 5))
        (i32.store (i32.const 64) (i32.add (i32.mul (i32.load (i32.const 64)) (i32.const 31))
          (call_indirect $t (param i32) (result i32) (local.get $round) (i32.const 0))))
        (table.set $t (i32.const 5) (local.get $held))
        (br_if $again (i32.lt_u (local.tee $round (i32.add (local.get $round) (i32.const 1)))
                                (i32.const 200)))))""",
)


def build_busy_files(target: Path) -> bytes:
    """Compiles a C program that needs input, `/given`, `/out`, `/tmp` and `/dev/null`."""
    source = Path(__file__).with_name("busy_files.c")
    succeed("clang-19", "--target=wasm32-wasi", "-O1", source, "-o", target)
    return target.read_bytes()
