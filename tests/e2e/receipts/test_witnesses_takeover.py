# SPDX-License-Identifier: Apache-2.0
"""Witnesses of a log that two coordinators share."""

import contextlib

from harness.postgresql.shared import Database, Pair
from harness.tlog.witness import Witness
from harness.tlog.witnessed import complete, witness_args, witnessed_receipt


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
