# SPDX-License-Identifier: Apache-2.0
"""Exercises the client from openapi-python-client. Arguments: URL TOKEN MODULE.

It prints the method, path and response type of each successful request, so that the test can tell
which kinds of operation it has called.
"""

import base64
import datetime
import hashlib
import io
import json
import os
import struct
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

import httpx
from vcp import AuthenticatedClient, models, types
from vcp.api.blobs import get_blobs_id_content, post_blobs
from vcp.api.federated_learning import (
    get_fl_jobs_id,
    get_fl_jobs_id_metrics,
    get_fl_jobs_id_model,
    get_fl_jobs_id_secure_charter,
    get_fl_jobs_id_secure_prompt,
    post_fl_jobs,
    post_fl_jobs_id_rounds_n_updates,
    put_fl_jobs_id_model,
    put_fl_jobs_id_secure_attempts_attempt_message,
    put_fl_jobs_id_secure_attempts_attempt_update,
)
from vcp.api.modules import get_modules_id_content, post_modules
from vcp.api.nodes import get_nodes
from vcp.api.system import get_backup, get_docs, get_health, get_metrics
from vcp.api.tasks import (
    get_tasks,
    get_tasks_id,
    get_tasks_id_events,
    get_tasks_id_files_path,
    get_tasks_id_receipt,
    post_tasks,
    post_tasks_batch,
    post_tasks_id_retry,
)
from vcp.api.tokens import delete_tokens_id, post_tokens


def report(response: httpx.Response) -> None:
    if response.is_success:
        media_type = response.headers.get("Content-Type", "").partition(";")[0]
        print(json.dumps([response.request.method, response.request.url.path, media_type]))


url, token, module = sys.argv[1:]
client = AuthenticatedClient(url, token, httpx_args={"event_hooks": {"response": [report]}})


def call(operation: Any, *path: object, **arguments: object) -> Any:
    """Returns the parsed response of an operation that must succeed."""
    response = operation.sync_detailed(*path, client=client, **arguments)
    assert response.status_code < 300, response
    return response.parsed


def file(content: bytes) -> types.File:
    return types.File(payload=io.BytesIO(content))


def sha256(content: bytes) -> bytes:
    return hashlib.sha256(content).digest()


def use_the_system() -> None:
    assert call(get_health).status == "healthy"
    assert "# TYPE" in call(get_metrics)
    assert "<html" in call(get_docs)
    assert call(get_nodes).items[0].status == "online"
    made = call(post_tokens,
                body=models.TokenRequest(role=models.TokenRequestRole.READER, owner="alice"))
    assert made.token and made.owner == "alice", made
    assert call(delete_tokens_id, made.token_id) is None


def run_tasks() -> None:
    binary = Path(module).read_bytes()
    module_id = call(post_modules, body=file(binary)).module_id
    assert call(get_modules_id_content, module_id).payload.read() == binary
    blob_id = call(post_blobs, body=file(b"bytes")).blob_id
    assert call(get_blobs_id_content, blob_id).payload.read() == b"bytes"
    assert call(get_blobs_id_content, blob_id, range_="bytes=1-2").payload.read() == b"yt"

    submission = models.TaskSubmission(
        task_type=models.TaskSubmissionTaskType.WASM_EXECUTION, module_id=module_id,
        input_blob=blob_id, files=[models.TaskSubmissionFilesItem(path="a/b.txt", text="hello")],
        requirements=models.Requirements(min_nodes=1, max_execution_time_sec=30))
    task = call(post_tasks, body=submission, wait=30)
    assert task.status == "completed" and task.result.output_text == "bytes", task
    assert task.answers[0].status == "ok", task
    assert call(get_tasks_id, task.task_id).task_id == task.task_id
    assert call(get_tasks_id_receipt, task.task_id).tree_size > 0
    assert "event: " in call(get_tasks_id_events, task.task_id)
    given = call(get_tasks_id_files_path, task.task_id, "a/b.txt",
                 given=models.GetTasksIdFilesPathGiven.TRUE)
    assert given.payload.read() == b"hello"
    with tarfile.open(fileobj=call(get_backup).payload) as archive:
        assert any(blob_id.removeprefix("sha256:") in name for name in archive.getnames())

    long_ago = datetime.datetime(2020, 1, 1, microsecond=1, tzinfo=datetime.UTC)
    assert call(get_tasks, limit=1, created_after=long_ago).items[0].task_id == task.task_id
    assert call(get_tasks, status=models.TaskStatus.FAILED).items == []
    # `ids` excludes the other filters, so the client must not send their defaults.
    assert call(get_tasks, ids=str(task.task_id)).items[0].task_id == task.task_id
    assert call(post_tasks_id_retry, task.task_id).task_id != task.task_id

    line = json.dumps(submission.to_dict()).encode() + b"\n"
    outcomes = [json.loads(each) for each in call(post_tasks_batch, body=file(line * 2)).payload]
    assert len({outcome["task_id"] for outcome in outcomes}) == 2, outcomes

    submission.priority = 99
    refused = post_tasks.sync(client=client, body=submission)
    assert isinstance(refused, models.Problem), refused
    assert refused.errors[0].pointer == "/priority", refused


