# SPDX-License-Identifier: Apache-2.0
"""The verdicts of scripts/test, with fake steps in place of the real ones."""

import shutil
import subprocess
from pathlib import Path

import pytest

SCRIPTS = Path(__file__).resolve().parents[3] / "scripts"

# `time_passes` advances the script's clock past its time limit, so that no test has to wait.
STEPS = """
plain_steps=(build first second) all_steps=(build) long_steps=(build) required_steps=(build)
declare -A titles=([build]=Build [first]=First [second]=Second)
trap 'SECONDS=99999' USR1
time_passes() { kill -USR1 $$; }
step_build() { %(build)s; }
step_first() { %(first)s; }
step_second() { echo 'the second step ran'; }
"""


@pytest.fixture
def run_steps(tmp_path):
    scripts = tmp_path / "scripts"
    scripts.mkdir()
    for name in ("test", "lib.sh"):
        shutil.copy(SCRIPTS / name, scripts)
    (scripts / "install-dependencies").symlink_to(shutil.which("true"))
    (tmp_path / ".gitignore").write_text("/build/\n")
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)

    def run(first, build="true"):
        (scripts / "steps.sh").write_text(STEPS % {"build": build, "first": first})
        done = subprocess.run([scripts / "test", "--minutes", "75"], capture_output=True,
                              text=True, timeout=120, check=False)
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
    assert "Passed: Second (earlier; nothing has changed since)" in lines
    assert "the second step ran" in run_steps("true")[1]
