# SPDX-License-Identifier: Apache-2.0
"""The verdicts of scripts/test, with fake steps in place of the real ones."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

SCRIPTS = Path(__file__).resolve().parents[3] / "scripts"

# `time_passes` advances the script's clock past its time limit, so that no test has to wait.
STEPS = """
plain_steps=(build) all_steps=(build first second) long_steps=(build) required_steps=(build)
trap 'SECONDS=99999' USR1
step build Build
part - 1 '' build_it
step first First
part - 2 'docs/ runner @tool/slurm' do_first
step second Second
%(second)s
"""
COMMANDS = """
time_passes() {
  kill -USR1 $$
}
build_it() {
  %(build)s
}
do_first() {
  indirectly
}
indirectly() { %(first)s; }
"""
UNLESS_BROKEN = "test ! -e ../broken"
SECOND = "part - 3 '' echo 'the second step ran'"
UNREAD = "unread runner scripts/steps.sh scripts/testing/ '!*.c' !docs/read/"
GIT = ["git", "-c", "user.name=test", "-c", "user.email=test@test.invalid"]


def write(path, text=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def write_program(path, commands):
    write(path, f"#!/bin/sh\n{commands}\n")
    path.chmod(0o755)


@pytest.fixture
def run_steps(tmp_path):
    scripts = tmp_path / "checkout/scripts"
    (scripts / "testing").mkdir(parents=True)
    for name in ("test", "lib.sh", "testing/inputs.sh", "testing/verdicts.sh"):
        shutil.copy(SCRIPTS / name, scripts / name)
    write_program(scripts / "install-dependencies", '[ "$1" != --list ] || echo compiler slurm')
    for tool in ("dpkg-query", "go", "java", "node", "python3", "rustc"):  # These start slowly.
        write_program(tmp_path / "bin" / tool, "")
    (scripts.parent / ".gitignore").write_text("/build/\n")
    subprocess.run(["git", "init", "--quiet", scripts.parent], check=True)

    def run(first, *options, build="true", second=SECOND, unread=UNREAD, checkout="checkout"):
        scripts = tmp_path / checkout / "scripts"
        (scripts / "steps.sh").write_text(STEPS % {"second": second})
        (scripts / "testing/commands.sh").write_text(COMMANDS % {"build": build, "first": first})
        (scripts / "testing/unread.sh").write_text(unread)
        done = subprocess.run(
            [scripts / "test", "--all", "--minutes", "75", *options],
            env=os.environ | {"XDG_CACHE_HOME": str(tmp_path / "cache"),
                              "PATH": f"{tmp_path}/bin:{os.environ['PATH']}"},
            capture_output=True, text=True, timeout=120, check=False)
        return done.returncode, (done.stdout + done.stderr).splitlines()

    return run


def test_a_command_that_fails_in_the_middle_of_a_step_fails_the_run(run_steps):
    status, lines = run_steps("false; true")
    assert status == 1
    assert "the second step ran" in lines
    assert lines[-2:] == ["Failed: First (see build/results/first.log)", "Left out: nothing"]


def test_running_out_of_time_passes_and_lists_what_was_left_out(run_steps):
    status, lines = run_steps("time_passes; sleep 600")
    assert status == 0
    assert lines[-2].startswith("Left out: First (cut off")
    assert lines[-1] == "Left out: Second"


@pytest.mark.parametrize("finding", [
    "echo FAILED: x; until grep -q FAILED $results/first.log; do sleep 0.1; done",
    "echo report >$VCP_FINDINGS/report"], ids=["line", "file"])
def test_a_finding_fails_a_step_that_is_cut_off(run_steps, finding):
    status, lines = run_steps(f"{finding}; time_passes; sleep 600")
    assert status == 1
    assert lines[-2:] == ["Failed: First (see build/results/first.log)", "Left out: Second"]


def test_a_required_step_is_not_cut_off(run_steps):
    status, lines = run_steps("true", build="time_passes; sleep 2; false")
    assert status == 1
    assert "Failed: Build (see build/results/build.log)" in lines


def test_only_steps_that_passed_are_remembered(run_steps):
    run_steps("false")
    status, lines = run_steps("false")
    assert status == 1
    assert titles("Reused", lines) == ["Second"]
    assert "the second step ran" in run_steps("true")[1]


def titles(verdict, lines):
    return [line.split()[1] for line in lines if line.startswith(f"{verdict}: ")]


def test_another_checkout_reuses_verdicts_but_runs_the_plain_steps(run_steps, tmp_path):
    shutil.copytree(tmp_path / "checkout", tmp_path / "clone", symlinks=True)
    run_steps("true")
    _, lines = run_steps("true", checkout="clone")
    assert (titles("Passed", lines), titles("Reused", lines)) == (["Build"], ["First", "Second"])


def test_a_failure_withdraws_an_earlier_pass(run_steps, tmp_path):
    step = f"test ! -e {tmp_path}/broken"
    assert run_steps(step)[0] == 0
    (tmp_path / "broken").touch()
    assert run_steps(step, "--again")[0] == run_steps(step)[0] == 1


@pytest.mark.parametrize("is_undone", [False, True])
def test_a_pass_is_not_stored_if_a_file_changed_meanwhile(run_steps, tmp_path, is_undone):
    run_steps("touch $root/new")
    if is_undone:
        (tmp_path / "checkout/new").unlink()
    assert "First" in titles("Passed", run_steps("touch $root/new")[1])


def test_a_pass_is_not_stored_if_a_file_was_changed_and_restored(run_steps, tmp_path):
    write(tmp_path / "checkout/source", "wrong\n")
    step = "sleep 0.1; echo right >source; echo wrong >source"
    run_steps(step)
    assert "First" in titles("Passed", run_steps(step)[1])


@pytest.mark.parametrize("is_ignored_by_another", [False, True])
def test_nothing_is_reused_without_git(run_steps, tmp_path, is_ignored_by_another):
    shutil.rmtree(tmp_path / "checkout/.git")
    if is_ignored_by_another:
        subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
        write(tmp_path / ".gitignore", "*")
    run_steps("true")
    assert titles("Passed", run_steps("true")[1]) == ["Build", "First", "Second"]


def test_the_step_with_the_oldest_verdict_runs_first(run_steps):
    run_steps("true")
    run_steps("true", "--step", "first")
    assert titles("Passed", run_steps(": changed")[1]) == ["Build", "Second", "First"]


def test_a_step_that_never_finishes_leaves_the_others_their_turn(run_steps):
    run_steps("time_passes; sleep 600")
    assert titles("Passed", run_steps("time_passes; sleep 600")[1]) == ["Build", "Second"]


def test_the_last_verdict_is_shown_with_its_age(run_steps, tmp_path):
    def shown():
        return run_steps("true", "--verdicts")[1][1].split()

    assert shown() == ["build", "none", "-", "-"]
    run_steps("true")
    last = tmp_path / "cache/ambient-vcp/verdicts/last/build"
    os.utime(last, (0, last.stat().st_mtime - 50 * 3600))
    assert shown() == ["build", "passed", "-", "2", "d", "2", "h"]
    run_steps("true", build="false")
    assert shown() == ["build", "failed", "-", "0", "d", "0", "h"]


@pytest.mark.parametrize(("name", "is_read"), [
    ("docs/page.md", False), ("docs/deep/page.md", False), ("docs/read/page.md", True),
    ("docs/example.c", True), ("docs2/page.md", True), ("src/docs/größe 1.md", True)])
def test_a_part_runs_again_only_for_a_file_that_it_reads(run_steps, tmp_path, name, is_read):
    run_steps("true")
    write(tmp_path / "checkout" / name)
    assert titles("Reused", run_steps("true")[1]) == ([] if is_read else ["First"])


def test_a_part_depends_on_its_own_commands_only(run_steps):
    run_steps("true")
    assert titles("Reused", run_steps("true", build=": other", second="part - 1 '' :")[1]) == [
        "First"]
    assert "First" in titles("Passed", run_steps(": other")[1])


@pytest.mark.parametrize("definition", [
    "wanted=%d\npart - 1 runner eval 'echo $wanted'", "export WANTED=%d\npart - 1 runner true",
    "own() { echo %d; }\npart - 1 runner own"])
def test_a_part_depends_on_what_its_table_defines_for_it(run_steps, definition):
    run_steps("true", second=definition % 1)
    assert "Second" in titles("Reused", run_steps("true", second=definition % 1)[1])
    assert "Second" in titles("Passed", run_steps("true", second=definition % 2)[1])


def test_only_the_part_that_gets_the_fuzzing_time_depends_on_it(run_steps):
    second = "part - 1 '' echo $fuzz_seconds"
    run_steps("true", second=second)
    assert titles("Reused", run_steps("true", "--fuzz-seconds", "9", second=second)[1]) == ["First"]


def test_a_part_depends_on_its_own_packages_and_on_what_they_need(run_steps, tmp_path):
    def reused_with(libc, *more):
        rows = [r"compiler\t1\t,absent | libc:any (>= 2) | other", rf"libc\t{libc}\t,", *more]
        table = "".join(rf"installed\t{row}\n" for row in rows)
        write_program(tmp_path / "bin/dpkg-query", f"printf '{table}'")
        return titles("Reused", run_steps("true")[1])

    reused_with(1)
    assert reused_with(1, r"editor\t1\t,libc", r"other\t1\t,") == ["First", "Second"]
    assert reused_with(1, r"slurm\t1\t,libc") == ["First"]
    assert reused_with(2) == []


def test_a_part_depends_on_tools_from_elsewhere(run_steps, tmp_path):
    run_steps("true")
    write_program(tmp_path / "bin/rustc", "echo rustc 9")
    assert titles("Reused", run_steps("true")[1]) == []


def test_a_pass_is_stored_if_the_part_has_installed_its_own_package(run_steps, tmp_path):
    write_program(tmp_path / "bin/dpkg-query", f"cat {tmp_path}/packages || true")
    step = rf"printf 'installed\tcompiler\t1\t,\n' >{tmp_path}/packages"
    run_steps(step)
    assert "First" in titles("Reused", run_steps(step)[1])


def test_a_pass_with_skips_runs_again_once_their_reason_is_gone(run_steps, tmp_path):
    step = "container_engine || echo 'Skipped: building the containers: no container engine'"
    for engine in ("docker", "podman"):
        write_program(tmp_path / "bin" / engine, "exit 1")
    run_steps(step)
    _, lines = run_steps(step)
    assert "First" in titles("Reused", lines)
    assert "Skipped: 1 (no container engine)" in lines
    write_program(tmp_path / "bin/podman", "exit 0")
    assert "it may no longer skip tests" in run_steps(step, "--list")[1][2]
    assert "First" in titles("Passed", run_steps(step)[1])
    write_program(tmp_path / "bin/podman", "exit 1")
    assert "First" in titles("Reused", run_steps(step)[1])


def test_a_pass_with_an_unknown_skip_is_never_reused(run_steps):
    run_steps("echo 'Skipped: all: no time'")
    assert titles("Reused", run_steps("echo 'Skipped: all: no time'")[1]) == ["Second"]


def test_a_step_runs_all_its_parts_and_each_has_its_verdict(run_steps, tmp_path):
    def run(*options):
        second = f"part a 1 '' test -e {tmp_path}/mended; part b 1 '' echo 'b ran'"
        return run_steps("true", *options, second=second)

    status, lines = run("--step", "second")
    assert status == 1 and "b ran" in lines
    assert "Failed: Second: a (see build/results/second.a.log)" in lines
    (tmp_path / "mended").touch()
    status, lines = run()
    assert status == 0 and "b ran" not in lines
    assert titles("Passed", run("--step", "second.b")[1]) == ["Second:"]


@pytest.fixture
def since(run_steps, tmp_path):
    """Commits a checkout, and returns a function that lists the causes of its parts."""
    write(tmp_path / "checkout/docs/page.md")
    write(tmp_path / "checkout/source", "text")
    run_steps(UNLESS_BROKEN, "--help")
    for command in (["add", "--all"], ["commit", "--quiet", "--no-gpg-sign", "--message=first"]):
        subprocess.run([*GIT, *command], cwd=tmp_path / "checkout", check=True)

    def causes(first=UNLESS_BROKEN, **changes):
        status, lines = run_steps(first, "--since", "HEAD", "--list", **changes)
        assert status == 0, lines
        return {line.split()[0]: line.split(maxsplit=2)[2] for line in lines[1:-1]}

    return causes


def test_since_runs_only_what_differs_without_any_verdict(run_steps, since, tmp_path):
    assert since() == {}
    write(tmp_path / "checkout/docs/page.md", "changed")
    _, lines = run_steps(UNLESS_BROKEN, "--since", "HEAD", "--list")
    assert [line.split() for line in lines[1:]] == [
        ["build", "1", "docs/page.md"], ["second", "3", "docs/page.md"],
        "Parts to run: 2, in about 4 minutes".split()]
    assert not (tmp_path / "cache").exists()
    assert titles("Passed", run_steps(UNLESS_BROKEN, "--since", "HEAD")[1]) == ["Build", "Second"]
    assert since()["second"] == "docs/page.md, but it has passed"


@pytest.mark.parametrize(("change", "cause"), [
    ("rm source", "source"), ("chmod +x source", "source"), ("touch new", "new"),
    ("mv source docs", "source"), ("mv source target", "source and 1 more"),
    ("echo more >>source && git add source", "source")])
def test_since_sees_every_kind_of_change(since, tmp_path, change, cause):
    subprocess.run(["sh", "-c", change], cwd=tmp_path / "checkout", check=True)
    assert since()["first"] == cause


def test_since_does_not_hide_a_failure_on_the_same_inputs(run_steps, since, tmp_path):
    run_steps("false")
    assert since() == {}
    (tmp_path / "broken").touch()
    run_steps(UNLESS_BROKEN)
    assert since() == {"first": "it has failed on these inputs"}


def test_since_sees_other_commands_new_parts_and_withdrawn_rules(since):
    assert "first" not in since(build=": other")
    assert since(": other")["first"] == "its commands"
    assert since(second="part new 1 runner true")["second.new"] == "it is new"
    assert since(unread=f"{UNREAD} !docs/page.md")["first"] == "docs/page.md"


@pytest.mark.parametrize(("options", "said"), [
    (["--since", "nowhere"], "no commit 'nowhere'"), (["--step", "third"], "no step 'third'"),
    (["--step", "first.x"], "no part 'first.x'; that step has first")])
def test_an_unknown_name_is_refused(run_steps, options, said):
    status, [line] = run_steps("true", *options)
    assert status == 1 and said in line
