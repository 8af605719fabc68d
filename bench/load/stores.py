#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""vcpd on RocksDB, on PostgreSQL, and on PostgreSQL with a synchronous standby, in turns.

    bench/load/stores.py                           # everything, some minutes
    bench/load/stores.py submit64 batch --rounds 3

The databases run on the same disk, and each measurement begins with an empty one.
"""

import argparse
import contextlib
import statistics

import compare  # and with it, the harness of the tests
from harness.shared import Database, Replicated, ready

SUBJECTS = ("submit1", "submit64", "batch", "e2e1", "latency")


class Bench(compare.Bench):
    """As of compare.py, with vcpd on a database if there is one."""

    database = None

    @contextlib.contextmanager
    def vcpd(self):
        if self.database is None:
            with super().vcpd() as daemon:
                yield daemon
            return
        self.database.query("drop schema public cascade")
        self.database.query("create schema public")
        with super().vcpd("--store", self.database.url) as daemon:
            yield ready(daemon)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("subject", nargs="*", default=SUBJECTS, help="as of compare.py")
    parser.add_argument("--bin-dir", default="build/release/bin", help="where the programs are")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of each measurement of a rate")
    parser.add_argument("--directory", help="where data directories are made, on a real disk")
    options = parser.parse_args()
    with contextlib.ExitStack() as running:
        databases = {"RocksDB": None}
        for name, make in (("PostgreSQL", Database), ("with a standby", Replicated)):
            databases[name] = make()
            running.callback(databases[name].end)
        bench = Bench(options, None, options.bin_dir)
        for subject in options.subject:
            what, measure, unit = compare.SUBJECTS[subject]
            figures = {name: [] for name in databases}
            for _ in range(options.rounds):
                for name, bench.database in databases.items():
                    figures[name].append(measure(bench))
            print(what)
            for name, those in figures.items():
                ratio = statistics.median(a / b for a, b in zip(those, figures["RocksDB"]))
                print(f"  {name:16} {statistics.median(those):12,.1f} {unit}   {ratio:.2f}",
                      flush=True)


if __name__ == "__main__":
    main()
