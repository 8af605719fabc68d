# SPDX-License-Identifier: Apache-2.0
"""Drives a real browser on a server's web page."""

import shutil

import pytest
from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import Select

from harness.wait import eventually

PHONE = (360, 740)


def start_browser():
    """Starts headless Chromium."""
    driver = shutil.which("chromedriver")
    if driver is None:
        pytest.fail("chromedriver is missing: run scripts/install-dependencies")
    options = webdriver.ChromeOptions()
    for argument in ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage",
                     "--window-size=1280,900"]:
        options.add_argument(argument)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=Service(driver), options=options)


class Page:
    """The web page of one server, as a user sees and operates it."""

    def __init__(self, driver, server):
        self.driver = driver
        self.server = server

    def open(self, view=""):
        """Opens a view by its address."""
        self.driver.get(f"{self.server.url}/#/{view}")

    def sign_in(self, token):
        self.driver.get("about:blank")
        self.driver.get(f"{self.server.url}/")
        self.driver.execute_script("sessionStorage.clear()")
        self.driver.refresh()
        self.fill("Token", token)
        self.click("Sign in")

    def sees(self, text, where="main", timeout=15.0):
        """Waits until the text is visible."""
        def readable():
            try:
                return text in self.driver.find_element(By.CSS_SELECTOR, where).text
            except StaleElementReferenceException:
                return False
        eventually(readable, f"{text!r} on the page", timeout)

    def text(self, where="main"):
        return self.driver.find_element(By.CSS_SELECTOR, where).text

    def click(self, name):
        """Clicks the button or the link with this text."""
        path = f"//*[self::button or self::a][normalize-space()='{name}']"
        self.find(path, name).click()

    def find(self, path, name):
        found = eventually(lambda: self.driver.find_elements(By.XPATH, path), f"{name} on the page")
        return found[0]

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
            "width": width, "height": height, "deviceScaleFactor": 2, "mobile": True})

    def widen(self):
        self.driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})

    def overflow(self):
        """Returns the number of pixels by which the page is wider than the screen."""
        return self.driver.execute_script(
            "return document.documentElement.scrollWidth - document.documentElement.clientWidth")
