# SPDX-License-Identifier: Apache-2.0
"""Adds the riders for returned paths, returned exceptions and stray text to a submission.

Most calls need none, and must keep their tasks. So a call may get such a rider only after it
has failed without it. The rider travels in the command line, because the call's documents cannot be
written again by then: their values may have changed.
"""

from __future__ import annotations

import inspect
from typing import Any

from .riders import framing, paths, returned_errors

# These are the names of their modules on a node.
PATHS, EXCEPTIONS, FRAMING = "vcp_paths", "vcp_exceptions", "vcp_framing"
RIDERS = {PATHS: paths, EXCEPTIONS: returned_errors, FRAMING: framing}


def with_rider(body: dict[str, Any], name: str) -> dict[str, Any]:
    option, command, *rest = body["argv"]
    module = f"sys.modules.setdefault({name!r}, type(sys)({name!r}))"
    definition = f"import sys\nexec({inspect.getsource(RIDERS[name])!r}, vars({module}))\n"
    return {**body, "argv": [option, definition + command, *rest, name]}
