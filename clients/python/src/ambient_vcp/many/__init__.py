# SPDX-License-Identifier: Apache-2.0
"""Runs many calls: `map`, and the executor."""
