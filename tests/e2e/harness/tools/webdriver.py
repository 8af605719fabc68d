# SPDX-License-Identifier: Apache-2.0
"""The few WebDriver commands that work in both Chromium and Firefox.

Debian has no geckodriver, so this speaks Firefox's own protocol, Marionette.
"""

import contextlib
import json
import os
import signal
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.remote.command import Command

from harness.wait import eventually

# Browsers resolve this name to 127.0.0.1 and no other name, but do not treat it as this machine.
OTHER_MACHINE = "mesh.test"

# Takes a command's name in Marionette and its parameters, and returns its value.
Driver = Callable[..., Any]

CHROMIUM_COMMANDS = {
    "Navigate": Command.GET,
    "Refresh": Command.REFRESH,
    "ExecuteScript": Command.W3C_EXECUTE_SCRIPT,
    "NewWindow": Command.NEW_WINDOW,
    "SwitchToWindow": Command.SWITCH_TO_WINDOW,
    "GetWindowHandle": Command.W3C_GET_CURRENT_WINDOW_HANDLE,
    "CloseWindow": Command.CLOSE,
    "FindElement": Command.FIND_ELEMENT,
    "ElementClick": Command.CLICK_ELEMENT,
    "ElementSendKeys": Command.SEND_KEYS_TO_ELEMENT,
}
CHROMIUM_FLAGS = [
    "--headless=new",
    "--no-sandbox",
    "--disable-dev-shm-usage",
    "--no-proxy-server",
    f"--host-resolver-rules=MAP {OTHER_MACHINE} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
]
# The driver would otherwise treat hidden tabs better than a visitor's browser does.
UNWANTED_CHROMIUM_FLAGS = [
    "disable-background-timer-throttling",
    "disable-backgrounding-occluded-windows",
]
FIREFOX_SETTINGS = {
    "marionette.port": 0,
    "network.proxy.type": 0,
    "network.dns.disabled": True,
    "network.dns.localDomains": OTHER_MACHINE,
}


def open_driver() -> contextlib.AbstractContextManager[Driver]:
    """Starts the browser of VCP_TEST_BROWSER, or Chromium.

    It goes past warnings about certificates, as a visitor can.
    """
    return {"chromium": _chromium, "firefox": _firefox}[
        os.environ.get("VCP_TEST_BROWSER", "chromium")
    ]()


@contextlib.contextmanager
def _chromium() -> Iterator[Driver]:
    options = webdriver.ChromeOptions()
    for flag in CHROMIUM_FLAGS:
        options.add_argument(flag)
    options.add_experimental_option("excludeSwitches", UNWANTED_CHROMIUM_FLAGS)
    options.accept_insecure_certs = True
    with webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options) as browser:

        def execute(command: str, **parameters: Any) -> Any:
            value = browser.execute(CHROMIUM_COMMANDS[command], parameters)["value"]
            return value.id if command == "FindElement" else value

        yield execute


@contextlib.contextmanager
def _firefox() -> Iterator[Driver]:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        settings = [f'user_pref("{k}", {json.dumps(v)});' for k, v in FIREFOX_SETTINGS.items()]
        Path(profile, "user.js").write_text("\n".join(settings))
        process = subprocess.Popen(
            ["firefox-esr", "--headless", "--no-remote", "--marionette", "--profile", profile],
            env={**os.environ, "HOME": profile},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            process_group=0,
        )
        try:
            announced = Path(profile, "MarionetteActivePort")
            port = eventually(lambda: announced.exists() and announced.read_text(), "Firefox", 300)
            with socket.create_connection(("127.0.0.1", int(port)), timeout=300) as connection:
                yield _marionette(connection)
        finally:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def _marionette(connection: socket.socket) -> Driver:
    incoming = connection.makefile("rb")

    def receive() -> Any:
        length = b"".join(iter(lambda: incoming.read(1) or b":", b":"))
        return json.loads(incoming.read(int(length)))

    def execute(command: str, **parameters: Any) -> Any:
        message = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        connection.sendall(b"%d:%b" % (len(message), message))
        _, _, error, result = receive()
        assert error is None, error
        value = result.get("value", result) if isinstance(result, dict) else result
        return next(iter(value.values())) if command == "FindElement" else value

    receive()
    execute("NewSession", acceptInsecureCerts=True)
    return execute
