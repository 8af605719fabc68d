# SPDX-License-Identifier: Apache-2.0
"""Under vcp exec, a program from vcp-build does what its native build does, or is refused."""

import os
from pathlib import Path
from typing import Any

import pytest

from harness.tools.packages import succeed
from harness.tools.shell import Shell
from toolchain.building import EXHAUSTIVE, HERE, VCP_BUILD

FILES = r"""find . -mindepth 1 -delete; mkdir d empty out; seq 3 > a; echo side > main
for name in a.idx side .rc d/x ../far; do echo "this is $name" > $name; done
touch -d 2020-01-01 a.idx; ln -s ../far staged; ln -s d alias
printf 'all: out/1.b out/2.b\nout/%%.b: %%.a\n\tsteps copy $< $@ > $<.log\n' > Makefile
printf '%%.a: a\n\tsteps read $< | steps input > $@\n' >> Makefile"""

SCRIPTS = [
    "make -sj4; make -q; touch -d 2021-01-01 out/1.b; make; make -q",
    "steps; steps where warn '' warn -- warn '[a,b]' warn %% warn --help exit 3 || echo $?",
    "steps warn one read a warn two 2>&1",
    "ulimit -c 0; { steps write b abort; } 2> /dev/null || echo $?",
    "steps read @a.idx newer a @a.idx read @absent write @a.new > a.out",
    "steps append a update side truncate main create d/x write empty/y",
    "steps copy a @.temporary rename @.temporary side remove a rename main d/moved",
    "steps mkdir new mkdir new/sub mkdir d remove empty write missing/x",
    "steps mkdir @t write @t/x rename @t new size new/x",
    "steps copy $PWD/a $PWD/d/../b read alias/x chdir d read @../a",
    "ln -sfn work ../logical; cd ../logical; steps copy $PWD/a $PWD/b",
    "steps write @/tmp/vcp-steps-$$ remove @/tmp/vcp-steps-$$ write /dev/stdout write /dev/null",
    "steps open a.idx; test a.idx -ot a; steps touch a.idx; test ! a.idx -ot a",
    "seq 30000 | steps input rewind | steps read /dev/stdin | cksum",
    "seq 30000 > b; steps input rewind line < b | cksum",
    "seq 3 | while read n; do steps write $n; done",
    "while read n; do steps write $n; done < a",
    "{ steps line; steps line; cat; } < a",
    "steps write b flood 1 | head -c 1; echo ${PIPESTATUS[0]}",
    "steps flood 200 | cksum",
    "steps read <(seq 3) copy <(seq 30000) b read <(true)",
    "mkdir -p one; cd one; steps write x.1 & steps write x.1; wait $!",
]

# The steps, and the flags that their refusal must name and that must then suffice.
HIDDEN_DEPENDENCIES = {
    "read @side": "--file side",
    "include main": "--file side",
    "size @side": "--file side",
    "access @side": "--file side",
    "resolve @side": "--file side",
    "create @side": "--file side",
    "append @side": "--file side --writes side",
    "open @side": "--file side",
    "mkdir @side": "--file side",
    "link @side b": "--file side",
    "link a @side": "--file side",
    "symlink @side @l read @l remove @l": "--file side",
    "size @side write @side": "--file side --writes side",
    "read @$PWD/side": "--file side",
    "chdir d read @../side": "--file side",
    "read .rc": "--file .rc",
    "read ../far": "--file ABOVE/far",
    "read staged": "--file staged",
    "read @alias/x": "--file alias/x",
    "openat d x": "--file d/x",
    "list d": "--file d",
    "glob '@d/*'": "--file d",
    "remove d": "--file d",
    "chdir @empty": "--file empty",
    "size a read @empty/../a": "--file empty",
    "write @empty/y": "--writes empty",
}


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("steps")
    command = ["gcc", "-w", "-O1", HERE / "probes/steps.c", "-o"]
    succeed(*command, folder / "steps")
    succeed(VCP_BUILD, *command, folder / "steps.wasm", timeout=3600)
    return folder


