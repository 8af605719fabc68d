# SPDX-License-Identifier: Apache-2.0
"""Exercises the Python client from openapi-generator. Arguments: URL TOKEN MODULE."""

import sys
from pathlib import Path

import vcp
from vcp.exceptions import UnprocessableEntityException

url, token, module = sys.argv[1:]
client = vcp.ApiClient(vcp.Configuration(host=url, access_token=token))

assert vcp.SystemApi(client).get_health().status == "healthy"
uploaded = vcp.ModulesApi(client).post_modules(Path(module).read_bytes())
assert uploaded.module_id.startswith("sha256:"), uploaded

blobs = vcp.BlobsApi(client)
blob = blobs.post_blobs(b"bytes")
assert blobs.get_blobs_id_content(blob.blob_id) == b"bytes"

tasks = vcp.TasksApi(client)
submission = vcp.TaskSubmission(
    task_type="wasm_execution", module_id=uploaded.module_id, input_blob=blob.blob_id,
    requirements=vcp.Requirements(min_nodes=1, max_execution_time_sec=30))
task = tasks.post_tasks(submission, wait=30)
assert task.status == "completed" and task.result.output_text == "bytes", task
assert task.answers[0].status == "ok", task
assert tasks.get_tasks_id(task.task_id).task_id == task.task_id
assert tasks.get_tasks(limit=1).items[0].task_id == task.task_id
assert tasks.get_tasks(status=vcp.TaskStatus.FAILED).items == []
assert tasks.get_tasks_id_receipt(task.task_id).tree_size > 0
assert vcp.NodesApi(client).get_nodes().items[0].status == "online"

made = vcp.TokensApi(client).post_tokens(vcp.TokenRequest(role="reader", owner="alice"))
assert made.token and made.owner == "alice", made
job = vcp.FederatedLearningApi(client).post_fl_jobs(vcp.FlJobRequest(
    name="digits", rounds=2, strategy=vcp.FlStrategy(name="fedavg"), min_clients=1,
    round_timeout_sec=60))
assert job.state == "waiting", job

try:
    tasks.post_tasks({**submission.to_dict(), "module_id": "sha256:" + "0" * 64})
    raise AssertionError("accepted")
except UnprocessableEntityException as refused:
    assert refused.data.errors[0].pointer == "/module_id", refused
print("works")
