# SPDX-License-Identifier: Apache-2.0
"""The sandbox of web/tab in a real browser.

The page asks a small server here for its jobs, so no browser needs a driver.
"""

import base64
import contextlib
import hashlib
import json
import os
import queue
import shutil
import signal
import subprocess
import tempfile
import threading
from collections import Counter
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

WEB = Path(__file__).resolve().parents[4] / "web" / "tab"
WORKER_POLICY = "default-src 'none'; script-src 'wasm-unsafe-eval'"
JOB_SECONDS = 900
LIMITS = {"gas": 10**10, "memory_mb": 256, "output_bytes": 1 << 20}
# The browsers are kept from reaching anything but the server here.
FIREFOX_SETTINGS = 'user_pref("network.dns.disabled", true); user_pref("network.proxy.type", 0);'
COMMANDS = {
    "chromium": [
        "chromium",
        "--headless=new",
        "--no-sandbox",
        "--disable-dev-shm-usage",
        "--no-proxy-server",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
        "--user-data-dir={profile}",
    ],
    "firefox": ["firefox-esr", "--headless", "--no-remote", "--profile", "{profile}"],
}


class TabError(Exception):
    """An error that the page has caught."""


class Tab:
    """A page with an open sandbox."""

    def __init__(self, core: Path) -> None:
        self.about: dict[str, Any] = {}
        self.browser_pid = 0
        self.downloads: Counter[str] = Counter()
        self.jobs: queue.Queue[bytes] = queue.Queue()
        self.replies: queue.Queue[bytes] = queue.Queue()
        self.files: dict[str, tuple[bytes, dict[str, str]]] = {}
        self.serve("", Path(__file__).with_suffix(".html").read_bytes(), "text/html")
        self.serve("sandbox.js", (WEB / "sandbox.js").read_bytes())
        self.serve("worker.js", (WEB / "worker.js").read_bytes(), policy=WORKER_POLICY)
        self.serve("core.wasm", core.read_bytes(), "application/wasm")

    def serve(
        self, path: str, content: bytes, media_type: str = "text/javascript", policy: str = ""
    ) -> None:
        headers = {"Content-Type": media_type, "Cache-Control": "no-store"}
        if policy:
            headers["Content-Security-Policy"] = policy
        self.files["/" + path] = (content, headers)

    def ask(self, kind: str, **members: Any) -> Any:
        """Runs one of the jobs of tab.html, and returns its value."""
        self.jobs.put(json.dumps({"kind": kind, **members}, default=_encode).encode())
        reply = json.loads(self.replies.get(timeout=JOB_SECONDS), object_hook=_decode)
        if "error" in reply:
            raise TabError(reply["error"])
        return reply["value"]

    def open(self, worker: str = "worker.js") -> None:
        """Replaces the sandbox with a new one, which knows no modules."""
        self.about = self.ask("open", workerUrl=worker)

    def run_copies(
        self, binary: bytes, invocation: dict[str, Any], copies: int, cancel_on_log: bool = False
    ) -> list[dict[str, Any]]:
        """Runs the same call several times at once, and returns the outcomes."""
        name = hashlib.sha256(binary).hexdigest()
        self.serve(f"modules/{name}", binary, "application/wasm")
        job = {"id": name, "invocation": invocation, "copies": copies, "cancelOnLog": cancel_on_log}
        return list(self.ask("run", **job))

    def run(self, binary: bytes, **submission: Any) -> dict[str, Any]:
        """Runs a module with members of a task's submission, whose input is bytes."""
        return self.run_copies(binary, invocation_of(submission), 1)[0]


def invocation_of(submission: dict[str, Any]) -> dict[str, Any]:
    """Returns the call that a node makes for a submission."""
    limits = LIMITS | submission.get("limits", {})
    seconds = submission.get("requirements", {}).get("max_execution_time_sec", JOB_SECONDS)
    invocation = {
        "function": submission.get("function", ""),
        "args": json.dumps(submission["args"]) if "args" in submission else "",
        "argv": submission.get("argv", []),
        "env": sorted(submission.get("env", {}).items()),
        "input": submission.get("input", b""),
        "files": [
            {"path": file["path"], "bytes": base64.b64decode(file["base64"])}
            for file in submission.get("files", [])
        ],
        "seed": hashlib.sha256(f"{submission.get('seed', 0)}/0".encode()).digest(),
        "successCodes": submission.get("success_codes", []),
        "runningClock": submission.get("running_clock", False),
        "limits": {
            "gas": {"bigint": str(limits["gas"])},
            "memoryBytes": limits["memory_mb"] << 20,
            "outputBytes": limits["output_bytes"],
            "timeMs": seconds * 1000,
        },
    }
    if "files_bytes" in limits:
        invocation["outputDirectory"] = {"path": "out", "bytes": limits["files_bytes"]}
    if limits.get("dev_null"):
        invocation["devNull"] = True
    if "scratch_bytes" in limits:
        invocation["scratch"] = {"bytes": limits["scratch_bytes"], "availableBytes": 1 << 30}
    return invocation


@contextlib.contextmanager
def open_tab(bin_dir: Path, browser: str = "") -> Iterator[Tab]:
    """Starts a browser: the named one, or that of VCP_TEST_BROWSER, or Chromium."""
    command = COMMANDS[browser or os.environ.get("VCP_TEST_BROWSER", "chromium")]
    core = bin_dir.parent / "tab" / "core.wasm"
    if not core.exists() or not shutil.which(command[0]):
        raise TabError(f"{core} or {command[0]} is missing: run scripts/install-dependencies --all")
    tab = Tab(core)
    with _server_of(tab) as url, tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        Path(profile, "user.js").write_text(FIREFOX_SETTINGS)
        process = subprocess.Popen(
            [*(word.format(profile=profile) for word in command), url],
            env={**os.environ, "HOME": profile},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            process_group=0,
        )
        try:
            tab.browser_pid = process.pid
            tab.open()
            yield tab
        finally:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


@contextlib.contextmanager
def _server_of(tab: Tab) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            tab.downloads[self.path] += 1
            if self.path in tab.files:
                self.respond(*tab.files[self.path])
            else:
                self.send_error(404)

        def do_POST(self) -> None:
            if reply := self.rfile.read(int(self.headers["Content-Length"])):
                tab.replies.put(reply)
            try:
                job = tab.jobs.get(timeout=10)  # Browsers give up on longer requests.
            except queue.Empty:
                job = b"null"
            self.respond(job, {})

        def respond(self, content: bytes, headers: dict[str, str]) -> None:
            with contextlib.suppress(ConnectionError):  # The browser may have ended.
                self.send_response(200)
                for name, value in {"Content-Length": str(len(content)), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(content)

        def log_message(self, format: str, *args: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def _encode(value: bytes) -> dict[str, str]:
    return {"hex": value.hex()}


def _decode(value: dict[str, Any]) -> Any:
    if "bigint" in value:
        return int(value["bigint"])
    return bytes.fromhex(value["hex"]) if "hex" in value else value
