# SPDX-License-Identifier: Apache-2.0
"""The sites of a secure job, as threads whose messages a test can hold back."""

import threading
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from .wait import eventually

SECONDS = 180
STEPS = ["keys", "shares", "upload", "confirm", "reveal"]
SAMPLES = {"a": 10, "b": 20, "c": 30, "d": 40}


class Gone(Exception):
    """Ends a site for good."""


class Restart(Exception):
    """Ends a site's client, after which another one starts."""


def shift(name, weights):
    """Adds 1, 2, 3 or 4 to every value. The weighted mean of that is 3."""
    return {key: each + SAMPLES[name] / 10 for key, each in weights.items()}, SAMPLES[name]


class Consortium:
    """Four sites with a threshold of three, and their job."""

    def __init__(self, load, mesh, folder, model=None, secure=None, **terms):
        self.fl, self.mesh = load("ambient_vcp.fl"), mesh
        self.sites = {name: load("ambient_vcp.secure").Site(folder / name) for name in SAMPLES}
        keys = {name: site.public_key for name, site in self.sites.items()}
        self.job = self.fl.Job.create(
            mesh, model or {"w": [0.0]},
            secure={"clients": keys, "grace_sec": 600, **(secure or {})},
            **{"rounds": 1, "clients": 3, "max_samples_per_client": 40} | terms)
        self.charter = self.job.charter().fingerprint

    def join(self, name, train=shift, evaluate=None, send=lambda name, step, deliver: deliver()):
        """Runs a site. Each of its messages passes through `send`."""
        def request(method, path, **options):
            if method != "PUT":
                return self.mesh.request(method, path, **options)
            step = options.get("json", {"step": "upload"})["step"]
            return send(name, step, lambda: self.mesh.request(method, path, **options))

        try:
            mesh = SimpleNamespace(request=request, _logged=self.mesh._logged)
            self.fl.Job(mesh, self.job.id).join(
                lambda weights: train(name, weights), site=self.sites[name], charter=self.charter,
                evaluate=evaluate and (lambda weights: evaluate(name, weights)))
        except Restart:
            self.join(name, train, evaluate, send)
        except Gone:
            pass

    def run(self, names="abcd", **options):
        """Runs the sites until they end, and returns the newest model."""
        def have_ended():
            ended = [client.result() for client in clients if client.done()]
            if self.job.info()["state"] == "paused":  # Slow machines miss short timeouts.
                self.job.resume()
            return len(ended) == len(clients)

        with ThreadPoolExecutor(len(names)) as pool:
            clients = [pool.submit(self.join, name, **options) for name in names]
            try:
                eventually(have_ended, "the sites have ended", SECONDS)
            except BaseException:
                self.mesh.close()
                raise
        return self.job.model()


def crashing(daemon, accepted, when):
    """Returns a `send` that lists the steps of accepted messages, and kills the coordinator
    whenever `when` holds for a step and its number of messages."""
    lock = threading.Lock()

    def send(name, step, deliver):
        with lock:
            deliver()
            accepted.append(step)
            if when(step, accepted.count(step)):
                daemon.crash()
                deliver()  # The response might have been lost.
    return send
