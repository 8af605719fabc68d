# SPDX-License-Identifier: Apache-2.0
"""The lists of scripts/test, and its verdicts with fake steps in place of the real ones."""

import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.tools.packages import succeed

ROOT = Path(__file__).resolve().parents[3]
LISTS = ["--all", "--long", "--components"]
STEPS = """
plain_steps=(build) ci_steps=(build first second) deep_steps=() component_steps=()
step build Build
part - 1 build_it
step first First
part - 2 do_first
step second Second
part a 3 echo 'a ran'
part b 3 echo 'b ran'
"""

RunSteps = Callable[..., tuple[int, list[str]]]


@pytest.fixture
def run_steps(tmp_path: Path) -> RunSteps:
    scripts = tmp_path / "scripts"
    scripts.mkdir()
    for name in ("test", "lib.sh"):
        shutil.copy(ROOT / "scripts" / name, scripts)
    (scripts / "install-dependencies").symlink_to("/bin/true")
    (scripts / "steps.sh").write_text(STEPS)

    def run(*options: str, first: str = "true", build: str = "true") -> tuple[int, list[str]]:
        (scripts / "commands.sh").write_text(f"build_it() {{ {build}; }}\n"
                                             f"do_first() {{ {first}; }}\n")
        done = subprocess.run([scripts / "test", *options], capture_output=True, text=True,
                              timeout=120, check=False)
        return done.returncode, (done.stdout + done.stderr).splitlines()

    return run


def passed(lines: list[str]) -> list[str]:
    return re.findall(r"^Passed: (.*) \(", "\n".join(lines), re.M)


def test_a_list_runs_whole_every_time(run_steps: RunSteps) -> None:
    for _ in range(2):
        status, lines = run_steps("--all")
        assert (status, passed(lines)) == (0, ["Build", "First", "Second: a", "Second: b"])


@pytest.mark.parametrize("first", ["false; true", "echo report >$findings/report"],
                         ids=["command", "sanitizer"])
def test_a_failure_fails_the_run_but_later_steps_still_run(run_steps: RunSteps, first: str) -> None:
    status, lines = run_steps("--all", first=first)
    assert status == 1 and "b ran" in lines
    assert lines[-1] == "Failed: First (see build/results/first.log)"


def test_nothing_runs_after_a_failed_build(run_steps: RunSteps) -> None:
    status, lines = run_steps("--all", build="false")
    assert status == 1 and not passed(lines)
    assert lines[-1] == "Left out, because the build failed: first second.a second.b"


def test_steps_and_parts_run_by_name(run_steps: RunSteps) -> None:
    assert passed(run_steps()[1]) == ["Build"]
    assert passed(run_steps("--step", "second")[1]) == ["Second: a", "Second: b"]
    assert passed(run_steps("--step", "second.b", "--step", "first")[1]) == ["Second: b", "First"]


@pytest.mark.parametrize(("name", "said"), [
    ("third", "no step 'third'"), ("second.x", "no part 'second.x'; that step has second.a")])
def test_an_unknown_name_is_refused(run_steps: RunSteps, name: str, said: str) -> None:
    status, [line] = run_steps("--step", name)
    assert status == 1 and said in line


def steps_of(option: str) -> set[str]:
    rows = succeed(ROOT / "scripts/test", option, "--list").splitlines()[1:-1]
    return {row.split()[0].partition(".")[0] for row in rows}


def test_every_step_is_in_exactly_one_list() -> None:
    steps = re.findall(r"^step (\S+)", (ROOT / "scripts/steps.sh").read_text(), re.M)
    assert sorted(step for option in LISTS for step in steps_of(option)) == sorted(steps)


def test_the_manual_says_when_to_run_each_step_of_a_component() -> None:
    page = (ROOT / "docs/internals/contributing.md").read_text()
    rows = "".join(re.findall(r"^\|.*", page, re.M))
    assert {step for step in steps_of("--components") if f"`{step}`" not in rows} == set()


def test_every_suite_that_ctest_leaves_out_belongs_to_a_part() -> None:
    tests = ROOT / "tests/e2e"
    [long] = re.findall(r"^set\(long ([^)]*)\)", (tests / "CMakeLists.txt").read_text(), re.M)
    patterns = ["**/*_suite.py", *(f"*/test_{subject}.py" for subject in long.split())]
    suites = {str(path.relative_to(tests)) for pattern in patterns for path in tests.glob(pattern)}
    printing = 'step() { :; }; part() { echo "$@"; }; shares() { echo "$@"; }; . scripts/steps.sh'
    named = set(succeed("bash", "-c", printing, cwd=ROOT).split())
    assert suites - named == {"interpreter/package_suite.py"}  # `test_package` names it.
