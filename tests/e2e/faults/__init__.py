# SPDX-License-Identifier: Apache-2.0
"""The parts of test_database_faults.py: a mesh to try things on, its operations, and the faults."""
