# SPDX-License-Identifier: Apache-2.0
"""Stands in for ctypes, which cannot work in the sandbox, so that packages can import it.

Only `sizeof` of a simple type works, because packages such as sympy call it when they are imported.
"""

import errno
import struct
from typing import Any, NoReturn

# The simple types, and their codes in `struct`.
_CODES = dict(
    pair.split(":")
    for pair in """
    bool:? char:c wchar:i byte:b ubyte:B short:h ushort:H int:i uint:I long:l ulong:L longlong:q
    ulonglong:Q int8:b uint8:B int16:h uint16:H int32:i uint32:I int64:q uint64:Q size_t:N ssize_t:n
    float:f double:d longdouble:2d char_p:P wchar_p:P void_p:P
    """.split()
)
_OTHERS = """
    ARRAY Array BigEndianStructure CDLL CFUNCTYPE LibraryLoader LittleEndianStructure POINTER
    PYFUNCTYPE PyDLL Structure Union addressof alignment byref cast cdll create_string_buffer
    create_unicode_buffer get_errno memmove memset pointer py_object pydll pythonapi resize
    set_errno string_at wstring_at
    """.split()


def _refuse(*_: object, **__: object) -> NoReturn:
    raise OSError(errno.ENOTSUP, "ctypes cannot be used in the sandbox")


class _Unusable(type):
    """The type of names that can be imported and subclassed, but not used."""

    __call__ = __mul__ = __rmul__ = _refuse

    def __getattr__(cls, name: str) -> NoReturn:
        if name.startswith("_"):  # Tools such as `inspect` probe for these.
            raise AttributeError(name)
        _refuse()


class ArgumentError(Exception):
    """The error that ctypes raises for an argument of the wrong type."""


def sizeof(kind: Any) -> int:
    """Returns the size of a simple type in bytes."""
    return struct.calcsize(kind._code) if hasattr(kind, "_code") else _refuse()


for _name, _code in _CODES.items():
    globals()[f"c_{_name}"] = _Unusable(f"c_{_name}", (), {"_code": _code})
for _name in _OTHERS:
    globals()[_name] = _Unusable(_name, (), {})