def weights(value: float, **metadata: str) -> bytes:
    """Returns a safetensors file with one number."""
    tensor = {"dtype": "F32", "shape": [1], "data_offsets": [0, 4]}
    header = json.dumps({"__metadata__": metadata, "w": tensor}).encode()
    return struct.pack("<Q", len(header)) + header + struct.pack("<f", value)


def start_job(strategy: models.FlStrategy, **terms: object) -> Any:
    job = call(post_fl_jobs, body=models.FlJobRequest(
        name="digits", rounds=1, strategy=strategy, min_clients=1, round_timeout_sec=600, **terms))
    assert job.state == "waiting", job
    call(put_fl_jobs_id_model, job.job_id, body=file(weights(1)))
    return job


def train() -> None:
    strategy = models.FlStrategy(name=models.FlStrategyName.FEDPROX)
    strategy["mu"] = 0.5
    job = start_job(strategy)
    assert job.strategy["mu"] == 0.5, job
    assert call(get_fl_jobs_id_model, job.job_id).payload.read() == weights(1)
    # If the client sent the default of `kind`, the server would ignore the file's own.
    call(post_fl_jobs_id_rounds_n_updates, job.job_id, 1, client_id="a", num_samples=1,
         body=file(weights(2, kind="delta")))
    call(get_fl_jobs_id, job.job_id, wait=30)
    assert call(get_fl_jobs_id_model, job.job_id).payload.read().endswith(struct.pack("<f", 3))
    assert call(get_fl_jobs_id_metrics, job.job_id).startswith("round,")


def openssl(*arguments: str) -> bytes:
    return subprocess.run(["openssl", *arguments], capture_output=True, check=True).stdout


def new_site(name: str) -> str:
    """Saves a secret key in a file of that name, and returns the public key."""
    openssl("genpkey", "-algorithm", "ed25519", "-out", name)
    encoded = openssl("pkey", "-in", name, "-pubout", "-outform", "DER")
    return base64.b64encode(encoded[-32:]).decode()


def train_securely() -> None:
    """Takes the first steps of a round. The server checks only their signatures and sizes."""
    sites = {name: new_site(name) for name in "ab"}
    job_id = start_job(models.FlStrategy(name=models.FlStrategyName.FEDAVG),
                       secure=models.FlSecure.from_dict({"clients": sites}),
                       max_samples_per_client=10).job_id
    charter = sha256(call(get_fl_jobs_id_secure_charter, job_id).text.encode()).hex()
    model = call(get_fl_jobs_id_secure_prompt, job_id, client_id="a").model
    attempt = sha256(f"vcp-secure-1\nsha256:{charter}\n1\n1\n{model}\n".encode())

    def message(site: str, step: str, body: bytes) -> models.FlSecureMessage:
        Path("signed").write_bytes(f"vcp-secure-1\n{step}\n{site}\n".encode() + attempt + body)
        signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", site, "-in", "signed")
        return models.FlSecureMessage(
            client_id=site, step=models.FlSecureMessageStep(step),
            body=base64.b64encode(body).decode(), signature=base64.b64encode(signature).decode())

    for step, size in [("keys", 96), ("shares", 184)]:
        for site in sites:
            call(put_fl_jobs_id_secure_attempts_attempt_message, job_id, 1,
                 body=message(site, step, os.urandom(size)))
    masked = os.urandom(196)
    upload = message("a", "upload", sha256(masked) + sha256(b"a\nb\n"))
    call(put_fl_jobs_id_secure_attempts_attempt_update, job_id, 1, body=file(masked),
         message=json.dumps(upload.to_dict()))


use_the_system()
run_tasks()
train()
train_securely()
print("works")
