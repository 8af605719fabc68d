# SPDX-License-Identifier: Apache-2.0
"""A file that is sent as a form, as by `curl -F`, never passes without a word."""

import re
from typing import Any

import pytest

from harness import models, zk
from harness.expect import ok, problem

FORM = b'--x\r\nContent-Disposition: form-data; name="file"\r\n\r\n1,2\n\r\n--x--\r\n'
# The second is what curl sends if -F is combined with a Content-Type.
TYPES = ["Multipart/Form-Data; boundary=x", "application/octet-stream; boundary=x"]


@pytest.mark.parametrize("media_type", TYPES)
def test_a_form_becomes_a_blob_with_a_warning(client: Any, media_type: str) -> None:
    for status in (201, 200):
        blob = ok(client.send("POST", "blobs", media_type, FORM), status)
        [warning] = blob.pop("warnings")
        assert "--data-binary" in warning
    assert client.get(f"blobs/{blob['blob_id']}/content").body == FORM
    assert ok(client.send("POST", "blobs", "application/x-www-form-urlencoded", FORM)) == blob


@pytest.mark.parametrize("media_type", TYPES)
def test_a_refused_upload_names_the_form(client: Any, media_type: str) -> None:
    circuit = zk.product(client)
    job = ok(client.post("fl/jobs", json=models.job_body()), 201)["job_id"]
    for method, path in [
        ("POST", "modules"),
        ("PUT", f"circuits/{circuit}/proving-key"),
        ("PUT", f"circuits/{circuit}/witness-generator"),
        ("PUT", f"fl/jobs/{job}/model"),
    ]:
        refusal = problem(client.send(method, path, media_type, FORM), 400, 415, 422)
        assert "--data-binary" in refusal["detail"], path


def test_every_route_that_takes_bytes_names_the_remedy(server: Any) -> None:
    circuit = zk.product(server.admin)
    routes = [
        (method.upper(), re.sub(r"\{.*?\}", circuit, path))
        for path, operations in ok(server.admin.get("/openapi.json"))["paths"].items()
        for method, operation in operations.items()
        if "application/octet-stream" in operation.get("requestBody", {}).get("content", {})
    ]
    assert len(routes) >= 9
    for method, path in routes:
        assert b"--data-binary" in server.admin.send(method, path, TYPES[0], FORM).body, path
