# SPDX-License-Identifier: Apache-2.0
"""vcp run: runs a program locally, with local files."""

import pytest

from harness import modules

PATHS = ('(data (i32.const 64) "data/in.txt") (data (i32.const 96) "out/a") '
         '(data (i32.const 112) "out/a/b")')


def copier(offset=0):
    """Returns a program that copies data/in.txt to /out/a/b at `offset`, or exits with an errno."""
    def call(function, arguments):
        return f"(if (local.tee $error (call ${function} {arguments})) " \
               "(then (call $proc_exit (local.get $error))))"

    def opened(address, size, flags, rights):
        return call("path_open", f"(i32.const 3) (i32.const 0) (i32.const {address}) "
                                 f"(i32.const {size}) (i32.const {flags}) (i64.const {rights}) "
                                 "(i64.const 0) (i32.const 0) (i32.const 16)")

    vector = "(i32.load (i32.const 16)) (i32.const 0) (i32.const 1)"
    return modules.command(f"""
      (i32.store (i32.const 0) (i32.const 1024)) (i32.store (i32.const 4) (i32.const 32768))
      {opened(64, 11, 0, 2)} {call("fd_read", vector + "(i32.const 20)")}
      (i32.store (i32.const 4) (i32.load (i32.const 20)))
      {call("path_create_directory", "(i32.const 3) (i32.const 96) (i32.const 5)")}
      {opened(112, 7, 1, 64)}
      {call("fd_pwrite", vector + f"(i64.const {offset}) (i32.const 20)")}""",
                           ["path_open", "path_create_directory", "fd_read", "fd_pwrite",
                            "proc_exit"],
                           data=PATHS, locals_="(local $error i32)")


@pytest.fixture
def run(programs, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "in.txt").write_text("content")

    def run(source, *arguments, **options):
        module = tmp_path / "program.wat"
        module.write_text(source)
        return programs.run("vcp", "run", module, *arguments, cwd=tmp_path,
                            env={"XDG_CACHE_HOME": str(tmp_path / "cache")}, **options)
    return run


def test_a_program_runs_without_a_server(run):
    echoed = run(modules.echo(), "--input", "-", stdin=b"text")
    assert (echoed.returncode, echoed.stdout) == (0, b"text"), echoed
    failed = run(modules.exiting(3))
    assert (failed.returncode, failed.stdout) == (1, b"partial") and b"code 3" in failed.stderr


def test_a_program_may_be_larger_than_64_mib(programs, tmp_path):
    module = tmp_path / "large.wasm"
    module.write_bytes(modules.padded(64 * 2**20 + 1))
    ran = programs.run("vcp", "run", module, env={"XDG_CACHE_HOME": str(tmp_path)})
    assert b"add(i32, i32)" in ran.stderr  # It was loaded, and lacks only an entry point.


def test_data_in_the_place_of_the_program_is_named(run):
    refused = run("alpha,beta\n1,2\n")
    assert refused.returncode == 1
    assert b"this is text, not WebAssembly: compile a program" in refused.stderr


@pytest.mark.parametrize("given", ["data", "data/", "./data/in.txt", "data/in.txt=data/in.txt"])
def test_it_reads_files_where_they_are_and_writes_others(run, tmp_path, given):
    copied = run(copier(), "--file", given, "--out", "results")
    assert copied.returncode == 0, copied
    assert (tmp_path / "results" / "a" / "b").read_text() == "content"


def test_a_file_may_have_another_name(run, tmp_path):
    (tmp_path / "other").write_text("renamed")
    copied = run(copier(), "--file", "data/in.txt=other", "--out", tmp_path / "results")
    assert copied.returncode == 0, copied
    assert (tmp_path / "results" / "a" / "b").read_text() == "renamed"


def test_it_sees_nothing_that_it_was_not_given(run):
    alone = run(copier())
    assert alone.returncode == 1 and b"code 8" in alone.stderr, alone  # EBADF: no directory
    other = run(copier(), "--file", "program.wat")
    assert other.returncode == 1 and b"code 44" in other.stderr, other  # ENOENT
    reading = run(copier(), "--file", "data")
    assert reading.returncode == 1 and b"code 44" in reading.stderr, reading  # no /out