class Comparison(Shell):
    built: Path

    def install(self, flags: str = "") -> None:
        self.run(f"{FILES}; vcp exec --install ../bin {flags} {self.built}/steps.wasm")

    def compare(self, script: str, flags: str = "") -> None:
        native = self.run(f"{FILES}; PATH={self.built}:$PATH; {script}"), self.files()
        self.install(flags)
        assert (self.run(script), self.files()) == native


@pytest.fixture
def shell(server: Any, real_node: Any, names: Any, built: Path, tmp_path: Path) -> Comparison:
    made = Comparison(server, tmp_path, names("owner"))
    made.built = built
    made.install()
    return made


@pytest.mark.parametrize("script", SCRIPTS)
def test_a_script_cannot_tell_the_difference(shell: Comparison, script: str) -> None:
    shell.compare(script)
    assert shell.tasks()


@pytest.mark.parametrize("steps", HIDDEN_DEPENDENCIES)
def test_a_hidden_dependency_is_named_with_its_remedy(shell: Comparison, steps: str) -> None:
    flags = HIDDEN_DEPENDENCIES[steps].replace("ABOVE", str(shell.folder.parent))
    message = shell.refusal(f"steps {steps}")
    assert all(f"--{flag.strip()}" in message for flag in flags.split("--"))
    assert "--accept" not in message
    if EXHAUSTIVE or steps in list(HIDDEN_DEPENDENCIES)[::5]:
        shell.compare(f"steps {steps}", flags)


@pytest.mark.parametrize(("steps", "complaint"), [
    ("update @side", "--file side"), ("truncate @side", "--file side"),
    ("touch @side", "--file side"), ("remove @side", "--file side"),
    ("rename @side b", "--file side"), ("read @side abort", "--file side"),
    ("rename d e", "--file d"), ("list .", "--file .rc"), ("write @side", "--writes side"),
    ("write >(cat)", "descriptors"), ("read alias/../a", "after the link alias"),
    ("write d/x read alias/x", "one name"), ("write d/y read alias/y", "one name"),
    ("read /dev/fd/3 3< a", "descriptors"), ("read staged", "or --reads"),
    ("symlink a b", "the link b"), ("write a >> a", "redirected"),
    ("write b warn before system true", "before\nvcp-build: ")])
def test_a_refusal_says_why(shell: Comparison, steps: str, complaint: str) -> None:
    assert complaint in shell.refusal(f"steps {steps}")


def test_a_stale_output_is_replaced_without_being_sent(shell: Comparison) -> None:
    shell.compare("steps write @side read @side write @t rename @t @d/x",
                  "--writes side --writes 'd/*'")


def test_a_variable_needs_a_flag(shell: Comparison) -> None:
    output, errors = shell.run("LEVEL=5 steps variable LEVEL")
    assert output == "variable: 0\n"
    assert "--env LEVEL" in errors
    shell.compare("LEVEL=5 steps variable LEVEL", "--env LEVEL")


def test_a_written_file_is_newer_than_the_inputs(shell: Comparison) -> None:
    # The sandbox's own clock always starts before this date.
    assert "newer: 1" in shell.run("touch -d 2035-01-01 a; steps write b newer b a")[0]


def test_an_unused_pipe_is_not_waited_for(shell: Comparison) -> None:
    reader, writer = os.pipe()
    assert shell.run("steps size a", stdin=reader) == ("size: 6\n", "")
    os.close(reader)
    os.close(writer)


def test_a_run_survives_checkpoints(shell: Comparison) -> None:
    shell.compare("echo 1 | steps append a flood 1 input write b | cksum", "--checkpoint-gas 1e6")
    [task] = shell.tasks()
    assert task["checkpoints"]["count"] > 0


def test_a_result_is_reused_after_its_input_was_made_again(shell: Comparison) -> None:
    shell.compare("steps newer a a.idx; seq 3 > a; steps newer a a.idx", "--reuse")
    assert sum("reused_from" in task for task in shell.tasks()) == 1


def test_a_file_can_come_from_another_task(shell: Comparison) -> None:
    shell.run("steps write b")
    shell.install(f"--file-from {shell.tasks()[0]['task_id']}/b")
    assert shell.run("steps read b; test ! -e b") == ("text\nread: 0\n", "")
