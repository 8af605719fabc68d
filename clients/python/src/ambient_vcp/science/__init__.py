# SPDX-License-Identifier: Apache-2.0
"""Recreates the objects of SciPy and scikit-learn that a node returns.

A node may lie in every attribute. So only the classes in `catalog` are created, and whatever their
methods hand to compiled code is checked first, or computed again here.
"""
