# SPDX-License-Identifier: Apache-2.0
"""Writes the keys, proofs and witnesses of this folder into the corpus that the argument names."""

import base64
import json
import sys
from pathlib import Path

for path in Path(__file__).parent.glob("*/proofs.json"):
    for circuit, files in json.loads(path.read_text()).items():
        for name, content in files.items():
            seed = Path(sys.argv[1], f"{path.parent.name}-{circuit}-{name}")
            if isinstance(content, str):
                seed.write_bytes(base64.b64decode(content))
            elif isinstance(content, dict):
                seed.write_text(json.dumps(content if name == "key" else {name: content}))
