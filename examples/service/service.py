# SPDX-License-Identifier: Apache-2.0
"""A web service that counts the words of an upload on a mesh. See docs/guides/webhooks.md."""

import os
import secrets
import sys
from base64 import b64encode
from pathlib import Path

import httpx
from flask import Flask, abort, redirect, request
from flask.typing import ResponseReturnValue
from standardwebhooks import Webhook, WebhookVerificationError

token = Path(os.environ["VCP_TOKEN_FILE"]).read_text().strip()
mesh = httpx.Client(base_url=os.environ["VCP_SERVER"], headers={"Authorization": f"Bearer {token}"})
webhook = Webhook(os.environ["WEBHOOK_SECRET"])
uploads: dict[str, dict[str, str]] = {}  # A real service would use its database.
app = Flask(__name__)
app.config["MAX_CONTENT_LENGTH"] = 8 << 20
app.register_error_handler(WebhookVerificationError, lambda _: ("Wrong signature.\n", 401))

@app.post("/")
def upload() -> ResponseReturnValue:
    key = secrets.token_urlsafe()
    task = {"module": "wordcount", "input": b64encode(request.files["text"].read()).decode(),
            "tags": {"service": "words", "upload": key}}
    uploads[key] = {"status": "pending"}  # The webhook can be called before the next line returns.
    mesh.post("/api/v1/tasks", json=task).raise_for_status()
    return f"{request.host_url}results/{key}\n", 202

@app.post("/webhook")
def task_ended() -> ResponseReturnValue:
    event = webhook.verify(request.get_data(), dict(request.headers))
    if event["type"].startswith("task."):
        uploads[event["data"]["tags"]["upload"]] = event["data"]  # A repeated call does no harm.
    return "", 204

@app.get("/results/<key>")
def result(key: str) -> ResponseReturnValue:
    task = uploads.get(key) or abort(404)
    if task["status"] != "completed":
        return task["status"] + "\n", 202 if task["status"] == "pending" else 500
    link = mesh.post(f"/api/v1/tasks/{task['task_id']}/links", json={"filename": "words.txt"})
    return redirect(link.raise_for_status().json()["url"])

app.run(port=int(sys.argv[1]))
