# SPDX-License-Identifier: Apache-2.0
"""Checks the accessibility of a page with axe-core from npm."""

from .browser import Page
from .packages import CACHE, installed

PACKAGE = "axe-core@4.14.2"

RUN = """
    const [rules, done] = arguments;
    const options = {preload: false, resultTypes: ["violations"], ...(rules && {runOnly: rules})};
    const describe = ({id, nodes}) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`;
    axe.run(options).then((found) => done(found.violations.map(describe)), (e) => done([`${e}`]));
"""


def violations(page: Page, rules: list[str] | None = None) -> list[str]:
    """Returns the violations, of any severity, of the given rules or of all default ones."""
    if not page.driver.execute_script("return 'axe' in window"):
        place = installed(CACHE / "axe-core", [PACKAGE],
                          ["npm", "install", "--silent", "--prefix", ".", PACKAGE])
        page.driver.execute_script((place / "node_modules/axe-core/axe.min.js").read_text())
    return list(page.driver.execute_async_script(RUN, rules))
