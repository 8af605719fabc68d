# SPDX-License-Identifier: Apache-2.0
"""Stands in for the C part of multiprocessing, so that process pools can be imported."""
