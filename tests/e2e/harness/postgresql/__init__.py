# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL servers, and coordinators that share one."""
