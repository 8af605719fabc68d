# SPDX-License-Identifier: Apache-2.0
"""Containers that boot Debian with a real systemd, for the tests of the packages."""
