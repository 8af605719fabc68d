# SPDX-License-Identifier: Apache-2.0
"""The page at /join, as a visitor sees and operates it."""

import json
from typing import Any

from harness.tools.webdriver import Driver
from harness.wait import eventually

PATIENCE_SEC = 120


class JoinPage:
    """One tab of a browser. Each method brings it to the front."""

    def __init__(self, driver: Driver, first_tab: str, link: str) -> None:
        self.driver = driver
        self.first_tab = first_tab
        driver("SwitchToWindow", handle=first_tab)
        self.handle = driver("NewWindow", type="tab")["handle"]
        self.is_open = True
        self.open(link)

    def command(self, name: str, **parameters: Any) -> Any:
        self.driver("SwitchToWindow", handle=self.handle)
        return self.driver(name, **parameters)

    def open(self, link: str) -> None:
        self.command("Navigate", url="about:blank")
        self.command("Navigate", url=link)

    def reload(self) -> None:
        self.command("Refresh")

    def hide(self) -> None:
        self.driver("SwitchToWindow", handle=self.first_tab)

    def close(self) -> None:
        if self.is_open:
            self.command("CloseWindow")
            self.driver("SwitchToWindow", handle=self.first_tab)
        self.is_open = False

    def run(self, script: str) -> Any:
        """Runs the body of an asynchronous function in the page, and returns its value."""
        return self.command("ExecuteScript", script=f"return (async () => {{{script}}})()", args=[])

    def text(self) -> str:
        return str(self.run("return document.body?.innerText ?? ''"))

    def sees(self, text: str) -> None:
        try:
            eventually(lambda: text in self.text(), repr(text), PATIENCE_SEC, 0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}; the page shows:\n{self.text()}") from None

    def click(self, label: str) -> None:
        self.sees(label)
        path = f"//*[self::button or self::summary][normalize-space()='{label}']"
        self.command("ElementClick", id=self.command("FindElement", using="xpath", value=path))

    def set(self, field: str, value: object) -> None:
        self.run(f"""const field = document.getElementById("{field}");
            field.value = {json.dumps(value)};
            field.dispatchEvent(new Event("change"));""")

    def start(self, name: str = "") -> None:
        """Presses Start, and waits until the node takes tasks."""
        self.sees("Start")
        if name:
            self.set("name", name)
        self.click("Start")
        self.sees("Taking tasks")

    def downloads(self) -> list[str]:
        """Returns the addresses of all requests since the page was loaded."""
        return list(self.run("return performance.getEntriesByType('resource').map(e => e.name)"))
