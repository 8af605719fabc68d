# SPDX-License-Identifier: Apache-2.0
"""Adds the rider for paths to a submission.

Many calls use paths without returning one, and must keep their tasks. So a call gets the rider only
on request, or after it has failed without it. It travels in the command line, because the call's
documents cannot be written again by then: their values may have changed.
"""

from __future__ import annotations

import inspect
from typing import Any

from ..base.released_words import reports_returned_path
from ..tasks.answers import TaskInfo
from .riders import paths

INSTALLER = "vcp_paths"


def needs_rider(failed: TaskInfo, body: dict[str, Any]) -> bool:
    return INSTALLER not in body["argv"] and reports_returned_path(failed.shown_log)


def with_rider(body: dict[str, Any]) -> dict[str, Any]:
    option, command, *rest = body["argv"]
    module = f"sys.modules.setdefault({INSTALLER!r}, type(sys)({INSTALLER!r}))"
    definition = f"import sys\nexec({inspect.getsource(paths)!r}, vars({module}))\n"
    return {**body, "argv": [option, definition + command, *rest, INSTALLER]}
