# SPDX-License-Identifier: Apache-2.0
"""A coordinator of a secure job, in this process, that tells real clients whatever a test wants.

Each question goes to a new client on the site's folder, so every site restarts between any two.
"""

import hashlib
import json
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

from ambient_vcp import fl, secure
from ambient_vcp.fl.secure.messages import PROTOCOL, STEPS, Message

SEALED_BYTES = 92


def digest(data):
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


class _Answered(Exception):
    """Ends a client's loop."""


class MockCoordinator:
    """Has ten sites, "a" to "j", with a threshold of 7. `train` gets a site's name and weights."""

    def __init__(self, folder, model, train, **terms):
        self.sites = {name: secure.Site(Path(folder, name)) for name in "abcdefghij"}
        self.train = train
        self.round = self.attempt = 1
        self.evaluation_only = False
        self.use_model(model)
        keys = {name: site.public_key for name, site in self.sites.items()}
        settings = {"clients": keys, "threshold": 7, "colluding": 3, "range": 64, "grace_sec": 1,
                    "metrics": [], **terms.pop("secure", {})}
        self.charter = json.dumps({
            "protocol": PROTOCOL, "name": "mock", "first_model": self.model_digest, "rounds": 5,
            "strategy": {"name": "fedavg"}, "min_clients": 7, "max_samples_per_client": 1000,
            "job_id": "job", "secure": settings, **terms})
        self.fingerprint = digest(self.charter.encode())
        self.heard = {step: {} for step in STEPS}
        self.uploads = {}

    def use_model(self, model):
        self.model, self.model_digest = model, digest(model)

    def run(self, *steps, names=None):
        """Takes these steps honestly."""
        for step in steps:
            for name in names or self.sites:
                self.ask(name, step)

    def honest_messages(self, name, step):
        if step == "upload":
            start = sorted(self.heard["keys"]).index(name) * SEALED_BYTES
            return [replace(each, body=each.body[start:start + SEALED_BYTES])
                    for each in self.heard["shares"].values()]
        earlier = {"shares": ["keys"], "confirm": ["upload"], "reveal": ["upload", "confirm"]}
        return [each for past in earlier.get(step, []) for each in self.heard[past].values()]

    def ask(self, name, step, messages=None, only=None):
        """Returns a site's answer, if any, to `messages`, or those of `only` some sites."""
        messages = self.honest_messages(name, step) if messages is None else messages
        prompts = [{
            "state": "running", "finished": False, "awaited": True, "round": self.round,
            "attempt": self.attempt, "model": self.model_digest, "step": step,
            "evaluation_only": self.evaluation_only,
            "messages": [each.json() for each in messages if not only or each.client in only]}]

        def request(method, path, **options):
            if method == "PUT":
                raise _Answered(self._hear(options))
            if path.endswith("/model"):
                return SimpleNamespace(content=self.model)
            if path.endswith("/charter"):
                return SimpleNamespace(json=lambda: {"text": self.charter})
            if not prompts:
                raise _Answered(None)
            return SimpleNamespace(json=prompts.pop)

        try:
            fl.Job(SimpleNamespace(request=request), "job").join(
                lambda weights: self.train(name, weights), site=self.sites[name],
                charter=self.fingerprint)
        except _Answered as answered:
            return answered.args[0]
        raise AssertionError("the client left a job that had not finished")

    def _hear(self, options):
        message = Message.read(options.get("json") or json.loads(options["params"]["message"]))
        self.heard[message.step][message.client] = message
        if "content" in options:
            [self.uploads[message.client]] = self.sites[message.client].folder.glob("*.upload")
        return message
