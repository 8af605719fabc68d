# SPDX-License-Identifier: Apache-2.0
"""Programs and nodes for the tests and benchmarks of tasks with checkpoints."""
