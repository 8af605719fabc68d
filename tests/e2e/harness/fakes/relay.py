# SPDX-License-Identifier: Apache-2.0
"""Simulates the network in front of a coordinator: latency, or a proxy that responds itself."""

import collections
import threading
import time

from .listener import Listener, connect, shut_down, start


class Relay(Listener):
    """Forwards connections from one loopback port to another, adding `delay` seconds each way.

    It can also respond in place of the server; `answered` counts these responses.
    """

    def __init__(self, port, delay=0.0):
        self.answered = 0
        self._to = port
        self._delay = delay
        self._answer = None
        self._part = None
        self._open = set()
        super().__init__(self._serve)

    def answer(self, data):
        """Responds to every further request with `data`. None resumes forwarding."""
        self._answer = data
        for connection in list(self._open):
            shut_down(connection)

    def answer_some(self, part, data):
        """Responds with `data` to requests whose target contains `part`. None turns this off."""
        self._part = (part, data) if part else None

    def lead_to(self, port):
        """Forwards to another loopback port from now on, and ends the open connections."""
        self._to = port
        self.answer(None)

    def close(self):
        self.answer(b"")
        super().close()

    def _serve(self, client):
        answer = self._answer
        if answer is not None:
            with client:
                if client.recv(65536):
                    client.sendall(answer)
                    self.answered += 1
            return
        try:
            behind = connect(self._to)
        except OSError:
            client.close()
            return
        self._open.update((client, behind))
        start(self._pass_on, behind, client)
        self._pass_on(client, behind, may_answer=True)

    def _pass_on(self, source, target, may_answer=False):
        due = collections.deque()
        more = threading.Condition()
        start(self._deliver, due, more, target)
        data = b"some"
        while data:
            try:
                data = source.recv(65536)
            except OSError:
                data = b""
            if may_answer and self._part and self._part[0] in data.partition(b"\r\n")[0]:
                source.sendall(self._part[1])
                self.answered += 1
                data = b""
            with more:
                due.append((time.monotonic() + self._delay, data))
                more.notify()
        self._open.discard(source)

    @staticmethod
    def _deliver(due, more, target):
        data = b"some"
        while data:
            with more:
                more.wait_for(lambda: due)
                moment, data = due.popleft()
            time.sleep(max(0, moment - time.monotonic()))
            target.sendall(data)
        shut_down(target)
