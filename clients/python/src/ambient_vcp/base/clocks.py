# SPDX-License-Identifier: Apache-2.0
"""The functions that read the clock or the process id, which are the same in every task."""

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
