#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares vcpd on RocksDB, on PostgreSQL, and on PostgreSQL with a synchronous standby.

    bench/load/stores.py                           # everything; takes a few minutes
    bench/load/stores.py submit64 batch --rounds 3

The databases run on the same disk, and each measurement begins with an empty one.
"""

import argparse
import contextlib
import statistics
from collections.abc import Iterator

import compare  # also makes the test harness importable
from harness.postgresql.shared import Database, Replicated, ready
from harness.programs import Daemon

SUBJECTS = ("submit1", "submit64", "batch", "e2e1", "latency")


class Bench(compare.Bench):
    """The benchmark of compare.py, with vcpd optionally running on a database."""

    database: Database | Replicated | None = None

    @contextlib.contextmanager
    def vcpd(self, *arguments: str) -> Iterator[Daemon]:
        if self.database is None:
            with super().vcpd(*arguments) as daemon:
                yield daemon
            return
        self.database.query("drop schema public cascade")
        self.database.query("create schema public")
        with super().vcpd("--store", self.database.url, *arguments) as daemon:
            yield ready(daemon)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("subject", nargs="*", default=SUBJECTS, help="as of compare.py")
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of each measurement of a rate")
    parser.add_argument("--directory", help="where data directories are made, on a real disk")
    options = parser.parse_args()
    with contextlib.ExitStack() as running:
        databases: dict[str, Database | Replicated | None] = {"RocksDB": None}
        for name, make in (("PostgreSQL", Database), ("with a standby", Replicated)):
            databases[name] = database = make()
            running.callback(database.end)
        # The constructor is inherited from compare.py, which has no types.
        bench = Bench(options, None, options.bin_dir)  # type: ignore[no-untyped-call]
        for subject in options.subject:
            what, measure, unit = compare.SUBJECTS[subject]
            figures: dict[str, list[float]] = {name: [] for name in databases}
            for _ in range(options.rounds):
                for name, bench.database in databases.items():
                    figures[name].append(measure(bench))
            print(what)
            for name, those in figures.items():
                pairs = zip(those, figures["RocksDB"], strict=True)
                ratio = statistics.median(a / b for a, b in pairs)
                print(f"  {name:16} {statistics.median(those):12,.1f} {unit}   {ratio:.2f}",
                      flush=True)


if __name__ == "__main__":
    main()
