# SPDX-License-Identifier: Apache-2.0
"""Imports pandas for the interpreter's snapshot."""

import pandas
import pandas.io.formats.csvs
import pandas.io.formats.string
from dateutil.parser import DEFAULTPARSER
from pandas.util import _exceptions

# pandas attributes a warning to the first caller whose file is outside its folder.
pandas.__file__ = "<frozen>/pandas/__init__.py"
_exceptions._pkg_dir, _exceptions._test_dir = "<frozen pandas", "<frozen pandas.tests"

# A year with two digits is the one nearest to the present, which the sandbox's clock does not know.
DEFAULTPARSER.info._year, DEFAULTPARSER.info._century = 2026, 2000
