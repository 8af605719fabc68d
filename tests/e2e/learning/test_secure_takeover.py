# SPDX-License-Identifier: Apache-2.0
"""A secure round continues on the standby, whichever step its coordinator dies in."""

import pytest

from ambient_vcp import Mesh
from harness.consortium import Consortium, crashing
from harness.postgresql.shared import Database, Pair


def test_the_coordinator_is_replaced_in_each_step(load, programs, tmp_path, request):
    database = Database()
    request.addfinalizer(database.end)
    pair, accepted = Pair(programs, tmp_path, database), []
    for daemon in (pair.leader, pair.other):
        request.addfinalizer(lambda daemon=daemon: programs.end(daemon))
    with Mesh(f"{pair.url},{pair.other.url}", pair.admin_token, ca_file=pair.ca_file) as mesh:
        sites = Consortium(load, mesh, tmp_path / "sites")
        model = sites.run(send=crashing(pair, accepted, lambda step, count: count == 2))
    assert model["w"] == pytest.approx(3)
    assert (accepted.count("keys"), len(pair.without_service)) == (4, 5)
