# SPDX-License-Identifier: Apache-2.0
"""Lets a call of a batch return exceptions, in the form in which `batch` describes a raised one."""

import sys

TAG = "__exception__"


def install() -> None:
    guest = sys.modules["ambient_vcp.guest"]
    returnable = guest.Rebuilder.returnable

    def before_the_result(self: object) -> object:
        _extend_encoder()  # Any earlier, it would change how `batch` describes raised exceptions.
        return returnable(self)

    guest.Rebuilder.returnable = before_the_result


def _extend_encoder() -> None:
    encoder = sys.modules["ambient_vcp.guest"].Encoder
    extended = encoder._extended

    def with_exceptions(self: object, value: object) -> object:
        if not isinstance(value, Exception):
            return extended(self, value)
        return {TAG: encoder.encode(self, _described(value))}

    encoder._extended = with_exceptions


def _described(error: Exception) -> object:
    described = {
        "classes": [[it.__module__, it.__qualname__] for it in type(error).__mro__],
        "args": error.args,
        "attributes": vars(error),
    }
    if isinstance(error, OSError) and (name := __import__("errno").errorcode.get(error.errno)):
        return {**described, "errno": name, "filename": error.filename and str(error.filename)}
    return described
