# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for a coordinator, and for the network in front of one."""
