# SPDX-License-Identifier: Apache-2.0
"""Stock generators turn /openapi.json into clients, and each client is run against a server.

The generators are downloaded once from PyPI and npm into the project's cache.
"""

import shutil
import sys
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import status
from harness.tools.packages import CACHE, installed, run

SESSIONS = Path(__file__).parents[1] / "clients"
PYTHON = ["openapi-python-client==0.29.1", "openapi-generator-cli==7.26.0", "pydantic==2.14.4",
          "urllib3==2.8.1", "python-dateutil==2.9.0.post0", "typing-extensions==4.16.0"]
NODE = ["openapi-typescript@7.13.0", "openapi-fetch@0.17.0", "typescript@5.9.3",
        "@types/node@20.19.0"]


@pytest.fixture(scope="session")
def python():
    """The bin directory of a virtual environment with the two generators."""
    place = CACHE / "clients" / "python"
    return installed(place, PYTHON, [sys.executable, "-m", "venv", "."],
                     [place / "bin" / "pip", "install", "--quiet", *PYTHON]) / "bin"


@pytest.fixture(scope="session")
def node():
    return installed(CACHE / "clients" / "node", NODE,
                     ["npm", "install", "--silent", "--prefix", ".", *NODE])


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


def test_openapi_python_client(python, session, tmp_path):
    document, told = session
    made = run(python / "openapi-python-client", "generate", "--path", document, "--meta", "none",
               "--output-path", tmp_path / "vcp")
    assert made.returncode == 0 and "will not be generated" not in made.stderr + made.stdout, made
    script = shutil.copy(SESSIONS / "openapi_python_client.py", tmp_path)
    works(run(python / "python", script, *told))


@pytest.mark.costly
def test_openapi_generator(python, session, tmp_path):
    assert shutil.which("java"), "openapi-generator needs Java: run scripts/install-dependencies"
    document, told = session
    made = run(python / "openapi-generator-cli", "generate", "-i", document, "-g", "python", "-o",
               tmp_path, "--package-name", "vcp")
    assert made.returncode == 0, made.stdout + made.stderr
    script = shutil.copy(SESSIONS / "openapi_generator.py", tmp_path)
    works(run(python / "python", script, *told))


def test_openapi_typescript(node, session, tmp_path):
    document, told = session
    programs = node / "node_modules" / ".bin"
    (tmp_path / "node_modules").symlink_to(node / "node_modules")
    made = run(programs / "openapi-typescript", document, "-o", "vcp.d.ts", cwd=tmp_path)
    assert made.returncode == 0, made.stderr
    shutil.copy(SESSIONS / "openapi_typescript.ts", tmp_path)
    compiled = run(programs / "tsc", "--strict", "--module", "nodenext", "--target", "es2022",
                   "--skipLibCheck", "--types", "node", "openapi_typescript.ts", cwd=tmp_path)
    assert compiled.returncode == 0, compiled.stdout
    works(run("node", "openapi_typescript.js", *told, cwd=tmp_path))
