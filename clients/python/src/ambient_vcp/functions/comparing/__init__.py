# SPDX-License-Identifier: Apache-2.0
"""The option `compare`, which also runs the first calls of each function on this machine.

`comparer` chooses the calls. Each gets a `frozen_process` and a `workspace` when it is sent. Once a
node has answered, `comparison` has that process make a `local_run`, and looks for `differences`.
"""
