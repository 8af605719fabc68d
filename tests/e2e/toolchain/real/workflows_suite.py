# SPDX-License-Identifier: Apache-2.0
"""Unedited workflows over real tools leave the same files on a mesh that loses a node."""

import random
import shutil
import signal
import sys
from pathlib import Path
from typing import Any

import pytest

from harness.programs import HEARTBEAT_INTERVAL, LEASE_TTL
from harness.tools.packages import CACHE, from_conda_forge, installed
from harness.tools.shell import Shell, finish
from harness.wait import eventually
from toolchain.real_programs import FURTHER, NAMED, inputs, module, native

PACKAGES = ["minimap2", "fasttree", "cd-hit", "bzip2", "picosat", "cliquer"]
TOOLS = [one for one in NAMED + FURTHER if one.package in PACKAGES]
SAMPLES = range(4)
SNAKEMAKE = ["snakemake==9.27.2"]

# Each rule has a target, its sources and a command. % stands for a sample.
INDEX = ("genome.mmi", "genome.fa", "minimap2 -t1 -d genome.mmi genome.fa")
RULES = [
    ("out/%.fa", "data/%.fa", "cd-hit-est -i data/%.fa -c 0.95 -o out/%.fa"),
    ("out/%.sam", "out/%.fa genome.mmi", "minimap2 -t1 -a genome.mmi out/%.fa > out/%.sam"),
    ("out/%.sam.bz2", "out/%.sam", "bzip2 -k out/%.sam"),
    ("data/%.fa.tree", "data/%.fa", "fasttree -nt -noml data/%.fa | bzip2 > data/%.fa.tree"),
    ("out/%.sat", "data/%.cnf", "picosat -o out/%.sat < data/%.cnf || echo $? > out/%.code"),
    ("out/%.clique", "graph.txt", "cl -q -q -s -m 1% graph.txt > out/%.clique 2>&1"),
]
# One job fails, so that each engine must pass on a tool's own exit code.
FAILURE = ("out/failed", "graph.txt", "bzip2 -t graph.txt 2> out/complaint")
JOBS = [INDEX, FAILURE,
        *(tuple(part.replace("%", str(n)) for part in rule) for rule in RULES for n in SAMPLES)]
TARGETS = [target for target, _, _ in JOBS]


def make(folder: Path) -> tuple[str, int]:
    rules = "".join(f"{target}: {sources}\n\t{command}\n" for target, sources, command in JOBS)
    (folder / "Makefile").write_text(f"all: {' '.join(TARGETS)}\n{rules.replace('$', '$$')}")
    return "make -k -j8", 2


def parallel(folder: Path) -> tuple[str, int]:
    program = from_conda_forge("parallel", "parallel=20240722") / "parallel"
    commands = [" && ".join(rule[2] for rule in RULES[:3]), *(rule[2] for rule in RULES[3:])]
    lines = [command.replace("%", str(n)) for command in commands for n in SAMPLES]
    (folder / "jobs").write_text("\n".join([*lines, FAILURE[2]]))
    return f"{INDEX[2]}; PARALLEL_HOME=.. {program} -j8 < jobs", 1


def snakemake(folder: Path) -> tuple[str, int]:
    place = CACHE / "snakemake"
    installed(place, SNAKEMAKE, [sys.executable, "-m", "venv", "."],
              [place / "bin/pip", "install", "--quiet", "--no-compile", *SNAKEMAKE])
    rules = "".join(f"rule:\n  input: {sources.split()}\n  output: {target!r}\n"
                    f"  shell: {command!r}\n" for target, sources, command in JOBS)
    (folder / "Snakefile").write_text(f"rule all:\n  input: {TARGETS}\n{rules}")
    return f"trap 'rm -r .snakemake' EXIT; {place}/bin/snakemake -k -c8 --scheduler greedy", 1


def prepare(shell: Shell) -> None:
    chance = random.Random(1)  # noqa: S311
    family = (inputs() / "family.fa").read_text().split(">")[1:]
    shell.run(f"mkdir data out; cp {inputs()}/{{genome.fa,graph.txt}} .")
    for n in SAMPLES:
        (shell.folder / f"data/{n}.fa").write_text(">" + ">".join(family[n::6]))
        triples = [chance.sample(range(1, 61), 3) for _ in range(200 + 50 * n)]
        clauses = [" ".join(str(chance.choice((x, -x))) for x in one) for one in triples]
        formula = f"p cnf 60 {len(clauses)}\n" + "".join(f"{one} 0\n" for one in clauses)
        (shell.folder / f"data/{n}.cnf").write_text(formula)


@pytest.mark.parametrize("engine", [make, parallel, snakemake])
def test_a_workflow_leaves_native_files(engine: Any, start_daemon: Any,
                                        start_node: Any, terminal: None, tmp_path: Path) -> None:
    modules = " ".join(str(module(tool)) for tool in TOOLS)
    daemon = start_daemon(env={LEASE_TTL: "10000", HEARTBEAT_INTERVAL: "2000"})
    local, remote = Shell(daemon, tmp_path / "local"), Shell(daemon, tmp_path / "remote")
    (tmp_path / "local/bin").mkdir()
    for tool in TOOLS:
        shutil.copy(native(tool), tmp_path / "local/bin")
    prepare(local)
    command, code = engine(local.folder)
    remote.run(f"cp -r {local.folder}/* .; vcp exec --install ../bin {modules}")
    local.run(command, code)
    assert set(TARGETS) - set(local.files()) == {FAILURE[0]}

    sharing = ["--shared-dir", tmp_path / "shared"]
    victim, *_ = [start_node(daemon, node_id=name, args=sharing) for name in ("a", "b", "c")]
    workflow = remote.start(f"export VCP_TAG=study; {command}")

    def is_stopped_with_work() -> bool:
        victim.signal(signal.SIGSTOP)
        if any("a" in task["assigned_nodes"] for task in remote.tasks("&status=running")):
            return True
        victim.signal(signal.SIGCONT)
        return False

    eventually(is_stopped_with_work, "a task on the node that will be killed", 600)
    victim.kill()
    finish(workflow, code)
    assert remote.files() == local.files()
    tasks = remote.tasks("&tag=workflow%3Dstudy")
    assert [task["status"] for task in tasks] == ["completed"] * (len(JOBS) + len(SAMPLES))
    remote.run("vcp receipts export --tag workflow=study -o ../evidence")
