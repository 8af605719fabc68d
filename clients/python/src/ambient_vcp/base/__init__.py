# SPDX-License-Identifier: Apache-2.0
"""Errors, tables and progress bars, which all other parts use."""
