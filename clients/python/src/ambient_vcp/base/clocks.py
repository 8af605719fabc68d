# SPDX-License-Identifier: Apache-2.0
"""The functions that read the clock or the process id, which are the same in every task."""

import ast
import functools
import re

# These match references: dotted names, followed for a call by its number of arguments or by "now".
CLOCK = re.compile(
    r"""(time | timeit(\.\w+)* | c?[Pp]rofile\.\w+ | (os|posix|nt)\.times
       | time\.(time|monotonic|perf_counter|process_time|thread_time|clock_gettime)(_ns)?
       | (datetime|pandas)\.[\w.]*\b(now|utcnow|today) | uuid\.uuid[167] )(\(\w+\))?
      | time\.(localtime|gmtime|ctime|asctime)\(0\) | time\.strftime\(1\)
      | (numpy|pandas)\.[\w.]*(datetime64|Timestamp|to_datetime)\(now\)""",
    re.VERBOSE,
)
PROCESS_ID = re.compile(r"((os|posix|nt)\.getpid|_?thread(ing)?\.get_(ident|native_id))(\(0\))?")
PROCESS = re.compile(r"multiprocessing\.(process\.)?current_process(\(0\))?")


@functools.lru_cache(maxsize=4096)
def is_reading(reference: str) -> bool:
    return any(pattern.fullmatch(reference) for pattern in (CLOCK, PROCESS_ID, PROCESS))


def arguments_of(call: ast.Call | None) -> str:
    """Returns the end of a reference."""
    match call:
        case ast.Call(args=[ast.Constant("now" | "today"), *_]):
            return "(now)"
        case ast.Call(args=args):
            return f"({len(args)})"
    return ""
