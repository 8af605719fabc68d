# SPDX-License-Identifier: Apache-2.0
"""The tags that this package gives to the calls of functions. Users' programs never see them."""

from collections.abc import Mapping

FUNCTION_TAG, JOB_TAG = "vcp.function", "vcp.job"


def users_tags(tags: Mapping[str, str]) -> dict[str, str]:
    return {key: it for key, it in tags.items() if key not in (FUNCTION_TAG, JOB_TAG)}
