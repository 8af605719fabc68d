# SPDX-License-Identifier: Apache-2.0
"""Prometheus and promtool out of Debian's packages, which would start a service if installed."""

import json
import subprocess
import urllib.parse
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from harness.wait import eventually

from .packages import CACHE, installed, run
from .s3 import HOST, free_ports


def program(name: str) -> Path:
    """Returns the path of `prometheus` or `promtool`."""
    # Debian 12 has promtool in the package of the server, and Debian 13 in its own.
    package = name if run("apt-cache", "show", name).stdout else "prometheus"
    place: Path = installed(CACHE / package, [package], ["apt-get", "download", package],
                            ["sh", "-c", "dpkg-deb --extract ./*.deb . && rm ./*.deb"])
    return place / "usr" / "bin" / name


@dataclass
class Prometheus:
    """A client of a server on loopback."""

    port: int

    def get(self, path: str, **query: object) -> Any:
        with closing(HTTPConnection(HOST, self.port, timeout=60)) as link:
            link.request("GET", f"/api/v1/{path}?{urllib.parse.urlencode(query)}")
            response = json.load(link.getresponse())
        assert response["status"] == "success", (query, response)
        return response["data"]

    def values(self, expression: str) -> list[float]:
        """Returns the current values of a query that are numbers."""
        found = [each["value"][1] for each in self.get("query", query=expression)["result"]]
        return [float(value) for value in found if value != "NaN"]

    def wait_for(self, expression: str) -> None:
        eventually(lambda: self.values(expression), f"data for {expression}", 60, 0.1)


@contextmanager
def start_prometheus(folder: Path, configuration: dict[str, Any]) -> Iterator[Prometheus]:
    (folder / "prometheus.yml").write_text(json.dumps(configuration))
    log = folder / "prometheus.log"
    executable = program("prometheus")
    [port] = free_ports(1)
    with log.open("wb") as output:
        process = subprocess.Popen(
            [executable, "--config.file=prometheus.yml", "--storage.tsdb.path=series",
             f"--web.listen-address={HOST}:{port}"], cwd=folder, stdout=output, stderr=output)

    def is_ready() -> bool:
        assert process.poll() is None, log.read_text()
        return "Server is ready" in log.read_text()

    try:
        eventually(is_ready, "Prometheus is ready", 60, 0.1)
        yield Prometheus(port)
    finally:
        process.kill()
        process.wait()
