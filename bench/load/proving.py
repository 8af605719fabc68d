#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Proofs made by two nodes of a mesh of their own, beside the arithmetic alone.

    bench/load/proving.py verification_key.json circuit.zkey circuit_js/circuit.wasm input.json

The arithmetic is `vcp proofs witness` and `vcp proofs prove` on one thread. What a proof takes of
the processor, by the account of all processes, says the same where others use the machine too.
"""

import argparse
import json
import os
import pathlib
import resource
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness import tasks  # noqa: E402
from harness.expect import ok  # noqa: E402
from harness.programs import Daemon, NodeAgent, Programs  # noqa: E402


def cpu_seconds(*processes):
    """What they have taken of the processor so far, with the compilers that they started."""
    total = 0
    for process in processes:
        stat = pathlib.Path(f"/proc/{process.process.pid}/stat").read_text()
        total += sum(int(field) for field in stat.rpartition(")")[2].split()[11:15])
    return total / os.sysconf("SC_CLK_TCK")


def alone(programs, files, work_dir, rounds=3):
    """The processor's seconds for a witness and its proof, the mean of some."""
    def run(*command):
        done = programs.run("vcp", "proofs", *command, env={"XDG_CACHE_HOME": work_dir},
                            cwd=work_dir, timeout=600)
        assert done.returncode == 0, done.stderr

    witness = "witness", files.generator.resolve(), files.inputs.resolve(), "witness.wtns"
    prove = "prove", files.key.resolve(), "witness.wtns", "--threads", 1
    run(*witness), run(*prove)  # compiles the one, checks the other
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    for _ in range(rounds):
        run(*witness), run(*prove)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) / rounds


def on_the_mesh(programs, files, work_dir, proofs):
    """Seconds until all are proved and verified, and the processor's seconds for each."""
    daemon = Daemon(programs, work_dir / "vcpd").start()
    nodes = [NodeAgent(programs, work_dir / f"node-{number}", daemon, node_id=f"node-{number}",
                       slots=2, threads=1).start() for number in range(2)]
    client = daemon.admin
    circuit = ok(client.post("circuits", json=json.loads(files.verification.read_text())), 201)
    path = f"circuits/{circuit['circuit_id']}"
    for name, file in (("proving-key", files.key), ("witness-generator", files.generator)):
        ok(client.send("PUT", f"{path}/{name}", "application/octet-stream", file.read_bytes(),
                       timeout=600), 201)
    body = {"task_type": "zk_proof", "circuit_id": circuit["circuit_id"],
            "inputs": json.loads(files.inputs.read_text()),
            "requirements": tasks.requirements(max_execution_time_sec=600)}

    def prove(count):
        sent = tasks.batch(client, tasks.lines(*[body] * count))
        for outcome in sent:
            info = ok(client.get(f"tasks/{outcome['task_id']}?wait=3000", timeout=3100))
            assert info["status"] == "completed", info["failure"]

    prove(4)  # each node has compiled and checked what it needs
    begin, before = time.monotonic(), cpu_seconds(daemon, *nodes)
    prove(proofs)
    return time.monotonic() - begin, (cpu_seconds(daemon, *nodes) - before) / proofs


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    for name in ("verification", "key", "generator", "inputs"):
        parser.add_argument(name, type=pathlib.Path)
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--proofs", type=int, default=100)
    files = parser.parse_args()
    programs = Programs(files.bin_dir)
    with tempfile.TemporaryDirectory(prefix="vcp-proving-") as directory:
        work_dir = pathlib.Path(directory)
        try:
            seconds, used = on_the_mesh(programs, files, work_dir, files.proofs)
            used_alone = alone(programs, files, work_dir)
        finally:
            programs.end_all()
    print(f"{files.proofs} proofs in {seconds:.1f} s; {used:.2f} s of the processor each, "
          f"{used_alone:.2f} s alone: {used / used_alone:.2f}")


if __name__ == "__main__":
    main()
