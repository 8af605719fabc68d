# SPDX-License-Identifier: Apache-2.0
"""A site's part in secure aggregation. Users import it as `ambient_vcp.secure`."""
