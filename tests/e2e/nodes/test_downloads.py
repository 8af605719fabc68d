# SPDX-License-Identifier: Apache-2.0
"""Downloads from the coordinator resume where they broke, and modules travel compressed."""

import gzip
from collections.abc import Iterator
from typing import Any

import pytest

from harness import tasks
from harness.downloads import compressible_module, response, run_with_input
from harness.expect import status
from harness.fakes.meter import Meter
from harness.programs import Daemon

GZIP = {"Accept-Encoding": "gzip"}


@pytest.fixture
def line(server: Daemon, start_node: Any, names: Any) -> Iterator[Meter]:
    """The line of the server's only node."""
    with Meter(server.port) as meter:
        node = start_node(server, url=meter.url, node_id=names("node"))
        yield meter
        node.kill()
        server.admin.delete(f"nodes/{node.node_id}")


def test_a_broken_download_resumes(server: Daemon, line: Meter) -> None:
    line.cut_after = 500_000
    run_with_input(server, 3_000_000)
    assert len(line.asked(b"Range: bytes=")) >= 5
    assert line.response_bytes < 3_100_000


def test_a_proxy_may_ignore_the_range(server: Daemon, line: Meter) -> None:
    def mend_the_line(head: bytes) -> None:
        if b"Range: " in head:
            line.cut_after = None

    line.cut_after, line.drops_ranges, line.answer = 500_000, True, mend_the_line
    run_with_input(server, 1_000_000)
    assert line.response_bytes < 1_600_000


@pytest.mark.parametrize(("cut_after", "most_bytes"), [(None, 700_000), (400_000, 900_000)])
def test_a_node_gets_a_module_compressed(server: Daemon, line: Meter, cut_after: int | None,
                                         most_bytes: int) -> None:
    line.cut_after = cut_after
    tasks.completed(server.admin, compressible_module(1_000_000))
    assert line.response_bytes < most_bytes


def test_a_node_survives_a_damaged_compressed_download(server: Daemon, line: Meter) -> None:
    answers = [response("200 OK", gzip.compress(b"x" * 1000)[:12] + b"\xff" * 20,
                        "Content-Type: application/octet-stream", "Content-Encoding: gzip")]
    line.answer = lambda head: answers.pop() if answers and b"/content" in head else None
    tasks.completed(server.admin, compressible_module(2000))
    assert len(line.asked(b"/content")) == 2


def test_a_module_is_compressed_only_for_those_who_ask(client: Any) -> None:
    path = f"modules/{tasks.upload(client, compressible_module(100_000))}/content"
    plain = status(client.get(path), 200)
    packed = status(client.get(path, headers={"Accept-Encoding": "br, GZIP;q=0.5"}), 200)
    assert (plain.header("Content-Encoding"), packed.header("Content-Encoding")) == (None, "gzip")
    assert gzip.decompress(packed.body) == plain.body
    assert "Accept-Encoding" in plain.header_values("Vary")
    assert "Accept-Encoding" in packed.header_values("Vary")
    assert client.get(path, headers={"Accept-Encoding": "gzip;q=0.0"}).body == plain.body
    head = client.request("HEAD", path, headers=GZIP)
    assert head.header("Content-Length") == str(len(packed.body))

    tag = packed.header("ETag")
    status(client.get(path, headers={**GZIP, "If-None-Match": tag}), 304)
    assert client.get(path, headers={**GZIP, "Range": "bytes=9-"}).body == plain.body[9:]
    status(client.get(path, headers={**GZIP, "Range": "bytes=9-", "If-Range": tag}), 200)
