# SPDX-License-Identifier: Apache-2.0
"""Reads shared_lists.json, which `vcp` embeds too."""

import json
import pkgutil
from typing import Any

_LISTS = json.loads(pkgutil.get_data(__name__, "shared_lists.json") or b"")

DEFAULT_MODELS: dict[str, str] = _LISTS["default_models"]
INTERPRETERS: dict[str, dict[str, Any]] = _LISTS["interpreters"]
READINGS: dict[str, list[str]] = _LISTS["readings"]
