# SPDX-License-Identifier: Apache-2.0
"""How code and values travel between a caller and the nodes that run its functions.

docs/internals/python-calls.md describes the format. The modules that `runtime` lists also run on
nodes, where every import adds to the cost of a call, so they import as late as they can.
"""
