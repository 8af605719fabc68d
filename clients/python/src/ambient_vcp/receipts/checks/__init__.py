# SPDX-License-Identifier: Apache-2.0
"""Checks receipts by the rules of docs/reference/receipts.md. Nothing here uses the network."""
