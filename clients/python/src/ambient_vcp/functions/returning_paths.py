# SPDX-License-Identifier: Apache-2.0
"""Adds the rider for paths to a submission.

Many calls use paths without returning one, and must keep their tasks. So a call gets the rider only
on request, or after it has failed without it. It travels in the command line, because the call's
documents cannot be written again by then: their values may have changed.
"""

from __future__ import annotations

import inspect
import re
from typing import Any

from ..tasks.answers import TaskInfo
from .riders import paths

INSTALLER = "vcp_paths"
FAILURE = re.compile(r"^TypeError: a [\w.]*Path cannot be returned", re.MULTILINE)


def needs_rider(failed: TaskInfo, body: dict[str, Any]) -> bool:
    return INSTALLER not in body["argv"] and FAILURE.search(failed.shown_log) is not None


def with_rider(body: dict[str, Any]) -> dict[str, Any]:
    option, command, *rest = body["argv"]
    module = f"sys.modules.setdefault({INSTALLER!r}, type(sys)({INSTALLER!r}))"
    definition = f"import sys\nexec({inspect.getsource(paths)!r}, vars({module}))\n"
    return {**body, "argv": [option, definition + command, *rest, INSTALLER]}
