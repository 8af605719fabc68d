# SPDX-License-Identifier: Apache-2.0
"""The page that replays exported folders, opened from disk as a reviewer opens it."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.tools.webdriver import Driver
from harness.wait import eventually

PATIENCE_SEC = 900
EXIT_CODES = {"holds": 0, "fails": 1, "open": 3}

IS_IDLE = "return document.getElementById('stop').hidden"
FILL_IN = """
    document.getElementById("form").reset();
    for (const [id, text] of Object.entries(arguments[0])) document.getElementById(id).value = text;
"""
ADD_FILE_INPUT = """
    document.getElementById("files")?.remove();
    const input = Object.assign(document.createElement("input"), {type: "file", multiple: true});
    document.body.appendChild(input).id = "files";
"""
PASS_AS_FOLDER = """
    const {files} = document.getElementById("files");
    for (const [index, value] of arguments[0].entries()) {
        Object.defineProperty(files[index], "webkitRelativePath", {value});
    }
    document.getElementById("folder").files = files;
"""
INTERCEPT_SAVING = """
    window.HTMLAnchorElement.prototype.click = () => {};
    return new Promise((resolve) => {
        window.URL.createObjectURL = (blob) => resolve(blob.text());
        document.querySelector("#report button").click();
    });
"""
READ_LISTS = """
    const lines = (list) => [...list.querySelectorAll("li")].map((line) => line.innerText);
    const lists = [...document.querySelectorAll("#report section")];
    return lists.map((list) => [list.firstChild.innerText, lines(list).join("\\n")]);
"""


@dataclass
class Report:
    exit_code: int
    """The exit code of `vcp` that corresponds to the page's heading."""
    text: str
    lists: dict[str, str]

    @property
    def verdicts(self) -> tuple[int, int | None, int | None]:
        return self.exit_code, self.logged, self.replayed

    @property
    def logged(self) -> int | None:
        return self._count("Logged under your key")

    @property
    def replayed(self) -> int | None:
        return self._count("Replayed with an equal result")

    def _count(self, title: str) -> int | None:
        found = re.search(rf"{title}: ([\d,]+) of", self.text)
        return int(found[1].replace(",", "")) if found else None


class ReplayPage:
    def __init__(self, driver: Driver, file: Path) -> None:
        self.driver = driver
        driver("Navigate", url=file.as_uri())

    def replay(self, folder: Path, **fields: str) -> Report:
        self.start("#replay", folder, **fields)
        return self.report()

    def verify(self, folder: Path, **fields: str) -> Report:
        self.start("#verify", folder, **fields)
        return self.report()

    def start(self, button: str, folder: Path, **fields: str) -> None:
        """Clears the form, chooses a folder, fills in fields by their ids, and presses a button."""
        self.script(FILL_IN, fields)
        self._choose(folder)
        self.click(button)

    def report(self) -> Report:
        eventually(lambda: self.script(IS_IDLE), "a report", PATIENCE_SEC)
        assert self.text("#error") == ""
        state = self.script("return document.getElementById('outcome').className")
        return Report(EXIT_CODES[state], self.text("#report"), dict(self.script(READ_LISTS)))

    def saved_report(self) -> str:
        return str(self.script(INTERCEPT_SAVING))

    def sees(self, text: str, selector: str) -> None:
        eventually(lambda: text in self.text(selector), f"{text!r} on the page", PATIENCE_SEC)

    def text(self, selector: str) -> str:
        return str(self.script("return document.querySelector(arguments[0]).innerText", selector))

    def click(self, selector: str) -> None:
        self.script("document.querySelector(arguments[0]).click()", selector)

    def type(self, selector: str, text: str) -> None:
        element = self.driver("FindElement", using="css selector", value=selector)
        self.driver("ElementSendKeys", id=element, text=text)

    def script(self, script: str, *arguments: Any) -> Any:
        return self.driver("ExecuteScript", script=script, args=list(arguments))

    def _choose(self, folder: Path) -> None:
        if "Firefox" in self.script("return navigator.userAgent"):
            # Its driver can choose only files.
            files = [path for path in folder.rglob("*") if path.is_file() and not path.is_symlink()]
            self.script(ADD_FILE_INPUT)
            self.type("#files", "\n".join(map(str, files)))
            self.script(PASS_AS_FOLDER, [str(path.relative_to(folder.parent)) for path in files])
        else:
            self.type("#folder", str(folder))
        count = "return document.getElementById('folder').files.length"
        eventually(lambda: self.script(count), "the files of the folder", PATIENCE_SEC)
