# SPDX-License-Identifier: Apache-2.0
"""The transparency log as a third party sees it: an independent verifier, and witnesses."""
