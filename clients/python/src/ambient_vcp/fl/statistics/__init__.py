# SPDX-License-Identifier: Apache-2.0
"""Statistics of the sites' tables, computed in one ordinary round."""
