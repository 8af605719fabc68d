# SPDX-License-Identifier: Apache-2.0
"""Sends inputs and files to the coordinator, each only once and never from one large buffer."""
