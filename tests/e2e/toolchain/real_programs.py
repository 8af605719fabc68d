# SPDX-License-Identifier: Apache-2.0
"""Real programs from Debian 12's source packages, built in the cache natively and with vcp-build.

The suites in real/ test them, and bench/sandbox/programs.py measures them.
"""

import hashlib
import random
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from harness.tools.packages import CACHE, locked, succeed

ROOT = Path(__file__).resolve().parents[3]
TOOLCHAIN = ROOT / "clients/toolchain"
VCP_BUILD = TOOLCHAIN / "vcp-build"
PLACE = CACHE / "real-programs"
CMAKE = (
    # Without the last option, CMake 4 refuses projects of Debian 12's age.
    "cmake -B out -DCMAKE_BUILD_TYPE=Release -DCMAKE_POLICY_VERSION_MINIMUM=3.5;"
    " cmake --build out --target"
)

sys.path.insert(0, str(TOOLCHAIN))

from vcp_build import debian, library  # noqa: E402


@dataclass(frozen=True)
class Program:
    package: str
    steps: str  # Semicolons separate the commands, which are the same for both builds.
    path: str
    command_line: str
    times: str = r"\A(?!)"  # Matches the lines that report time or memory.
    code: int = 0
    patched: bool = False  # Whether it gets Debian's patches.
    libraries: str = ""  # These are from `vcp-build library`.
    needs: Program | None = None  # Its folder is beside this program's.
    also_reads: str = ""  # These are files that no argument names.

    @property
    def arguments(self) -> list[str]:
        return shlex.split(self.command_line)

    @property
    def files(self) -> list[str]:
        named = [one for one in self.arguments if inputs() / one in inputs().iterdir()]
        return named + self.also_reads.split()


NAMED = [
    Program("minimap2", "make sse2only=1", "minimap2", "-t1 -c genome.fa reads.fa"),
    # GCC would take many minutes to optimise training.c, which is 25 MB of tables.
    Program("prodigal", "make training.o CFLAGS=-O0; make", "prodigal", "-q -i genome.fa -f gff"),
    Program("fasttree", "cc -O3 -o fasttree fasttree.c -lm", "fasttree", "-nt -gtr family.fa"),
    Program(
        "minisat2",
        "make r",
        "build/release/bin/minisat",
        "-verb=0 formula.cnf /dev/stdout",
        code=10,
        patched=True,
    ),
    Program(
        "glpk",
        "./configure --disable-shared; make",
        "examples/glpsol",
        "--lp knapsack.lp",
        "Time used",
    ),
    Program("cliquer", "make cl", "cl", "-q -q graph.txt"),
    Program(
        "mawk",
        "./configure; make",
        "mawk",
        "-f count.awk words.txt",
    ),
    Program("brotli", f"{CMAKE} brotli", "out/brotli", "-c words.txt"),
]
FURTHER = [
    Program("picosat", "./configure.sh; make picosat", "picosat", "formula.cnf", code=10),
    Program("cadical", "./configure; make cadical", "build/cadical", "-q formula.cnf", code=10),
    Program("bzip2", "make bzip2 test", "bzip2", "-c words.txt"),
    Program("qhull", f"{CMAKE} qhull", "out/qhull", "d Qt i FS TI points.txt"),
    Program("bc", "./configure; make -C lib; make -C bc", "bc/bc", "-l pi.bc"),
    Program("muscle3", "make", "muscle", "-in family.fa -maxiters 2"),
    Program("zopfli", "make zopfli", "zopfli", "-c --i3 words.txt"),
    Program("gzip", "./configure; make", "gzip", "-9 -n -c words.txt"),
    Program(
        "cd-hit",
        "make openmp=no cd-hit-est",
        "cd-hit-est",
        "-i family.fa -c 0.85 -n 6 -o clusters",
        "Program|Started|CPU time|Command|^ +-|^ +clusters",
    ),
    Program("lz4", "make -C programs lz4", "programs/lz4", "-12 -c words.txt"),
]


def unpack(program: Program, folder: Path) -> None:
    debian.unpack_source(program.package, folder, program.patched)


