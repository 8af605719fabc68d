# SPDX-License-Identifier: Apache-2.0
"""A scripted coordinator for testing vcp-node. It sends whatever the test specifies, even if that
violates the protocol."""

import hashlib
import itertools
import json
import queue
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness.expect import b64

FAR = "2099-01-01T00:00:00.000Z"


class FakeCoordinator:
    """Hands out the leases that a test supplies, and records the results. It has `url` and
    `token_file`, so that a harness.programs.NodeAgent can use it in place of a daemon."""

    def __init__(self, work_dir):
        self.work_dir = work_dir
        self.contents = {}        # by id: bytes, or a function that yields chunks endlessly
        self.answers = {}         # replacement responses, by the last segment of the path
        self.results = queue.Queue()
        self.beats = 0
        self.held = []  # the leases that the last heartbeat named
        self.asked = []           # the paths of the requests
        self._leases = queue.Queue()
        self._epochs = itertools.count(1)
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        self._server.daemon_threads = True
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{self._server.server_port}"

    def stop(self):
        self._server.shutdown()
        self._server.server_close()

    # --- The part of a daemon's interface that NodeAgent uses

    def token(self, _role):
        return "vcp_joining"

    def token_file(self, token):
        path = self.work_dir / "join.token"
        path.write_text(token)
        return path

    # --- The interface for tests

    def serve(self, content):
        """Makes content available to nodes, and returns its id."""
        content_id = "sha256:" + hashlib.sha256(content).hexdigest()
        self.contents[content_id] = content
        return content_id

    def lease(self, module_id, **changes):
        """Returns a valid lease with `changes` applied."""
        number = next(self._epochs)
        return {"task_id": f"00000000-0000-7000-8000-{number:012d}", "epoch": number,
                "deadline": FAR, "task_type": "wasm_execution", "module_id": module_id,
                "function": None, "args": [], "argv": [], "env": {}, "input": b64(b""),
                "limits": {"gas": 10**10, "memory_mb": 16, "output_bytes": 1000},
                "memory_mb": 16, "max_execution_time_sec": 30, "rank": 0, "size": 1,
                "proof": None, "fl": None, **changes}

    def give(self, *leases):
        """Queues these leases as the response to the next lease request."""
        self._leases.put(list(leases))

    def result(self, timeout=30):
        """Returns the next result that the node reports."""
        return self.results.get(timeout=timeout)

    # --- The server

    def _answer(self, method, path, body):
        """Returns the status and JSON body for any request other than a content download."""
        self.asked.append(path)
        last = path.split("/")[-1]
        if last in self.answers:
            return self.answers[last]
        if last == "nodes":
            return 201, {"node_id": json.loads(body)["node_id"], "node_token": "vcp_own"}
        if last == "heartbeat":
            self.held = json.loads(body)["leases"]
            self.beats += 1
            return 200, {"health_score": 50, "node_status": "online", "safe_mode": False,
                         "cancelled": []}
        if last == "leases":
            try:
                return 200, {"leases": self._leases.get(timeout=0.5)}
            except queue.Empty:
                return 200, {"leases": []}
        if last in ("result", "results"):
            lines = [json.loads(line) for line in body.splitlines()]
            for line in lines:
                self.results.put({"task_id": path.split("/")[-2], **line})
            outcome = {"task_id": "", "status": "completed"}
            return 200, outcome if last == "result" else [
                {"index": index, **outcome} for index in range(len(lines))]
        if last == "files":
            line, _, rest = body.partition(b"\n")
            self.results.put({"task_id": path.split("/")[-3], **json.loads(line), "bytes": rest})
            return 200, {"task_id": "", "status": "running"}
        return 404, {"detail": f"{method} {path}"}

    def _handler(self):
        coordinator = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def _reply(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                path = self.path.split("?")[0]
                wanted = re.fullmatch(r".*/(sha256:\w+)/content", path)
                if wanted:
                    return self._send_content(coordinator.contents.get(wanted[1]))
                status, answer = coordinator._answer(self.command, path, body)
                if isinstance(answer, list):
                    data = b"".join(json.dumps(line).encode() + b"\n" for line in answer)
                    media_type = "application/x-ndjson"
                else:
                    media_type = "application/json"
                    data = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
                self._begin(status, len(data), media_type)
                self.wfile.write(data)

            def _begin(self, status, length, media_type="application/octet-stream"):
                self.send_response(status)
                self.send_header("Content-Type", media_type)
                self.send_header("Content-Length", str(length))
                self.end_headers()

            def _send_content(self, content):
                if content is None:
                    return self._begin(404, 0)
                if isinstance(content, bytes):
                    self._begin(200, len(content))
                    return self.wfile.write(content)
                self._begin(200, 2**33)
                try:
                    while True:
                        self.wfile.write(content())
                except OSError:
                    self.close_connection = True

            do_GET = do_POST = do_PUT = _reply

        return Handler
