#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the coordinator's memory and store while ephemeral nodes come and go.

    bench/load/churn.py --bin-dir build/release/bin [--nodes 20000] [--at-once 1000] [--life 60]

Each simulated node registers, sends heartbeats, waits for work and leaves; every tenth vanishes
instead. The defaults take 20 minutes, and `--life 6` two. There are no tasks, because their
receipts are kept. The size of a backup shows the live records, whereas the directory also has the
store's logs, which fill up and are emptied in turns. Fails unless memory and records stay flat.
"""

import argparse
import asyncio
import json
import re
import resource
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "e2e"))

from harness.expect import ok
from harness.node import registration
from harness.programs import Daemon, Programs
from harness.wait import eventually

MIB = 1 << 20
SAMPLES = 10
HEARTBEATS = 3  # in each life
VANISH_EVERY = 10
ALLOWED_GROWTH = 1.25  # of the peak in the second half of the run, over that in the first


class Connection:
    """A node's connection. The harness's client would need a thread for each."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    async def call(self, method: str, path: str, token: str, body: object) -> Any:
        text = json.dumps(body)
        self.writer.write(
            f"{method} /api/v1/{path} HTTP/1.1\r\nHost: localhost\r\n"
            f"Authorization: Bearer {token}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(text)}\r\n\r\n{text}".encode()
        )
        head = await asyncio.wait_for(self.reader.readuntil(b"\r\n\r\n"), 120)
        length = re.search(rb"(?i)content-length: (\d+)", head)
        answer = await self.reader.readexactly(int(length.group(1)) if length else 0)
        if not head.startswith(b"HTTP/1.1 20"):
            raise RuntimeError(f"{method} {path}: {answer.decode()}")
        return json.loads(answer)


class Churn:
    def __init__(self, daemon: Daemon, arguments: argparse.Namespace) -> None:
        self.daemon = daemon
        self.nodes: int = arguments.nodes
        self.at_once: int = arguments.at_once
        self.life: float = arguments.life
        self.started = 0
        self.sampling = asyncio.Lock()  # The server makes one backup at a time.
        self.samples: list[tuple[int, int]] = []
        terms = {"role": "join", "ephemeral": True, "max_nodes": 2 * self.at_once}
        self.token: str = ok(daemon.admin.post("tokens", json=terms), 201)["token"]

    async def live(self, number: int) -> None:
        name = f"job-{number}"
        body = registration(name, ephemeral=True, host=name, time_left_sec=int(self.life))
        link = Connection(*await asyncio.open_connection(self.daemon.host, self.daemon.port))
        token = (await link.call("POST", "nodes", self.token, body))["node_token"]
        for _ in range(HEARTBEATS):
            await link.call("PUT", f"nodes/{name}/heartbeat", token, {"telemetry": {}})
            wait = self.life / HEARTBEATS
            await link.call("POST", f"nodes/{name}/leases?wait={wait:.3f}", token, {})
        if number % VANISH_EVERY != 0:
            await link.call("POST", "nodes", token, {**body, "leaving": True})
        link.writer.close()

    async def fill_place(self, place: int) -> None:
        await asyncio.sleep(self.life * place / self.at_once)
        while self.started < self.nodes:
            self.started += 1
            number = self.started
            if number % (self.nodes // SAMPLES) == 0:
                async with self.sampling:
                    await asyncio.to_thread(self.sample, number)
            await self.live(number)

    def sample(self, number: int) -> None:
        daemon = self.daemon
        assert daemon.process is not None
        status = Path(f"/proc/{daemon.process.pid}/status").read_text()
        memory = 1024 * int(status.split("VmRSS:")[1].split()[0])
        directory = sum(file.stat().st_size for file in daemon.data_dir.glob("store/**/*"))
        archive = daemon.work_dir / f"backup-{number}.tar"
        variables = {"VCP_SERVER": daemon.url, "VCP_TOKEN": daemon.admin_token}
        daemon.programs.run("vcp", "backup", archive, env=variables).check_returncode()
        records = archive.stat().st_size
        archive.unlink()
        self.samples.append((memory, records))
        sizes = " | ".join(f"{size / MIB:.1f} MiB" for size in (memory, records, directory))
        print(f"| {number} | {sizes} |", flush=True)

    async def run(self) -> None:
        print("| nodes so far | memory | backup | directory |\n|---|---|---|---|")
        await asyncio.gather(*(self.fill_place(place) for place in range(self.at_once)))

    def is_flat(self) -> bool:
        return all(
            max(sizes[SAMPLES // 2 :]) <= ALLOWED_GROWTH * max(sizes[: SAMPLES // 2])
            for sizes in zip(*self.samples, strict=True)
        )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", default="build/release/bin")
    parser.add_argument("--nodes", type=int, default=20_000)
    parser.add_argument("--at-once", type=int, default=1_000)
    parser.add_argument("--life", type=float, default=60, help="seconds, at most 180")
    arguments = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    programs = Programs(arguments.bin_dir)
    # The default limit of 100,000 events would be reached only after this run.
    settings = ["--log-level", "warn", "--retain-events", str(2 * arguments.at_once)]
    settings += ["--heartbeat-interval-ms", str(round(1_000 * arguments.life / HEARTBEATS))]
    with tempfile.TemporaryDirectory(prefix="vcp-churn-") as directory:
        try:
            daemon = Daemon(programs, Path(directory), args=settings).start()
            churn = Churn(daemon, arguments)
            asyncio.run(churn.run())
            eventually(
                lambda: not ok(daemon.admin.get("nodes"))["items"],
                "the last nodes are removed",
                30 + 2 * arguments.life,
            )
        finally:
            programs.end_all()
    print("flat" if churn.is_flat() else "not flat")
    return 0 if churn.is_flat() else 1


if __name__ == "__main__":
    sys.exit(main())
