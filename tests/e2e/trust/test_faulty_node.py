# SPDX-License-Identifier: Apache-2.0
"""A real node earns trust and turns faulty. One command then makes the whole job right."""

import base64
import json
import threading
from collections.abc import Iterator
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of
from harness.fakes.desk import Desk, advised, only_warning
from harness.wait import eventually

SOUND_RESULTS, WRONG_EVERY = 100, 3


class Fault:
    """Spoils some of a node's results, and remembers their true outputs."""

    def __init__(self) -> None:
        self.results = 0
        self.is_constant = False
        self.every = WRONG_EVERY
        self.truth: dict[str, bytes] = {}

    def strikes(self) -> bool:
        self.results += 1
        is_due = self.results > SOUND_RESULTS and self.results % self.every == 0
        return is_due or self.is_constant

    def spoil(self, path: str, body: bytes) -> bytes:
        if path.endswith("/result/files"):
            return body[:-1] + b"?" if self.strikes() else body
        if not path.endswith(("/result", "/results")):
            return body
        reports = [json.loads(line) for line in body.splitlines()]
        for report in reports:
            if report["status"] == "ok" and self.strikes():
                task = report.get("task_id", path.split("/")[-2])
                self.truth[task] = base64.b64decode(report.get("output", ""))
                report["output"] = base64.b64encode(b"wrong").decode()
        return b"".join(json.dumps(report).encode() + b"\n" for report in reports)


@pytest.fixture
def desk(start_daemon: Any, tmp_path: Path) -> Desk:
    return Desk(start_daemon(), tmp_path)


@pytest.fixture
def fault(desk: Desk, start_node: Any) -> Iterator[Fault]:
    """Starts two sound nodes, and one whose requests pass through the fault."""
    made = Fault()

    class Relay(BaseHTTPRequestHandler):
        protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            del self.headers["Content-Length"]
            body = made.spoil(self.path.partition("?")[0], body)
            onward = HTTPConnection(desk.url.removeprefix("http://"), timeout=120)
            with closing(onward), suppress(OSError, HTTPException):
                onward.request(self.command, self.path, body or None, dict(self.headers))
                response = onward.getresponse()
                content = response.read()
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    if name.lower() not in ("content-length", "transfer-encoding"):
                        self.send_header(name, value)
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

        do_GET = do_POST = do_PUT = forward

    with ThreadingHTTPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        urls = {"faulty": f"http://127.0.0.1:{relay.server_port}", "a": None, "b": None}
        for name, url in urls.items():
            token = desk.daemon.new_token("join")
            slots = 8 if url else 1  # The relay would otherwise leave its node little work.
            start_node(desk.daemon, node_id=name, url=url, token=token, slots=slots, threads=slots,
                       args=["--label", f"node={name}"])
        yield made
        relay.shutdown()


def warning_after(desk: Desk, fault: Fault, set_id: str) -> str:
    """Waits for a set, and has the node caught, in case it got too little of the work for that."""
    desk.run("sets", "wait", set_id)
    fault.is_constant = True
    admin = desk.daemon.admin
    tasks.submit(admin, verification={"mode": "recheck"},
                 requirements=tasks.requirements(labels={"node": "faulty"}))
    eventually(lambda: ok(admin.get("nodes/faulty"))["disputed"], "the node is caught", 60)
    return only_warning(desk.run("sets", "wait", set_id)[1])


def rows_of(desk: Desk, set_id: str) -> list[dict[str, Any]]:
    return list(desk.daemon.admin.items(f"sets/{set_id}/tasks", 1_000))


@pytest.mark.parametrize("count", [1_000, pytest.param(5_000, marks=pytest.mark.costly)])
def test_a_sweep_with_random_numbers_gets_its_true_rows(
    desk: Desk, fault: Fault, count: int
) -> None:
    settings = f'verify = "quorum"\nargv = ["{{n}}"]\n[parameters]\nn = {list(range(count))}'
    sweep = desk.sweep(modules.clock_and_random(), settings)
    [repair] = advised(warning_after(desk, fault, sweep))
    before = rows_of(desk, sweep)
    wrong = [output_of(row) for row in before].count(b"wrong")
    said = desk.run(*repair)[1]
    print(said)
    assert f": {wrong} result" in said
    assert desk.run("sets", "wait", sweep)[1] == ""
    assert [output_of(row) for row in rows_of(desk, sweep)] == [
        fault.truth.get(row["task_id"], output_of(row)) for row in before]


@pytest.mark.parametrize("count", [1_000, pytest.param(5_000, marks=pytest.mark.costly)])
def test_a_sample_and_one_repair_leave_no_wrong_row_in_an_unverified_sweep(
    desk: Desk, fault: Fault, count: int
) -> None:
    fault.every, fault.results = 10, SOUND_RESULTS
    desk.run("nodes", "drain", "a")
    desk.run("nodes", "drain", "b")  # Otherwise the sample could miss the few wrong rows.
    settings = f'argv = ["{{n}}"]\n[parameters]\nn = {list(range(count))}'
    sweep = desk.sweep(modules.clock_and_random(), settings)
    desk.run("sets", "wait", sweep)
    truth = [fault.truth.get(row["task_id"], output_of(row)) for row in rows_of(desk, sweep)]
    desk.run("nodes", "undrain", "a")
    [repair] = advised(only_warning(desk.run("sets", "check", sweep, "--sample", 300, status=4)[1]))
    desk.run(*repair)
    assert [output_of(row) for row in rows_of(desk, sweep)] == truth


def test_the_last_of_three_stages_repairs_them_all(desk: Desk, fault: Fault) -> None:
    count = 300
    common = f'verify = "quorum"\ncount = {count}\nout_mb = 1\n'
    stages = [desk.sweep(modules.writing("x"), common)]
    for program in modules.reading("in", to="out/x"), modules.reading("in"):
        stages.append(desk.sweep(program, common + f'file_from = ["in={stages[-1]}/{{index}}/x"]'))
    assert "suspect inputs" in warning_after(desk, fault, stages[-1])
    output, said = desk.run("sets", "output", stages[-1], "--repair")
    print(said)
    assert output == "aaaaa\n" * count
    for stage in stages:
        assert not {"suspect", "suspect_inputs"} & ok(desk.daemon.admin.get(f"sets/{stage}")).keys()
