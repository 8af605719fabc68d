# SPDX-License-Identifier: Apache-2.0
"""Real S3 servers on loopback, and a client that shares no code with the one under test."""

import contextlib
import hashlib
import hmac
import http.client
import itertools
import os
import socket
import subprocess
import time
import urllib.parse
from pathlib import Path
from xml.etree import ElementTree

from harness.wait import eventually

from .packages import from_conda_forge, succeed

HOST = "127.0.0.1"
REGION = "us-east-1"
# Garage accepts only keys of this form.
ACCESS_KEY = "GK" + "0123456789ab" * 2
SECRET_KEY = "5ec2e7" * 10 + "abcd"


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as held:
        return [held.enter_context(socket.create_server((HOST, 0))).getsockname()[1]
                for _ in range(count)]


class S3Server:
    """A server that keeps its port and its data when it is stopped and started again."""

    name = ""
    package = ""

    def __init__(self, directory: Path) -> None:
        self.programs: Path = from_conda_forge(self.name, self.package)
        self.directory = directory
        self.port, *self.other_ports = free_ports(8)
        self.endpoint = f"http://{HOST}:{self.port}"
        self.process: subprocess.Popen[bytes] | None = None
        self.numbers = itertools.count(1)
        (directory / "data").mkdir(parents=True)

    def command(self) -> list[str]:
        raise NotImplementedError

    def variables(self) -> dict[str, str]:
        return {}

    def configure(self) -> None:
        """Does what the running server needs before it accepts the keys."""

    def start(self) -> S3Server:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.directory), **self.variables()}
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(self.command(), cwd=self.directory, env=environment,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            self.configure()
            # A new SeaweedFS serves its first bucket at once, but then creates no volume for 15 s.
            eventually(lambda: self.stores("first-probe") and self.stores("second-probe"),
                       f"{self.name} stores objects", 120, 0.1)
        except BaseException:
            self.stop()
            raise
        return self

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def stores(self, bucket: str) -> bool:
        assert self.process is not None
        assert self.process.poll() is None, (self.directory / "log").read_text()[-4000:]
        with contextlib.suppress(OSError, http.client.HTTPException):
            self.request("PUT", f"/{bucket}")
            return self.request("PUT", f"/{bucket}/probe", body=b"x")[0] == 200
        return False

    def new_bucket(self) -> Bucket:
        bucket = Bucket(self, f"bucket-{next(self.numbers)}")
        bucket.call("PUT", "")
        return bucket

    def request(self, method: str, path: str, query: dict[str, str] | None = None,
                body: bytes = b"") -> tuple[int, bytes]:
        """Sends a signed request, and returns the status and the body."""
        path = urllib.parse.quote(path)
        text = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        payload = hashlib.sha256(body).hexdigest()
        headers = {"host": f"{HOST}:{self.port}", "x-amz-content-sha256": payload,
                   "x-amz-date": now}
        names = ";".join(headers)
        lines = [method, path, text, *map(":".join, headers.items()), "", names, payload]
        scope = f"{now[:8]}/{REGION}/s3/aws4_request"
        digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        signature = f"AWS4{SECRET_KEY}".encode()
        for step in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}"):
            signature = hmac.digest(signature, step.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope},"
                                    f"SignedHeaders={names},Signature={signature.hex()}")
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port, timeout=60)) as link:
            link.request(method, f"{path}?{text}" if text else path, body, headers)
            answer = link.getresponse()
            return answer.status, answer.read()


class MinIO(S3Server):
    name = "minio"
    package = "minio-server=2025.01.20.14.49.07"

    def command(self) -> list[str]:
        return [str(self.programs / "minio"), "server", "data", "--address", f"{HOST}:{self.port}"]

    def variables(self) -> dict[str, str]:
        return {"MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY,
                "MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off"}


class SeaweedFS(S3Server):
    name = "seaweedfs"
    package = "seaweedfs=4.18"

    def command(self) -> list[str]:
        names = ["s3.port", "s3.port.grpc", *(f"{part}.port{kind}" for kind in ("", ".grpc")
                                              for part in ("master", "volume", "filer"))]
        ports = zip(names, [self.port, *self.other_ports], strict=True)
        return [str(self.programs / "weed"), "server", "-dir=data", f"-ip={HOST}",
                f"-ip.bind={HOST}", "-s3", f"-s3.ip.bind={HOST}", "-s3.port.iceberg=0",
                "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=1000",
                "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
                "-s3.localSocket=s3.sock", *(f"-{name}={port}" for name, port in ports)]

    def variables(self) -> dict[str, str]:
        return {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}


class Garage(S3Server):
    name = "garage"
    package = "garage=2.2.0"

    def command(self) -> list[str]:
        rpc = f"{HOST}:{self.other_ports[0]}"
        (self.directory / "garage.toml").write_text(f"""
            metadata_dir = "meta"
            data_dir = "data"
            db_engine = "sqlite"
            replication_factor = 1
            rpc_bind_addr = "{rpc}"
            rpc_public_addr = "{rpc}"
            rpc_secret = "{SECRET_KEY}"
            [s3_api]
            s3_region = "{REGION}"
            api_bind_addr = "{HOST}:{self.port}"
            """)
        return [str(self.programs / "garage"), "-c", "garage.toml", "server"]

    def garage(self, *arguments: str, statuses: tuple[int, ...] = (0,)) -> str:
        return str(succeed(str(self.programs / "garage"), "-c", "garage.toml", *arguments,
                           cwd=self.directory, statuses=statuses))

    def configure(self) -> None:
        status = eventually(lambda: self.garage("status", statuses=(0, 1)), "Garage", 120, 0.2)
        if "NO ROLE" not in status:
            return
        node = self.garage("node", "id", "--quiet").partition("@")[0]
        self.garage("layout", "assign", "--zone", "test", "--capacity", "10G", node)
        self.garage("layout", "apply", "--version", "1")
        self.garage("key", "import", "--yes", ACCESS_KEY, SECRET_KEY)
        self.garage("key", "allow", "--create-bucket", ACCESS_KEY)


SERVERS = {each.name: each for each in (MinIO, SeaweedFS, Garage)}


class Bucket:
    """One bucket of a server, as its owner sees it."""

    def __init__(self, server: S3Server, name: str) -> None:
        self.server = server
        self.name = name

    def url(self, prefix: str = "mesh") -> str:
        return f"s3://{self.name}/{prefix}"

    def env(self, endpoint: str | None = None) -> dict[str, str]:
        """Returns the variables with which a program reaches the server, or a relay before it."""
        return {"AWS_ENDPOINT_URL": endpoint or self.server.endpoint, "AWS_REGION": REGION,
                "AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}

    def call(self, method: str, key: str, query: dict[str, str] | None = None,
             body: bytes = b"") -> bytes:
        path = f"/{self.name}/{key}" if key else f"/{self.name}"
        status, answer = self.server.request(method, path, query, body)
        assert status in (200, 204), f"{method} {path}: {status} {answer[:1000]!r}"
        return answer

    def get(self, key: str) -> bytes:
        return self.call("GET", key)

    def put(self, key: str, body: bytes) -> None:
        self.call("PUT", key, body=body)

    def delete(self, key: str) -> None:
        self.call("DELETE", key)

    def sizes(self, prefix: str = "") -> dict[str, int]:
        """Returns the size of each object whose key starts with `prefix`."""
        query = {"list-type": "2", "prefix": prefix}
        found = {}
        while True:
            page = ElementTree.fromstring(self.call("GET", "", query))
            for each in page.iterfind("{*}Contents"):
                found[each.findtext("{*}Key", "")] = int(each.findtext("{*}Size", ""))
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")
