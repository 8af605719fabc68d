# SPDX-License-Identifier: Apache-2.0
"""Differential privacy for each record. `ambient_vcp.privacy` has the public names."""
