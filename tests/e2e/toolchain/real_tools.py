# SPDX-License-Identifier: Apache-2.0
"""Twelve much-used tools, with their options for threads. Debian's binaries are the native side."""

import os
import random
from dataclasses import replace
from functools import cache
from pathlib import Path

from harness.tools.packages import installed, locked, succeed
from toolchain.real_programs import CMAKE, PLACE, Program, debian, inputs

BINARY_PACKAGES = """
    bcftools bedtools bowtie2 fastp hmmer kalign samtools seqtk sqlite3 tabix xz-utils zstd
    libdeflate0 libdivsufsort3 libgsl27 libgslcblas0 libhts3 libhtscodecs2 libisal2 liblzma5
    libsqlite3-0 libzstd1 libbz2-dev libdeflate-dev libisal-dev liblzma-dev libzstd-dev"""
DEBIAN = PLACE / "debian"
NATIVE_VARIABLES = {"LD_LIBRARY_PATH": f"{DEBIAN}/usr/lib/x86_64-linux-gnu"}

SEQTK = Program("seqtk", "make", "seqtk", "sample -s 7 pairs_1.fq 500")
KALIGN = Program(
    "kalign",
    f"{CMAKE} kalign-bin",
    "out/src/kalign",
    "--nthreads 2 -i family.fa -o aligned.fa",
    r"^\[",
)
BGZIP = Program(
    "htslib",
    "autoreconf --install; ./configure --with-external-htscodecs; make -j2 bgzip tabix",
    "bgzip",
    "-@2 -c pairs_1.fq",
    patched=True,
    libraries="bzip2,htscodecs,libdeflate,liblzma",
)
BEDTOOLS = Program(
    "bedtools",
    "make -j2 bin/bedtools",
    "bin/bedtools",
    "genomecov -bg -ibam sorted.bam",
    patched=True,
    libraries="bzip2,liblzma",
)
SAMTOOLS = Program(
    "samtools",
    "autoreconf --install; ./configure --with-htslib=system --without-curses; make -j2 samtools",
    "samtools",
    "sort -@2 -m 20M pairs.sam",
    libraries="htslib",
)
BCFTOOLS = Program(
    "bcftools",
    "autoreconf --install; ./configure --with-htslib=system --disable-bcftools-plugins;"
    " make -j2 bcftools",
    "bcftools",
    "mpileup --threads 2 --no-version -Ob -f genome.fa sorted.bam",
    libraries="htslib",
)
ZSTD = Program(
    "libzstd",
    "make -j2 -C programs zstd ZSTD_NO_ASM=1",
    "programs/zstd",
    "-T2 -B1M -9 -c pairs_1.fq",
    patched=True,
)
SQLITE = Program(
    "sqlite3",
    "./configure --disable-readline --disable-tcl; make sqlite3",
    "sqlite3",
    "new.db 'PRAGMA threads = 2; PRAGMA cache_size = 10; PRAGMA secure_delete = 1;"
    " CREATE TABLE t AS WITH RECURSIVE"
    " n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < 200000)"
    " SELECT i, hex(i * 7919 % 100003) AS h FROM n; CREATE INDEX hs ON t(h);"
    " SELECT h, avg(i) FROM t GROUP BY h ORDER BY 2, 1 LIMIT 99'",
)
# Debian takes this library out of HMMER's source.
DIVSUFSORT = Program("libdivsufsort", f"{CMAKE} divsufsort", "", "")
HMMSEARCH = Program(
    "hmmer",
    "env AUTOHEADER=true autoreconf;"
    " sh -c './configure --enable-sse CPPFLAGS=-I$PWD/../libdivsufsort/out/include"
    " LDFLAGS=-L$PWD/../libdivsufsort/out/lib';"
    " make -j2 -C easel libeasel.a; make -j2 -C src hmmbuild hmmsearch",
    "src/hmmsearch",
    "--cpu 2 family.hmm family.fa",
    "^# (CPU time|Mc/sec)|^DATE",
    patched=True,
    needs=DIVSUFSORT,
)
FASTP = Program(
    "fastp",
    "make -j2",
    "fastp",
    "-w 3 -i pairs_1.fq.gz -I pairs_2.fq -o 1.fq.gz -O 2.fq.gz",
    r"\d{4}-\d\d-\d\d +\d\d:",
    libraries="isa-l,libdeflate",
)
BOWTIE2 = Program(
    "bowtie2",
    "make -j2 bowtie2-align-s bowtie2-build-s",
    "bowtie2-align-s",
    "-p 2 --reorder -x genome -1 pairs_1.fq -2 pairs_2.fq",
    also_reads=" ".join(f"genome.{one}.bt2" for one in (1, 2, 3, 4, "rev.1", "rev.2")),
)
XZ = Program(
    "xz-utils",
    "./configure --disable-nls; make -j2 -C src",
    "src/xz/xz",
    "-T2 -2 --block-size=1MiB -c pairs_1.fq",
)
BOWTIE2_BUILD = replace(
    BOWTIE2, path="bowtie2-build-s", command_line="-q --threads 2 genome.fa new", also_reads=""
)
TABIX = replace(BGZIP, path="tabix", command_line="-p sam sorted.sam.gz")
RUNS = [
    *(SEQTK, KALIGN, BGZIP, TABIX, BEDTOOLS, SAMTOOLS, BCFTOOLS, ZSTD, SQLITE, HMMSEARCH, FASTP),
    *(BOWTIE2, BOWTIE2_BUILD, XZ),
    # This uses each compression that the library htslib needs.
    replace(
        SAMTOOLS,
        command_line="view -@2 -O cram,version=3.1,no_ref,archive,use_lzma -s 0.1 sorted.bam",
    ),
    replace(ZSTD, command_line="-d -c pairs_1.fq.zst"),
    replace(HMMSEARCH, path="src/hmmbuild", command_line="--cpu 2 --dna new.hmm family.afa"),
    replace(XZ, command_line="-T2 -d -c pairs_1.fq.xz"),
]
MEASURED = [ZSTD, SAMTOOLS, BOWTIE2]


