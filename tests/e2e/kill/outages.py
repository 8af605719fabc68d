# SPDX-License-Identifier: Apache-2.0
"""Faults for two coordinators that share a database, and the downtime that each causes."""

import collections
import http.client
import queue
import random
import signal
import statistics
import threading
import time

from harness.expect import ok
from harness.postgresql.shared import Pair, Replicated, stands_by_for, status_of
from harness.postgresql.wire import Wire
from harness.rest import absolute
from harness.wait import eventually


class Troubled(Pair):
    """A Pair whose `crash` injects the next of these faults:

    kill       the leader gets SIGKILL
    stop       the leader gets SIGSTOP, and SIGCONT once the standby has taken over
    cut        the leader is cut off from the database until the standby has taken over
    database   the database is killed and restarted
    promote    the database's primary is lost, and its synchronous standby is promoted
    bulk       a blob upload keeps the link to a slow standby busy for longer than a lease lasts;
               the leader must keep its leadership

    `standby_mbit` is the rate of the link to the database's standby. `bulk` requires it.
    """

    FAULTS = ("kill", "stop", "cut", "database", "promote")
    BULK_S = 5

    def __init__(self, programs, work_dir, seed, faults=FAULTS, standby_mbit: float | None = None):
        self._standby_rate = standby_mbit * 1e6 / 8 if standby_mbit else None  # bytes per second
        self.cluster = Replicated(throttled=bool(standby_mbit))
        if standby_mbit:
            self.cluster.throttle(self._standby_rate)
        self.wires = [Wire(lambda: self.cluster.primary.directory) for _ in range(2)]
        super().__init__(programs, work_dir, *self.wires)
        self._token = self.leader.admin_token
        self._way = dict(zip((self.leader, self.other), self.wires, strict=True))
        self._random = random.Random(f"{seed} faults")
        self._faults = faults
        self._next = []
        self._bulk_blob: tuple[str, bytes] | None = None
        self.outages = collections.defaultdict(list)  # seconds of downtime, by fault
        self.violations = []
        self._ended = threading.Event()
        self._watch = threading.Thread(target=self._watch_leaders, daemon=True)
        self._watch.start()

    def crash(self):
        if not self._next:
            self._next = self._random.sample(self._faults, len(self._faults))
        fault = self._next.pop()
        if fault == "bulk":
            self._upload_bulk()
        else:
            self._outage(fault)
        self._check_bulk_blob()
        return self

    def _outage(self, fault: str) -> None:
        """Injects the fault, waits until a coordinator accepts a write, and ends the fault."""
        begun = time.monotonic()
        mend = getattr(self, f"_{fault}")()
        served = queue.Queue()
        for daemon in (self.leader, self.other):
            threading.Thread(target=self._ask, args=(daemon, served), daemon=True).start()
        leader, served_at = served.get(timeout=60)
        self.outages[fault].append(served_at - begun)
        if leader is self.other:
            self.leader, self.other = self.other, self.leader
        mend()
        eventually(lambda: stands_by_for(self.other, self.leader), f"one follows after {fault}", 60)

    def end(self):
        self._ended.set()
        self._watch.join()
        for wire in self.wires:
            wire.end()
        self.cluster.end()

    def report(self):
        """Returns one line of statistics for each fault."""
        return [f"{fault}: {len(seconds)} times, without service for"
                f" {statistics.median(seconds):.1f} s (median), {max(seconds):.1f} s (longest)"
                for fault, seconds in self.outages.items()]

    # --- The faults. Each returns a function that ends it.

    def _kill(self):
        self.leader.kill()
        return lambda: self.other.start()

    def _stop(self):
        stopped = self.leader
        stopped.signal(signal.SIGSTOP)
        return lambda: stopped.signal(signal.SIGCONT)

    def _cut(self):
        wire = self._way[self.leader]
        wire.cut()
        return wire.mend

    def _database(self):
        self.cluster.crash()
        self.cluster.start()
        return lambda: None

    def _promote(self):
        self.cluster.promote()
        return self.cluster.add_standby

    # --- Bulk writes, which must not cause an outage

    def _upload_bulk(self) -> None:
        term = self.cluster.query("select term from vcp_mesh")
        content = self._random.randbytes(int(self._standby_rate * self.BULK_S))
        answer = self.admin.send("POST", "blobs", "application/octet-stream", content, timeout=120)
        self._bulk_blob = ok(answer, 201)["blob_id"], content
        if self.cluster.query("select term from vcp_mesh") != term:
            self.violations.append(f"an upload of {len(content)} bytes cost the lead")

    def _check_bulk_blob(self) -> None:
        if self._bulk_blob:
            blob_id, content = self._bulk_blob
            answer = self.admin.get(f"blobs/{blob_id}/content")
            if (answer.status, answer.body) != (200, content):
                self.violations.append(f"the large blob {blob_id} is answered {answer}")

    # --- Monitoring

    def _ask(self, daemon, served):
        """Retries a write until either coordinator has acknowledged one."""
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": "application/json"}
        while served.empty():
            connection = http.client.HTTPConnection(daemon.host, daemon.port, timeout=1)
            try:
                connection.request("POST", absolute("tokens"), '{"role":"reader"}', headers)
                if connection.getresponse().status == 201:
                    served.put((daemon, time.monotonic()))
            except (OSError, http.client.HTTPException):
                pass
            finally:
                connection.close()
            time.sleep(0.02)

    def _watch_leaders(self):
        """Detects two leaders: one coordinator leads both before and after the other is seen to."""
        first, second = self.leader, self.other
        while not self._ended.wait(0.05):
            begun = time.monotonic()
            both = all(status_of(daemon, "/readyz") == 200 for daemon in (first, second, first))
            if both and time.monotonic() - begun < 1:  # or they took turns
                self.violations.append("two coordinators led at once")
