# SPDX-License-Identifier: Apache-2.0
"""Code that runs on nodes, and travels only with the calls that need it.

Unlike `calls`, these modules are in no interpreter, so they can change while published interpreters
keep working. A node compiles one for each call. They must not import each other.
"""
