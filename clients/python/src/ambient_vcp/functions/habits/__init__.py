# SPDX-License-Identifier: Apache-2.0
"""Warns of habits that work on the caller's machine but give other results on a node, such as
seeding from the clock. These modules guess from names, so they cannot find every case."""
