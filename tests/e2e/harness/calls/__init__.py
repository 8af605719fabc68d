# SPDX-License-Identifier: Apache-2.0
"""Tools for testing how Python calls and their results are encoded."""
