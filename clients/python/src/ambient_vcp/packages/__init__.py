# SPDX-License-Identifier: Apache-2.0
"""Brings pure-Python packages into the sandbox.

`resolver` finds their files, `repairs` adapts a few, `archive` packs and compiles them, `bundle`
caches the archives, and `loader` unpacks them in a task. `vcp` embeds these modules and starts them
through `command`, so only `remote` may import the client's dependencies, or more of the client than
`interpreter`.
"""
