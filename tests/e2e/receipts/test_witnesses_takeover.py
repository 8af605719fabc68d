# SPDX-License-Identifier: Apache-2.0
"""Witnesses of a log that two coordinators share."""

import contextlib
from pathlib import Path
from typing import Any

from harness.postgresql.shared import Database, Pair
from harness.tlog.witness import Witness
from harness.tlog.witnessed import complete, logged, witness_args, witnessed_receipt


def test_the_next_leader_has_the_log_witnessed_without_an_alarm(programs, tmp_path):
    with contextlib.ExitStack() as cleanup:
        witness, database = Witness("witness.example"), Database()
        cleanup.callback(witness.end)
        cleanup.callback(database.end)
        pair = Pair(programs, tmp_path, database, args=witness_args(witness.setting))
        cleanup.callback(pair.kill)
        pair.other.token_file().write_text(pair.admin_token)
        task = complete(pair, 2)
        witnessed_receipt(pair, task, witness.key)
        assert "cosign" not in pair.other.log()

        pair.crash()
        witnessed_receipt(pair, task, witness.key)
        witnessed_receipt(pair, complete(pair), witness.key)
        assert b"ALARM" not in pair.leader.all_logs() + pair.other.all_logs()


def test_the_next_leader_warns_of_a_witness_that_does_not_know_the_log(
        programs: Any, tmp_path: Path) -> None:
    with contextlib.ExitStack() as cleanup:
        witness, database = Witness("witness.example"), Database()
        cleanup.callback(witness.end)
        cleanup.callback(database.end)
        pair = Pair(programs, tmp_path, database, args=witness_args(witness.setting))
        cleanup.callback(pair.kill)
        witnessed_receipt(pair, complete(pair, 2), witness.key)
        pair.leader.kill()
        witness.trees = {}
        pair.taken_over()
        assert " warn" in logged(pair, "starts to follow the log at 2 leaves")
