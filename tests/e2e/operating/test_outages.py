# SPDX-License-Identifier: Apache-2.0
"""Nothing acknowledged is lost, duplicated or changed, whatever happens to two coordinators or to
the database that they share."""

import random
from pathlib import Path

import pytest

from harness.programs import Programs
from kill.outages import Troubled
from kill.run import run


def test_each_kind_of_fault_loses_nothing(programs, request, tmp_path):
    check_ledger(programs, request, tmp_path, len(Troubled.FAULTS))


@pytest.mark.costly
def test_nothing_acknowledged_is_lost_doubled_or_changed(programs, request, tmp_path):
    check_ledger(programs, request, tmp_path, request.config.getoption("--kills"))


@pytest.mark.clock
def test_a_slow_standby_costs_neither_data_nor_the_lead(programs, request, tmp_path):
    faults = ("bulk", "promote")
    check_ledger(programs, request, tmp_path, len(faults), faults=faults, standby_mbit=32)


def check_ledger(programs: Programs, request: pytest.FixtureRequest, work_dir: Path, kills: int,
                 **options: object) -> None:
    seed = request.config.getoption("--seed") or random.SystemRandom().randrange(2**32)
    pair = Troubled(programs, work_dir, seed, **options)
    try:
        violations = run(programs, work_dir, kills, seed, daemon=pair)
    finally:
        pair.end()
    print("\n".join(pair.report()))
    violations += pair.violations
    assert not violations, "\n".join(violations[:20])
