# SPDX-License-Identifier: Apache-2.0
"""Imports pandas for the snapshot of Python 3.13, whose frozen modules have the names of files."""

import pandas.io.formats.csvs
import pandas.io.formats.string  # noqa: F401
from dateutil.parser import DEFAULTPARSER

# A year with two digits is the one nearest to the present, which the sandbox's clock does not know.
DEFAULTPARSER.info._year, DEFAULTPARSER.info._century = 2026, 2000
