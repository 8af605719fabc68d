# SPDX-License-Identifier: Apache-2.0
"""Exercises the client from openapi-python-client. Arguments: URL TOKEN MODULE."""

import io
import sys

from vcp import AuthenticatedClient, models, types
from vcp.api.blobs import get_blobs_id_content, post_blobs
from vcp.api.federated_learning import post_fl_jobs
from vcp.api.modules import post_modules
from vcp.api.nodes import get_nodes
from vcp.api.system import get_health
from vcp.api.tasks import get_tasks, get_tasks_id, get_tasks_id_receipt, post_tasks
from vcp.api.tokens import post_tokens

url, token, module = sys.argv[1:]
client = AuthenticatedClient(base_url=url, token=token)

assert get_health.sync(client=client).status == "healthy"
with open(module, "rb") as binary:
    uploaded = post_modules.sync(client=client, body=types.File(payload=binary))
assert uploaded.module_id.startswith("sha256:"), uploaded

blob = post_blobs.sync(client=client, body=types.File(payload=io.BytesIO(b"bytes")))
assert get_blobs_id_content.sync_detailed(blob.blob_id, client=client).content == b"bytes"

submission = models.TaskSubmission(
    task_type=models.TaskSubmissionTaskType.WASM_EXECUTION, module_id=uploaded.module_id,
    input_blob=blob.blob_id,
    requirements=models.Requirements(min_nodes=1, max_execution_time_sec=30))
task = post_tasks.sync(client=client, body=submission, wait=30)
assert task.status == "completed" and task.result.output_text == "bytes", task
assert task.answers[0].status == "ok", task
assert get_tasks_id.sync(task.task_id, client=client).task_id == task.task_id
assert get_tasks.sync(client=client, limit=1).items[0].task_id == task.task_id
assert get_tasks.sync(client=client, status=models.TaskStatus.FAILED).items == []
assert get_tasks_id_receipt.sync(task.task_id, client=client).tree_size > 0
assert get_nodes.sync(client=client).items[0].status == "online"

made = post_tokens.sync(client=client, body=models.TokenRequest(
    role=models.TokenRequestRole.READER, owner="alice"))
assert made.token and made.owner == "alice", made
job = post_fl_jobs.sync(client=client, body=models.FlJobRequest(
    name="digits", rounds=2, strategy=models.FlStrategy(name=models.FlStrategyName.FEDAVG),
    min_clients=1, round_timeout_sec=60))
assert job.state == "waiting", job

submission.priority = 99
refused = post_tasks.sync(client=client, body=submission)
assert isinstance(refused, models.Problem) and refused.errors[0].pointer == "/priority", refused
print("works")
