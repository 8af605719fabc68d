# SPDX-License-Identifier: Apache-2.0
"""Third-party programs that the tests download, build or drive."""
