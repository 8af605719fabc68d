# SPDX-License-Identifier: Apache-2.0
"""The coordinator's S3 client against a real server: signatures, parts and AWS's files."""

import os
from pathlib import Path
from typing import Any

from harness.downloads import upload_blob
from harness.fakes.meter import Meter
from harness.tools.s3 import ACCESS_KEY, SECRET_KEY, Bucket
from harness.wait import eventually


def test_a_large_upload_goes_in_parts_under_any_prefix(bucket: Bucket, start_daemon: Any) -> None:
    prefix = "a b/ü+&=%41~*'"
    content = os.urandom(1 << 20) * 65
    with Meter(bucket.server.port) as line:
        upload_blob(start_daemon(args=["--content", bucket.url(prefix)], env=bucket.env(line.url)),
                    content)
    assert len(line.asked(b"partNumber=")) == 2
    [key] = [key for key, size in bucket.sizes(f"{prefix}/").items() if size == len(content)]
    assert bucket.get(key) == content


def test_keys_in_a_file_can_be_renewed(bucket: Bucket, start_daemon: Any, tmp_path: Path) -> None:
    def write_keys(secret: str) -> None:
        (tmp_path / "keys").write_text(
            f"[mesh]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {secret}\n")

    def upload() -> Any:
        return daemon.admin.send("POST", "blobs", "application/octet-stream", os.urandom(100_000))

    write_keys(SECRET_KEY)
    daemon = start_daemon(args=["--content", bucket.url()], env={
        "AWS_PROFILE": "mesh", "AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "keys"),
        "AWS_ENDPOINT_URL": bucket.server.endpoint})
    assert upload().status == 201

    write_keys("outdated")
    refused = upload()
    assert refused.status == 503, refused
    assert bucket.url().encode() in refused.body
    write_keys(SECRET_KEY)
    eventually(lambda: upload().status == 201, "an upload with the new keys", interval=0.2)
    for secret in (ACCESS_KEY, SECRET_KEY, "outdated"):
        assert secret.encode() not in daemon.all_logs() + refused.body
