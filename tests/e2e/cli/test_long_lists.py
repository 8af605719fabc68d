# SPDX-License-Identifier: Apache-2.0
"""A list of vcp that stops before its end says so on standard error."""

import json
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok


def test_the_default_limit_hides_no_token_silently(vcp: Any, server: Any) -> None:
    for _ in range(100):
        server.new_token("reader")
    ran = vcp("tokens", "list")
    assert (ran.returncode, len(ran.stdout.splitlines())) == (0, 101)
    assert b"stops after entry 100; to see more, raise --limit" in ran.stderr


@pytest.mark.parametrize("command", ["tasks", "sets", "sets tasks", "modules", "blobs", "nodes"])
def test_only_a_list_that_is_cut_warns(vcp: Any, server: Any, make_node: Any, command: str) -> None:
    admin = server.admin
    groups = [ok(admin.post("sets", json={"tasks": 2}), 201)["set_id"] for _ in range(2)]
    for text in "ab":
        make_node()
        tasks.park(admin, tasks.upload(admin, modules.printing(text)), set_id=groups[0])
        ok(admin.send("POST", "blobs", "text/plain", text.encode()), 200, 201)
    words, route = [command], command
    if command == "sets tasks":
        words, route = ["sets", "tasks", groups[0]], f"sets/{groups[0]}/tasks"
    count = len(admin.items(route))

    whole = vcp(*words, "--json", "--limit", count)
    assert (json.loads(whole.stdout)["next_cursor"], whole.stderr) == (None, b"")
    cut = vcp(*words, "--json", "--limit", count - 1)
    assert cut.returncode == 0 and b"raise --limit" in cut.stderr
    rest = ok(admin.get(f"{route}?cursor={json.loads(cut.stdout)['next_cursor']}"))
    assert len(rest["items"]) == 1
