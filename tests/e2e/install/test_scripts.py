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
declare -A titles=([build]=Build [first]=First [second]=Second)
trap 'SECONDS=99999' USR1
time_passes() { kill -USR1 $$; }
step_build() { %(build)s; }
step_first() { %(first)s; }
step_second() { echo 'the second step ran'; }
"""


@pytest.fixture
def run_steps(tmp_path):
    scripts = tmp_path / "checkout/scripts"
    scripts.mkdir(parents=True)
    for name in ("test", "lib.sh"):
        shutil.copy(SCRIPTS / name, scripts)
    (scripts / "install-dependencies").symlink_to(shutil.which("true"))
    (scripts.parent / ".gitignore").write_text("/build/\n")
    subprocess.run(["git", "init", "--quiet", scripts.parent], check=True)

    def run(first, *options, build="true", checkout="checkout"):
        (tmp_path / checkout / "scripts/steps.sh").write_text(
            STEPS % {"build": build, "first": first})
        done = subprocess.run(
            [tmp_path / checkout / "scripts/test", "--all", "--minutes", "75", *options],
            env=os.environ | {"XDG_CACHE_HOME": str(tmp_path / "cache")},
            capture_output=True, text=True, timeout=120, check=False)
        return done.returncode, done.stdout.splitlines()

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


def test_a_pass_is_not_stored_if_a_file_changed_meanwhile(run_steps, tmp_path):
    run_steps("touch $root/new")
    (tmp_path / "checkout/new").unlink()
    assert "First" in titles("Passed", run_steps("touch $root/new")[1])


def test_nothing_is_reused_without_git(run_steps, tmp_path):
    shutil.rmtree(tmp_path / "checkout/.git")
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
