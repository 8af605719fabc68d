# SPDX-License-Identifier: Apache-2.0
"""Finds the coordinator, decides whether to trust it, and sends it requests."""
