#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The kill test by hand: scripts/python tests/e2e/kill_test.py --kills 200 --bin-dir build/release/bin

Exits 0 if the server kept its word, 1 with the violations if not; the data directory stays then.
"""

import argparse
import random
import shutil
import sys
import tempfile

from harness.programs import Programs
from kill.outages import Troubled
from kill.run import run
from kill.upgrade import Upgraded


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--kills", type=int, default=25)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(2**32))
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--shared", action="store_true",
                        help="two vcpd share a database, and more goes wrong than kills")
    parser.add_argument("--faults", type=lambda names: names.split(","),
                        help="with --shared, those that come in turn (default: "
                             f"{','.join(Troubled.FAULTS)}, and with --standby-mbit also bulk)")
    parser.add_argument("--standby-mbit", type=float, metavar="RATE",
                        help="like --shared, with a link of this many Mbit/s to the database's "
                             "synchronous standby")
    parser.add_argument("--upgrade-from", metavar="OLD_BIN_DIR",
                        help="like --shared, but the mesh starts on these programs and is upgraded "
                             "under load before the kills")
    options = parser.parse_args()
    if options.standby_mbit is not None and not options.standby_mbit > 0:
        parser.error("--standby-mbit must be greater than 0")
    possible = [*Troubled.FAULTS, "bulk"] if options.standby_mbit else Troubled.FAULTS
    faults = options.faults or possible
    if not set(faults) <= set(possible):
        parser.error(f"--faults takes only {','.join(possible)} with these options")

    programs = Programs(options.bin_dir)
    work_dir = tempfile.mkdtemp(prefix="vcp-kill-")
    pair = None
    kills = options.kills
    try:
        if options.upgrade_from:
            pair = Upgraded(options.upgrade_from, programs, work_dir, options.seed, faults,
                            options.standby_mbit)
            kills += len(Upgraded.STEPS)
        elif options.shared or options.standby_mbit:
            pair = Troubled(programs, work_dir, options.seed, faults, options.standby_mbit)
        violations = run(programs, work_dir, kills, options.seed, daemon=pair,
                         real_nodes=bool(options.upgrade_from))
    finally:
        programs.end_all()
        if pair:
            pair.end()
    if pair:
        violations += pair.violations
        print("\n".join(pair.report()))
    if violations:
        print("\n".join(violations[:50]))
        print(f"everything is kept in {work_dir}")
        return 1
    shutil.rmtree(work_dir)
    return 0


if __name__ == "__main__":
    sys.exit(main())
