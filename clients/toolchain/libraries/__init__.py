# SPDX-License-Identifier: Apache-2.0
"""The Python parts of ./build."""