def test_what_it_writes_is_bounded(run, tmp_path):
    mebibyte = 1 << 20
    fits = run(copier(mebibyte - 7), "--file", "data", "--out", "results", "--out-mb", "1")
    assert fits.returncode == 0, fits
    assert (tmp_path / "results" / "a" / "b").stat().st_size == mebibyte
    grows = run(copier(mebibyte - 6), "--file", "data", "--out", "results", "--out-mb", "1")
    assert grows.returncode == 1 and b"/out/a/b" in grows.stderr, grows


@pytest.mark.parametrize("arguments, words", [
    (["--file", "none"], ["none", "does not exist"]),
    (["--file", "data", "--file", "data/in.txt"], ["data/in.txt", "only"]),
    (["--file", "../x=data/in.txt"], ["../x", "leaves its folder"]),
    (["--file", "/x=data/in.txt"], ["/x", "absolute"]),
    (["--file", "=data/in.txt"], ["empty"]),
    (["--file", "out=data/in.txt", "--out", "results"], ["out", "writes"]),
    (["--file", "/dev/null"], ["/dev/null", "neither"]),
    (["--out-mb", "5"], ["--out"]),
    (["--env", "novalue"], ["K=V"]),
], ids=str)
def test_bad_arguments_are_named(run, arguments, words):
    refused = run(copier(), *arguments)
    assert refused.returncode in (1, 2), refused
    for word in words:
        assert word in refused.stderr.decode(), refused


@pytest.mark.parametrize("flag, number", [
    ("--gas", "1e9"), ("--memory-mb", "1e2"), ("--output-bytes", "2.5e3"), ("--out-mb", "1e1"),
    ("--max-time-sec", "1e2"), ("--seed", "1e3")])
def test_run_and_submit_take_the_same_numbers(run, vcp, wat, flag, number):
    ran = run(modules.echo(), "--out", "results", flag, number)
    assert ran.returncode == 0, ran
    submitted = vcp("submit", wat(modules.echo()), "--no-wait", flag, number)
    assert submitted.returncode == 0, submitted
    for wrong in ("1.5", "1e-3", "-1", "1e30"):
        assert run(modules.echo(), "--out", "results", f"{flag}={wrong}").returncode == 2, wrong
        assert vcp("submit", wat(modules.echo()), f"{flag}={wrong}").returncode == 2, wrong


def test_a_limit_with_an_exponent_has_its_value(run):
    assert run(modules.echo(), "--output-bytes", "1e1", stdin=b"x" * 10).returncode == 0
    refused = run(modules.echo(), "--output-bytes", "1e1", stdin=b"x" * 11)
    assert refused.returncode == 1 and b"output_too_large" in refused.stderr, refused


def test_only_commands_that_send_requests_read_the_credentials(programs, server, wat, tmp_path):
    def vcp(*arguments):
        return programs.run("vcp", "--server", server.url, *arguments, cwd=tmp_path, stdin=b"text",
                            env={"VCP_TOKEN_FILE": "lost.token", "VCP_CA_FILE": "lost.pem",
                                 "XDG_CACHE_HOME": str(tmp_path / "cache")})

    ran = vcp("run", wat(modules.echo()), "--input", "-")
    assert (ran.returncode, ran.stdout) == (0, b"text"), ran
    assert b"--key is required" in vcp("receipts", "verify", "receipt.json").stderr
    listed = vcp("tasks")
    assert listed.returncode == 1 and b"--token-file or VCP_TOKEN_FILE: " in listed.stderr, listed
    assert b"lost.token" in listed.stderr, listed


@pytest.mark.parametrize("flag, number", [("--gas", "1e30"), ("--gas", "1e400"),
                                          ("--seed", "9" * 30), ("--max-time-sec", "1e10")])
def test_a_count_that_does_not_fit_is_too_large(vcp, wat, flag, number):
    refused = vcp("submit", wat(modules.echo()), flag, number)
    assert refused.returncode == 2 and f"{flag}: '{number}' is too large" in refused.stderr.decode()
