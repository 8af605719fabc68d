# SPDX-License-Identifier: Apache-2.0
"""Gets the OpenAPI document from vcpd, for the files that are generated from it."""

import json
import os
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

Schema = dict[str, Any]


def served_document(bin_dir: Path) -> Schema:
    """Starts a vcpd with the default settings on loopback, and returns its document."""
    environment = {name: text for name, text in os.environ.items() if not name.startswith("VCP_")}
    with tempfile.TemporaryDirectory() as data:
        command = [str(bin_dir / "vcpd"), "--data-dir", data, "--listen", "127.0.0.1:0"]
        command += ["--log-level", "warn"]
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as vcpd:
            try:
                url = vcpd.stdout.readline().removeprefix("listening on ") if vcpd.stdout else ""
                if not url:
                    sys.exit("vcpd did not start")
                direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                with direct.open(f"{url.strip()}/openapi.json", timeout=60) as response:
                    return dict(json.load(response))
            finally:
                vcpd.kill()
