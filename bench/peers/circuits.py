#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compiles the programs in bench/circuits to circuits and prints their costs.

    bench/peers/circuits.py BUILD [--prove] [--zokrates FOLDER] [--only PROGRAM...]

BUILD needs the target vcp. --prove also needs trapdoor_ptau, whose output is for benchmarks only.
ZoKrates compiles the same programs in its own language if `npm install zokrates-js` was run in
FOLDER. Only its constraints are shown: it runs inside Node, which would make it look slow.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

SOURCES = Path(__file__).parent.parent / "circuits"

# Function, options and inputs of each program.
PROGRAMS = {
    "sha256": ("run", ["--input-bytes", "64"], {"length": 64, "input": [97] * 64}),
    "sort": ("run", ["--input-bytes", "128"], {"length": 128, "input": [*range(128, 0, -1)]}),
    "matrix": ("run", ["--input-bytes", "2048"], {"length": 2048, "input": [7, 0, 0, 0] * 512}),
    "machine": ("run_steps", ["--max-constraints", "4000000"], {"arguments": [1]}),
    "search": ("search", [], {"arguments": [1000]}),
}


class Place:
    """A directory to work in, and the programs of a build."""

    def __init__(self, programs: Path, directory: str) -> None:
        self.programs = programs
        self.directory = directory
        self.environment = {**os.environ, "XDG_CACHE_HOME": directory}

    def run(self, program: str, *arguments: str) -> str:
        """Returns the CPU time in seconds and the memory use in MiB."""
        command = [str(self.programs / program), *arguments]
        process = subprocess.Popen(command, cwd=self.directory, env=self.environment,
                                   stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            sys.exit(f"{program} {arguments[0]} failed")
        return f"{usage.ru_utime + usage.ru_stime:7.2f} s {usage.ru_maxrss / 1024:5.0f} MiB"


def compile_program(place: Place, name: str) -> tuple[int, str]:
    function, options, _ = PROGRAMS[name]
    subprocess.run(["clang-19", "--target=wasm32", "-O2", "-nostdlib", "-Wl,--no-entry", "-o",
                    f"{name}.wasm", (SOURCES / f"{name}.c").resolve()], cwd=place.directory,
                   check=True)
    cost = place.run("vcp", "circuits", "compile", f"{name}.wasm", "--function", function, "-o",
                     name, *options)
    manifest = json.loads((Path(place.directory) / f"{name}.json").read_text())
    return manifest["constraints"], cost


def prove(place: Place, name: str, constraints: int) -> tuple[str, str]:
    """Measures the cost of generating the witness and the proof."""
    (Path(place.directory) / "inputs.json").write_text(json.dumps(PROGRAMS[name][2]))
    place.run("trapdoor_ptau", str(constraints.bit_length() + 1), "powers.ptau")
    place.run("vcp", "circuits", "setup", f"{name}.r1cs", "0.zkey", "--ptau", "powers.ptau")
    place.run("vcp", "circuits", "contribute", "0.zkey", "1.zkey")
    witness = place.run("vcp", "proofs", "witness", f"{name}.witness.wasm", "inputs.json", "w.wtns")
    place.run("vcp", "proofs", "prove", "1.zkey", "w.wtns")  # caches the key's validation
    return witness, place.run("vcp", "proofs", "prove", "1.zkey", "w.wtns")


ZOKRATES = """
import { readFileSync } from "node:fs";
import { initialize } from "zokrates-js";
const source = readFileSync(process.argv.at(-1), "utf8");
console.log((await initialize()).compile(source).constraintCount);
"""


def compile_with_zokrates(folder: Path, name: str) -> str:
    """Returns the number of constraints of the same program in ZoKrates."""
    ran = subprocess.run(["node", "--input-type=module", "-e", ZOKRATES,
                          (SOURCES / f"{name}.zok").resolve()], cwd=folder, capture_output=True,
                         text=True, check=False)
    return f"{int(ran.stdout):11,}" if ran.returncode == 0 else "     failed"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--prove", action="store_true", help="also make a key and a proof of each")
    parser.add_argument("--zokrates", type=Path, metavar="FOLDER",
                        help="where zokrates-js is installed")
    parser.add_argument("--only", nargs="+", choices=PROGRAMS, default=PROGRAMS)
    arguments = parser.parse_args()
    print(f"{'program':8} {'constraints':>11}  {'compiling':>18}  {'witness':>18}  {'proof':>18}"
          f"  {'ZoKrates':>11}")
    for name in arguments.only:
        with tempfile.TemporaryDirectory() as directory:
            place = Place(arguments.build.resolve() / "bin", directory)
            constraints, cost = compile_program(place, name)
            proving = prove(place, name, constraints) if arguments.prove else [" " * 18] * 2
            costs = [cost, *proving]
            if arguments.zokrates:
                costs.append(compile_with_zokrates(arguments.zokrates, name))
        print(f"{name:8} {constraints:11,}  " + "  ".join(costs), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
