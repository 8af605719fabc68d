# SPDX-License-Identifier: Apache-2.0
"""A mesh of a native node and a browser tab."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from ..expect import ok
from ..programs import HEARTBEAT_INTERVAL, Daemon, NodeAgent, Programs
from ..tools.join_page import JoinPage
from ..tools.webdriver import open_driver
from .turns import Turns


@contextlib.contextmanager
def node_beside_tab(programs: Programs, folder: Path) -> Iterator[tuple[Turns, JoinPage]]:
    """Starts the nodes `native` and `tab`, and their coordinator."""
    options = {"args": ["--audit-percent", 0], "env": {HEARTBEAT_INTERVAL: "300"}}
    daemon = Daemon(programs, folder / "vcpd", **options).start()
    with Turns(daemon, "native", "tab") as turns, open_driver() as driver:
        node = NodeAgent(programs, folder / "node", daemon, node_id="native", url=turns.url).start()
        secret = ok(daemon.admin.post("invitations", json={}), 201)["link"].partition("#")[2]
        page = JoinPage(driver, driver("GetWindowHandle"), f"{turns.url}/join#{secret}")
        page.start("tab")
        yield turns, page
        programs.end(node)
    programs.end(daemon)
