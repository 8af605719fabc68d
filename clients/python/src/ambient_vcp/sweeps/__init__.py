# SPDX-License-Identifier: Apache-2.0
"""Parameter sweeps: their tasks, their table of results, and retrying their stages."""
