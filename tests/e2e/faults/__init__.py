# SPDX-License-Identifier: Apache-2.0
"""Support for test_database_faults.py: the mesh under test, its operations, and the faults."""
