# SPDX-License-Identifier: Apache-2.0
"""Takes the examples out of the manual's pages and runs them."""