def _build(program: Program, kind: str, prefix: list[str], version: str) -> Path:
    folder = PLACE / kind / program.package
    stamp, wanted = folder / "built-with", f"{program.steps} {program.patched} {version}"
    if program.needs:
        _build(program.needs, kind, prefix, version)
    with locked(folder):
        if not stamp.exists() or stamp.read_text() != wanted:
            shutil.rmtree(folder, ignore_errors=True)
            unpack(program, folder)
            for step in program.steps.split(";"):
                succeed(*prefix, *shlex.split(step), cwd=folder, timeout=3600)
            stamp.write_text(wanted)
    return folder / program.path


def native(program: Program) -> Path:
    return _build(program, "native", ["env"], "")


def toolchain_version() -> str:
    """Returns a hash of all that decides how a project is configured, compiled and linked."""
    sysroot = subprocess.check_output([TOOLCHAIN / "libraries/build"], timeout=3600, text=True)
    version = hashlib.sha256(library.toolchain_version(Path(sysroot.strip())).encode())
    for path in sorted([*TOOLCHAIN.glob("host/*"), *TOOLCHAIN.glob("recipes/*")]):
        version.update(path.read_bytes())
    return version.hexdigest()


def module(program: Program) -> Path:
    prefix = ["env", f"VCP_BUILD_LIBRARIES={program.libraries}", str(VCP_BUILD)]
    return _build(program, "sandbox", prefix, program.libraries + toolchain_version())


def earlier_module(program: Program, vcp_build: Path) -> Path:
    """Builds with the vcp-build of another checkout."""
    return _build(program, "earlier", [str(vcp_build)], str(vcp_build))


def _sequences(chance: random.Random) -> dict[str, str]:
    def mutated(sequence: str) -> str:
        return "".join(chance.choice("ACGT") if chance.random() < 0.06 else one for one in sequence)

    def fasta(sequences: list[str]) -> str:
        lines = (
            "".join(one[at : at + 70] + "\n" for at in range(0, len(one), 70)) for one in sequences
        )
        return "".join(f">s{number}\n{text}" for number, text in enumerate(lines))

    codons = [a + b + c for a in "ACG" for b in "ACGT" for c in "ACGT"]
    genome = "".join(
        f"AGGAGGTTTAAATG{''.join(chance.choices(codons, k=300))}TAA" for _ in range(200)
    )
    family = [genome[:500]]
    while len(family) < 60:
        family.append(mutated(chance.choice(family)))
    reads = [mutated(genome[at : at + 3000]) for at in range(0, 170_000, 500)]
    return {"genome.fa": fasta([genome]), "reads.fa": fasta(reads), "family.fa": fasta(family)}


def _problems(chance: random.Random) -> dict[str, str]:
    def clause() -> str:
        return " ".join(
            str(one * chance.choice((1, -1))) for one in chance.sample(range(1, 251), 3)
        )

    def weighted() -> str:
        return "\n".join(f" + {chance.randint(10, 99)} x{one}" for one in range(70))

    edges = [f"e {a} {b}\n" for a in range(1, 301) for b in range(1, a) if chance.random() < 0.52]
    return {
        "formula.cnf": "p cnf 250 1040\n" + "".join(f"{clause()} 0\n" for _ in range(1040)),
        "knapsack.lp": f"Maximize\n{weighted()}\nSubject To\n"
        + "".join(f"{weighted()} <= 1500\n" for _ in range(8))
        + "Binary\n"
        + "".join(f" x{one}\n" for one in range(70))
        + "End\n",
        "graph.txt": f"p edge 300 {len(edges)}\n{''.join(edges)}",
        "points.txt": "3 10000\n" + "".join(f"{chance.random()}\n" for _ in range(30_000)),
    }


@cache
def inputs() -> Path:
    """Returns a folder with inputs that take each program up to about a second."""
    chance = random.Random(1)  # noqa: S311
    words = ["".join(chance.choices("etaoinshrdlu", k=chance.randint(2, 9))) for _ in range(3000)]
    files = (
        _sequences(chance)
        | _problems(chance)
        | {
            "words.txt": "".join(" ".join(chance.choices(words, k=10)) + "\n" for _ in range(5000)),
            "count.awk": "{ for (j = 0; j < 30; ++j)"
            " for (i = 1; i <= NF; ++i) sum[$i] += log(j + NR) }\n"
            'END { for (word in sum) printf "%s %.17g\\n", word, sum[word] }\n',
            "pi.bc": "scale = 1000; 4 * a(1)\nquit\n",
        }
    )
    folder = PLACE / "inputs"
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text)
    return folder