def native(tool: Program) -> Path:
    """Returns Debian's binary, which needs NATIVE_VARIABLES."""
    names = BINARY_PACKAGES.split()
    files = [next(debian.download("deb", ["download"], one).glob("*.deb")) for one in names]
    installed(DEBIAN, names, *(["dpkg-deb", "--extract", one, "."] for one in files))
    # Debian's kalign is a script that chooses among builds.
    name = "lib/kalign/kalign-avx2" if tool is KALIGN else f"bin/{Path(tool.path).name}"
    return DEBIAN / "usr" / name


def write_pairs(stem: Path, count: int, seed: int) -> None:
    """Writes pairs of reads from the start of a genome that has some variants."""
    chance = random.Random(seed)  # noqa: S311
    lines = (inputs() / "genome.fa").read_text().splitlines()[1:]
    bases = list("".join(lines)[: count * 10])
    for at in chance.sample(range(len(bases)), len(bases) // 500):
        bases[at] = chance.choice(["", "A", "C", "G", "T", "TG"])
    genome, complement = "".join(bases), str.maketrans("ACGT", "TGCA")
    starts = chance.choices(range(len(genome) - 300), k=count)
    for mate in 1, 2:
        with Path(f"{stem}_{mate}.fq").open("w") as file:
            for number, start in enumerate(starts):
                piece = genome[start : start + 300]
                read = (piece if mate == 1 else piece[::-1].translate(complement))[:100]
                qualities = "".join(chance.choices("#5?DI", (1, 2, 5, 20, 40), k=100))
                file.write(f"@r{number}/{mate}\n{read}\n+\n{qualities}\n")


@cache
def tool_inputs() -> Path:
    """Adds the tools' inputs to the folder of the other programs' inputs."""
    script = """
        gzip -nkf pairs_1.fq; zstd -qf pairs_1.fq; xz -kf -T2 -1 --block-size=1MiB pairs_1.fq
        bowtie2-build-s -q genome.fa genome
        bowtie2-align-s -x genome -1 pairs_1.fq -2 pairs_2.fq -S pairs.sam
        samtools sort -o sorted.bam pairs.sam; samtools view -h sorted.bam | bgzip > sorted.sam.gz
        kalign -i family.fa -o family.afa; hmmbuild --dna family.hmm family.afa"""
    variables = NATIVE_VARIABLES | {"PATH": f"{native(XZ).parent}:{os.environ['PATH']}"}
    with locked(inputs()):
        write_pairs(inputs() / "pairs", 15_000, seed=1)
        succeed("bash", "-ec", script, cwd=inputs(), env=variables)
    return inputs()
