# SPDX-License-Identifier: Apache-2.0
"""Outages: a tab in a real browser repeats a failed request as responses.toml says."""

from collections.abc import Iterator

import pytest
from failed_requests import CASES, Case, check_result, check_work_resumes

from harness.expect import ok
from harness.fakes.meter import Meter
from harness.programs import Daemon
from harness.tools.join_page import JoinPage
from harness.tools.webdriver import open_driver


@pytest.fixture(scope="module")
def line(server: Daemon) -> Iterator[Meter]:
    """The line through which a tab reaches the server."""
    secret = ok(server.admin.post("invitations", json={}), 201)["link"].partition("#")[2]
    with Meter(server.port) as meter, open_driver() as driver:
        page = JoinPage(driver, driver("GetWindowHandle"), f"{meter.url}/join#{secret}")
        page.start()
        yield meter


@pytest.mark.parametrize("case", CASES.values(), ids=list(CASES))
def test_tab(line: Meter, server: Daemon, case: Case) -> None:
    check_result(line, server.admin, case, "tab")


def test_a_tab_works_again_when_an_outage_ends(line: Meter, server: Daemon) -> None:
    check_work_resumes(line, server.admin)
