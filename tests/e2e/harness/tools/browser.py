# SPDX-License-Identifier: Apache-2.0
"""Drives a real browser on a server's web page."""

import shutil

import pytest
from selenium import webdriver
from selenium.common.exceptions import (
    ElementClickInterceptedException,
    NoSuchElementException,
    StaleElementReferenceException,
)
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import Select

from harness.wait import Deadline, eventually

PHONE = (360, 740)
PATIENCE_SEC = 60


def start_browser():
    """Starts headless Chromium."""
    driver = shutil.which("chromedriver")
    if driver is None:
        pytest.fail("chromedriver is missing: run scripts/install-dependencies")
    options = webdriver.ChromeOptions()
    for argument in ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage",
                     "--window-size=1280,900", "--disable-background-networking",
                     "--disable-gpu"]:
        options.add_argument(argument)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    browser = webdriver.Chrome(service=Service(driver), options=options)
    browser.set_script_timeout(300)
    return browser


class Page:
    """The web page of one server, as a user sees and operates it."""

    def __init__(self, driver, server):
        self.driver = driver
        self.server = server

    def open(self, view=""):
        """Opens a view by its address, and waits until it has its data."""
        self.driver.execute_async_script("""
            const [hash, done] = arguments;
            const check = () =>
                document.querySelector("main:not([aria-busy]) h1") ? done() : setTimeout(check, 20);
            if (location.hash === hash) return check();
            addEventListener("hashchange", check, {once: true});
            location.hash = hash;""", f"#/{view}")

    def sign_in(self, token):
        self.visit(f"{self.server.url}/")
        self.fill("Token", token)
        self.click("Sign in")

    def visit(self, url):
        """Loads an address of the server without being signed in."""
        self.driver.get(f"{self.server.url}/web/icon.svg")
        self.driver.execute_script("sessionStorage.clear()")
        self.driver.get(url)

    def until(self, condition, what, timeout=PATIENCE_SEC):
        """Waits for a condition on elements that the page may replace at any time."""
        def attempt():
            try:
                return condition()
            except (NoSuchElementException, StaleElementReferenceException,
                    ElementClickInterceptedException):
                return False
        try:
            return eventually(attempt, what, timeout, 0.1)
        except Deadline as error:
            raise Deadline(f"{error}; the page shows:\n{self.text('body')}") from None

    def sees(self, text, where="main", timeout=PATIENCE_SEC):
        """Waits until the text is visible."""
        self.until(lambda: text in self.text(where), f"{text!r} on the page", timeout)

    def loses(self, text):
        """Waits until the text is gone."""
        self.until(lambda: text not in self.text(), f"no {text!r} on the page")

    def text(self, where="main"):
        return self.driver.find_element(By.CSS_SELECTOR, where).text

    def click(self, name):
        """Clicks the button or the link with this text."""
        path = f"//*[self::button or self::a][normalize-space()='{name}']"
        self.until(lambda: self.find(path, name).click() or True, f"a click on {name}")

    def confirm(self, name):
        """Clicks a button of the dialog, and waits until the dialog has closed."""
        self.click(name)
        self.until(lambda: self.count("dialog") == 0, "the end of the dialog")

    def save(self, name, path):
        """Clicks a button that downloads a file with the name of `path`, and returns `path`."""
        self.driver.execute_cdp_cmd("Browser.setDownloadBehavior",
                                    {"behavior": "allow", "downloadPath": str(path.parent)})
        self.click(name)
        self.until(lambda: path.exists() and path.stat().st_size, f"the download of {path.name}")
        return path

    def drop(self, *paths):
        """Drags files and folders from the desktop onto the page."""
        dragged = {"items": [], "files": [str(path) for path in paths], "dragOperationsMask": 1}
        for step in ["dragEnter", "dragOver", "drop"]:
            self.driver.execute_cdp_cmd("Input.dispatchDragEvent",
                                        {"type": step, "x": 300, "y": 80, "data": dragged})

    def find(self, path, name):
        """Waits for an element. While a dialog is open, only its own elements count."""
        usable = f"{path}[ancestor::dialog or not(//dialog)]"
        return self.until(lambda: self.driver.find_element(By.XPATH, usable), f"{name} on the page")

    def row(self, text):
        """Returns the words of the table row that contains the text."""
        row = self.until(lambda: self.find(f"//tbody/tr[contains(., '{text}')]", text).text, text)
        return " ".join(row.split())

    def copyable(self, label):
        return self.find(f"//pre[@aria-label='{label}']", label).text

    def field(self, label):
        path = f"//label[starts-with(normalize-space(), '{label}')]"
        found = self.find(path, label)
        named = found.get_attribute("for")
        return self.driver.find_element(By.ID, named) if named else found.find_element(
            By.CSS_SELECTOR, "input, select, textarea")

    def fill(self, label, text):
        field = self.field(label)
        field.clear() if field.get_attribute("type") != "file" else None
        field.send_keys(str(text))

    def choose(self, label, option):
        Select(self.field(label)).select_by_visible_text(option)

    def count(self, selector):
        return len(self.driver.find_elements(By.CSS_SELECTOR, selector))

    def complaints(self):
        """Returns the errors in the browser's console, except for failed requests."""
        return [entry["message"] for entry in self.driver.get_log("browser")
                if entry["level"] == "SEVERE" and "Failed to load resource" not in entry["message"]]

    def narrow(self):
        """Emulates the screen of a phone."""
        width, height = PHONE
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": True})

    def widen(self):
        self.driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
