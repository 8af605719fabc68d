# SPDX-License-Identifier: Apache-2.0
"""A pytest plugin that fails a run which uses a file that its part claims not to read.

scripts/test lists those files in the one that VCP_UNREAD names. The plugin sees what this process
opens, imports, or passes to another program, but not what that program then finds by itself.
"""

import os
import sys
from pathlib import Path
from typing import Any

import pytest

from harness.verdicts import record_finding

ROOT = Path(__file__).resolve().parents[2]


def pytest_configure(config: pytest.Config) -> None:
    if listing := os.environ.get("VCP_UNREAD"):
        config.pluginmanager.register(Watcher(Path(listing).read_text().splitlines()))


class Watcher:
    def __init__(self, unread: list[str]) -> None:
        self.unread = {str(ROOT / name) for name in unread}
        self.used: set[str] = set()
        sys.addaudithook(self.hear)

    def hear(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            self.note(arguments[0])
        elif event == "subprocess.Popen":
            for word in arguments[1]:
                self.note(word)

    def note(self, path: object) -> None:
        if isinstance(path, str | Path) and os.path.isabs(path):
            self.used |= self.unread & {os.path.normpath(path)}

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        # Python does not open a module's source if it has the bytecode.
        for module in list(sys.modules.values()):
            self.note(getattr(module, "__dict__", {}).get("__file__"))
        if self.used:
            names = ", ".join(sorted(os.path.relpath(path, ROOT) for path in self.used)[:20])
            problem = f"the tests read {names}, which scripts/steps.sh says this part does not"
            print(f"\nFAILED: {problem}")
            record_finding(problem)
            session.exitstatus = pytest.ExitCode.TESTS_FAILED
