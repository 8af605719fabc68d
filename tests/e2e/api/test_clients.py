# SPDX-License-Identifier: Apache-2.0
"""Stock generators turn /openapi.json into clients, and each client is run against a server.

The generators are downloaded once from PyPI and npm into the project's cache.
"""

import json
import re
import shutil
import sys
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.document import Document
from harness.expect import status
from harness.tools.packages import CACHE, installed, run
from harness.tools.typescript import compile_with_api

SESSIONS = Path(__file__).parents[1] / "clients"
PYTHON = ["openapi-python-client==0.29.1", "openapi-generator-cli==7.29.0", "pydantic==2.14.4",
          "urllib3==2.8.1", "python-dateutil==4.0.0", "typing-extensions==4.16.0"]


@pytest.fixture(scope="session")
def python():
    """The bin directory of a virtual environment with the two generators."""
    place = CACHE / "clients" / "python"
    return installed(place, PYTHON, [sys.executable, "-m", "venv", "."],
                     [place / "bin" / "pip", "install", "--quiet", *PYTHON]) / "bin"


@pytest.fixture
def session(start_daemon, tmp_path):
    """Starts a server. Returns its OpenAPI file and the arguments for a client script."""
    daemon = start_daemon(args=["--local-slots", 2])
    document = tmp_path / "openapi.json"
    document.write_bytes(status(daemon.anonymous.get("/openapi.json"), 200).body)
    tasks.upload(daemon.admin, modules.echo())
    module = daemon.admin.items("modules")[0]["module_id"]
    binary = tmp_path / "echo.wasm"
    binary.write_bytes(daemon.admin.get(f"modules/{module}/content").body)
    return document, [daemon.url, daemon.admin_token, binary]


def works(ran):
    assert ran.returncode == 0 and ran.stdout.endswith("works\n"), ran.stdout + ran.stderr


def request_types(operation):
    return tuple(operation.get("requestBody", {}).get("content", {}))


def media_type_pairs(document):
    """Returns each combination of the types that an operation takes and the type that it sends."""
    return {(request_types(operation), next(iter(response.get("content", [""]))))
            for operations in document["paths"].values() for operation in operations.values()
            for code, response in operation["responses"].items() if code.startswith("2")}


def test_openapi_python_client(python, session, tmp_path):
    document, told = session
    made = run(python / "openapi-python-client", "generate", "--path", document, "--meta", "none",
               "--output-path", tmp_path / "vcp")
    assert made.returncode == 0, made
    # The generator leaves out the request types that it does not know, and sends plain bytes.
    warnings = re.findall(r"^(?:WARNING|ERROR).*\s+(.*)", made.stdout + made.stderr, re.M)
    assert [each for each in warnings if not each.startswith("Unsupported content type")] == []
    described = json.loads(document.read_text())
    pairs = media_type_pairs(described)
    assert all({"application/json", "application/octet-stream"} & set(taken)
               for taken, _ in pairs if taken)

    script = shutil.copy(SESSIONS / "openapi_python_client.py", tmp_path)
    ran = run(python / "python", script, *told, cwd=tmp_path)
    works(ran)
    find = Document(described).operation
    called = {(request_types(find(method, path)[0]), media_type)
              for method, path, media_type in map(json.loads, ran.stdout.splitlines()[:-1])}
    assert called == pairs


@pytest.mark.costly
def test_openapi_generator(python, session, tmp_path):
    assert shutil.which("java"), "openapi-generator needs Java: run scripts/install-dependencies"
    document, told = session
    made = run(python / "openapi-generator-cli", "generate", "-i", document, "-g", "python", "-o",
               tmp_path, "--package-name", "vcp")
    assert made.returncode == 0, made.stdout + made.stderr
    script = shutil.copy(SESSIONS / "openapi_generator.py", tmp_path)
    works(run(python / "python", script, *told))


def test_openapi_typescript(session, tmp_path):
    document, told = session
    compile_with_api(Path(shutil.copy(SESSIONS / "openapi_typescript.ts", tmp_path)), document)
    works(run("node", "openapi_typescript.js", *told, cwd=tmp_path))
