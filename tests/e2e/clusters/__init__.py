# SPDX-License-Identifier: Apache-2.0
"""Tests of demand, the launcher and the Helm chart, and the clusters that they run on."""
