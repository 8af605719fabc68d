# SPDX-License-Identifier: Apache-2.0
"""Submits tasks with their inputs and files, and waits for their answers."""
