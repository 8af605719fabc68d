# SPDX-License-Identifier: Apache-2.0
"""How code and values travel between a caller and the nodes that run its functions.

docs/internals/python-calls.md describes the format. The modules that `runtime` lists also run on
nodes and are part of the interpreters, so a change to them changes the hashes in `interpreter`.
"""
