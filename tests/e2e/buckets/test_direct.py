# SPDX-License-Identifier: Apache-2.0
"""Nodes download large content straight from the bucket, or else through the coordinator."""

import os
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from harness.downloads import SIGNED, response, run_with_input, upload_blob
from harness.expect import ok, problem, status
from harness.fakes.meter import Meter
from harness.node import FakeNode
from harness.programs import Daemon, NodeAgent
from harness.tools.s3 import ACCESS_KEY, SECRET_KEY, Bucket

SIZE = 2_000_000
DIRECT = {"Prefer": "direct"}


@dataclass
class Mesh:
    daemon: Daemon
    node: NodeAgent
    to_coordinator: Meter
    to_bucket: Meter

    def answer_nodes(self, answer: bytes) -> None:
        self.to_bucket.answer = lambda head: answer if SIGNED in head else None


@pytest.fixture
def mesh(bucket: Bucket, start_daemon: Any, start_node: Any) -> Iterator[Mesh]:
    with Meter(bucket.server.port) as to_bucket:
        daemon = start_daemon(args=["--content", bucket.url(), "--log-level", "debug"],
                              env=bucket.env(to_bucket.url))
        with Meter(daemon.port) as line:
            node = start_node(daemon, url=line.url, args=["--log-level", "debug"])
            yield Mesh(daemon, node, line, to_bucket)
    assert not to_bucket.asked(b"Bearer")
    for secret in (SIGNED, SECRET_KEY.encode(), ACCESS_KEY.encode()):
        assert secret not in daemon.all_logs() + node.all_logs()


def test_large_content_bypasses_the_coordinator_and_resumes(mesh: Mesh) -> None:
    mesh.to_bucket.cut_after = 600_000
    run_with_input(mesh.daemon, SIZE)
    assert len(mesh.to_bucket.asked(SIGNED, b"Range: bytes=")) == 3
    assert mesh.to_coordinator.response_bytes < SIZE / 100


WRONG_ANSWERS = {
    "expired": response("403 Forbidden", b"<Error><Code>AccessDenied</Code>" + SIGNED),
    "missing": response("404 Not Found", b""),
    "redirect": response("307 Temporary Redirect", b"", "Location: /other?X-Amz-Signature=1"),
    "other bytes": response("200 OK", bytes(SIZE)),
    "too few bytes": response("200 OK", b"<html>"),
    "too many bytes": response("200 OK", bytes(SIZE + 1)),
}


@pytest.mark.parametrize("fault", WRONG_ANSWERS)
def test_the_coordinator_makes_up_for_a_wrong_answer(mesh: Mesh, fault: str) -> None:
    mesh.answer_nodes(WRONG_ANSWERS[fault])
    run_with_input(mesh.daemon, SIZE, max_retries=0)
    assert len(mesh.to_bucket.asked(SIGNED)) == 1


def test_a_busy_bucket_is_asked_again(mesh: Mesh) -> None:
    answers = [response("503 Slow Down", b"")] * 2
    mesh.to_bucket.answer = lambda head: answers.pop() if answers and SIGNED in head else None
    run_with_input(mesh.daemon, SIZE)
    assert not answers
    assert mesh.to_coordinator.response_bytes < SIZE / 100


def test_a_silent_bucket_delays_only_one_download(mesh: Mesh) -> None:
    mesh.answer_nodes(b"")
    for _ in range(3):
        run_with_input(mesh.daemon, SIZE)
    assert len(mesh.to_bucket.asked(SIGNED)) == 1
    assert mesh.node.log().count("downloading through the coordinator") == 1


@pytest.mark.parametrize("allowed", ["none", "public"])
def test_a_node_leaves_a_bucket_alone_that_its_owner_does_not_allow(
    bucket: Bucket, start_daemon: Any, start_node: Any, allowed: str
) -> None:
    with Meter(bucket.server.port) as to_bucket:
        daemon = start_daemon(args=["--content", bucket.url()], env=bucket.env(to_bucket.url))
        node = start_node(daemon, args=["--buckets", allowed])
        run_with_input(daemon, SIZE, max_retries=0)
    assert not to_bucket.asked(SIGNED)
    assert ("not allowed; see --buckets" in node.log()) == (allowed == "public")


def test_only_a_lease_entitles_to_a_url(bucket: Bucket, start_daemon: Any) -> None:
    daemon = start_daemon(args=["--content", bucket.url()], env=bucket.env())
    content = os.urandom(SIZE)
    blob = upload_blob(daemon, content)
    path = f"blobs/{blob}/content"
    node = FakeNode(daemon, "played")
    problem(node.client.get(path, headers=DIRECT), 404)
    assert status(daemon.admin.get(path, headers=DIRECT), 200).body == content

    lease = node.leased(daemon.admin, input_blob=blob)
    assert status(node.client.get(path), 200).body == content  # as older nodes ask
    answer = node.client.get(path, headers=DIRECT)
    assert answer.header("Cache-Control") == "no-store"
    url = urllib.parse.urlsplit(ok(answer, 203)["url"])
    assert urllib.parse.parse_qs(url.query)["X-Amz-Expires"] == ["120"]

    status(node.result(lease), 200)
    problem(node.client.get(path, headers=DIRECT), 404)
