# SPDX-License-Identifier: Apache-2.0
"""How code and values travel between a caller and the nodes that run its functions."""
