#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Shows how a node that lies is caught, while every result stays right.

The example starts a mesh of its own on this machine, and removes it afterwards. Both of its nodes
are ordinary, but one of them sends its requests through a relay in this script, which falsifies
some results. Each task is a refereed quorum: two nodes run it, and the coordinator runs it too if
they disagree.
"""

import argparse
import base64
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = ROOT / "examples/wat/reverse.wat"  # It exports `factorial`.
NUMBERS = range(5, 11)
LIES_ABOUT = {math.factorial(7), math.factorial(9)}
TIMEOUT_SECONDS = 120
ROW = "{:>4}  {:>11}  {:>9}  {:>8}  {}"


def falsify(output: re.Match[bytes]) -> bytes:
    [number] = json.loads(base64.b64decode(output[0]))
    return base64.b64encode(b"[%d]" % (number + 1 if number in LIES_ABOUT else number))


def start_relay(coordinator: str) -> str:
    """Starts a relay to the coordinator that falsifies results, and returns its address."""

    class Relay(BaseHTTPRequestHandler):
        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = re.sub(rb'(?<="output":")[^"]+', falsify, body)
            del self.headers["Content-Length"]
            connection = HTTPConnection(coordinator, timeout=TIMEOUT_SECONDS)
            # Requests break off when the example ends.
            with closing(connection), suppress(OSError, HTTPException):
                connection.request(self.command, self.path, body or None, dict(self.headers))
                response = connection.getresponse()
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(response.read())

        do_GET = do_POST = do_PUT = do_DELETE = forward

    relay = ThreadingHTTPServer(("127.0.0.1", 0), Relay)
    threading.Thread(target=relay.serve_forever, daemon=True).start()
    return f"127.0.0.1:{relay.server_port}"


class Mesh:
    """A coordinator and its nodes in a temporary folder. They end when `cleanup` does."""

    def __init__(self, path: str, cleanup: ExitStack) -> None:
        self.cleanup = cleanup
        self.folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="vcp-liar.")))
        # The user's own variables and login must not lead these programs to another mesh.
        self.environment = {"PATH": path, "HOME": str(self.folder)}
        coordinator = self.start("vcpd", "--data-dir=vcpd", "--listen=127.0.0.1:0")
        assert coordinator.stdout
        self.address = coordinator.stdout.readline().strip().removeprefix("listening on http://")
        if not self.address:
            sys.exit("liar.py: vcpd did not start")

    def start(self, *command: str) -> subprocess.Popen[str]:
        process = subprocess.Popen([*command, "--log-level=error"], cwd=self.folder,
                                   env=self.environment, stdout=subprocess.PIPE, text=True)
        self.cleanup.enter_context(process)
        self.cleanup.callback(process.kill)
        return process

    def vcp(self, *arguments: str) -> str:
        command = ["vcp", f"--server=http://{self.address}", "--token-file=vcpd/admin.token"]
        done = subprocess.run([*command, *arguments], cwd=self.folder, env=self.environment,
                              input="", capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        if done.returncode != 0:
            sys.exit(done.stderr)
        return done.stdout.strip()

    def show(self, kind: str, name: str) -> Any:
        return json.loads(self.vcp(kind, "show", name, "--json"))

    def add_node(self, name: str, address: str) -> None:
        # Nodes with the same join token would share a probation.
        token = self.vcp("tokens", "create", "--role=join", f"--owner={name}")
        (self.folder / f"{name}.token").write_text(token)
        self.start("vcp-node", f"--coordinator=http://{address}", f"--token-file={name}.token",
                   f"--node-id={name}", f"--data-dir={name}", "--threads=1")


def compute(mesh: Mesh, number: int) -> int:
    """Returns the factorial that the mesh accepts, and prints how it judged the nodes' answers."""
    task = mesh.vcp("submit", str(PROGRAM), "--function=factorial", f"--args=[{number}]",
                    "--verify=refereed", "--no-wait")
    [result] = json.loads(mesh.vcp("tasks", "wait", task))
    judgements = {it["node_id"]: it["judgement"] for it in mesh.show("tasks", task)["answers"]}
    remark = "caught by the coordinator's run" if judgements["liar"] == "disputed" else ""
    row = ROW.format(f"{number}!", judgements["honest"], judgements["liar"], result, remark)
    print(row.rstrip(), flush=True)
    return int(result)


def demonstrate(mesh: Mesh) -> None:
    mesh.add_node("honest", mesh.address)
    mesh.add_node("liar", start_relay(mesh.address))
    print("Two nodes compute factorials. The node `liar` adds 1 to some of its answers.")
    print("With `--verify refereed`, the coordinator runs a task itself if they disagree.\n")
    print(ROW.format("task", "node honest", "node liar", "result", "").rstrip(), flush=True)
    results = [compute(mesh, number) for number in NUMBERS]
    if results != [math.factorial(number) for number in NUMBERS]:
        sys.exit("liar.py: the mesh accepted a wrong result")
    liar = mesh.show("nodes", "liar")
    print(f"\nAll {len(results)} results are right, as Python's math.factorial confirms.")
    print(f"The liar was caught {liar['disputed']} times, and is on probation.")
    print(f"Its next {liar['probation_left']} answers must be confirmed to end that.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin-dir", type=Path,
                        help="where the programs are (default: the quickstart's, or the PATH)")
    given = parser.parse_args().bin_dir
    usual = [f"{ROOT}/build/release/bin", f"{ROOT}/build/download/bin", *os.get_exec_path()]
    folders = [str(given)] if given else usual
    path = os.pathsep.join(os.path.abspath(folder) for folder in folders)
    for program in ("vcpd", "vcp-node", "vcp"):
        if not shutil.which(program, path=path):
            sys.exit(f"liar.py: cannot find {program}; run scripts/quickstart, or see --bin-dir")
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    with suppress(BrokenPipeError), ExitStack() as cleanup:
        demonstrate(Mesh(path, cleanup))


if __name__ == "__main__":
    main()
