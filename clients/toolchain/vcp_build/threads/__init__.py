# SPDX-License-Identifier: Apache-2.0
"""Lets a program's threads take turns. docs/internals/threads.md explains how."""
