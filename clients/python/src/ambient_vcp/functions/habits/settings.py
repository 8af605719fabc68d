# SPDX-License-Identifier: Apache-2.0
"""Warns of settings that the caller has made in packages, which a node imports afresh.

They are not sent, because a module's top level can also hold secrets and have side effects.
"""

from __future__ import annotations

import decimal
import functools
import locale
import re
import sys
from collections.abc import Callable, Collection, Iterator
from importlib import metadata
from typing import Any

from ...interpreter import LINKED_MODULES
from ..origins import top_level
from .references import ENVIRONMENT, STANDARD_SETTERS, Habits
from .top_level import Change, changes_of

# The settings that matter only to some users of their module, with the names that those use.
AFFECTED = {
    r"random\.(seed|setstate)": r"random\.[a-z].*",
    r"numpy\.random\.(seed|set_state)": r"numpy\.random\.(?!default_rng)[a-z].*|rvs",
    r"numpy\.set_printoptions": r"str|repr|format|array(2string|_str|_repr)",
    r"os\.(environ|putenv)": ENVIRONMENT,
    r"sys\.setrecursionlimit": r"RecursionError|getrecursionlimit",
    r"warnings\.(simplefilter|filterwarnings)": r"\w*Warning|warn|numpy\..*",
    r"calendar\.setfirstweekday": (
        r"calendar\.(?!isleap|leapdays|monthrange|weekday|timegm|(day|month)_|[A-Z]).*"
    ),
    r"csv\.field_size_limit": r"_?csv\.(reader|DictReader)\b.*",
    r"sqlite3\.register_converter": r"detect_types|PARSE_(DECLTYPES|COLNAMES)",
    r"locale\.setlocale": r"_?locale\..*|localeconv|nl_langinfo|(day|month)_(name|abbr)",
    r"xml\..*\.register_namespace": r"xml\..*\.(tostring\w*|dump)\b.*|write",
    r"copyreg\.pickle": r"(_?pickle|copy)\..*",
    r"codecs\.register(_error)?": r"codecs\..*|encode|decode",
}
LOCALE_CATEGORIES = locale.LC_COLLATE, locale.LC_MONETARY, locale.LC_NUMERIC, locale.LC_TIME
# For these setters, the module shows whether they have run and changed anything.
HAS_DEFAULT: dict[str, Callable[[Any], bool]] = {
    "calendar.setfirstweekday": lambda module: module.firstweekday() == 0,
    "csv.field_size_limit": lambda module: module.field_size_limit() == 128 << 10,
    "locale.setlocale": lambda module: all(
        is_plain_locale(module.setlocale(it)) for it in LOCALE_CATEGORIES
    ),
}
# This matches the name and statement of a change that affects no result, or that `_states` sees.
HARMLESS = re.compile(
    r"""(logging|atexit|signal|multiprocessing|faulthandler|gc|tqdm|loguru|joblib)\b
      | (asyncio|threading|tracemalloc)\b | sqlite3\.enable_callback | mimetypes\.init\ .*\(\)
      | sys\.(?!setrecursionlimit) | os\.environ\ .*_THREADS | warnings\.(?!.*'error')
      | pandas\..*chained_assignment
      | decimal\.[gs]etcontext | numpy\.seterr | mpmath\.(mp|iv)\.(dps|prec)\b""",
    re.VERBOSE,
)
# A script makes these calls for its own work, or `_states` and the riders see their effects.
OWN_WORK = re.compile(r"(random|sys|warnings)\.|numpy\.(?!set_printoptions)")
ARRAY_TEXTS = ("str", "repr", "array2string", "array_str", "array_repr")
# Other ways in which a function can make a setting itself.
EQUIVALENTS = {
    "dps": ("prec", "workdps", "workprec"),
    "seterr": ("errstate",),
    "set_printoptions": ("printoptions",),
    "set_config": ("config_context", "set_output"),
    "set_option": ("option_context",),
    "simplefilter": ("filterwarnings",),
    "filterwarnings": ("simplefilter",),
    "setcontext": ("localcontext", "prec", "rounding", "traps"),
}
NODES_RECURSION_LIMIT = 1000
NODES_DIGIT_LIMIT = 4300
JEDIS_RECURSION_LIMIT = 3000  # Importing jedi sets it, and every notebook does so.
REMEDY = "make the setting inside the function"


def lost_settings(
    name: str, habits: Habits, packages: Collection[str], env: Collection[str]
) -> Iterator[str]:
    """Yields warnings for the function `name`, whose code uses these top-level `packages`."""
    for setter, state in _states(habits, packages):
        if not _is_made(setter, habits):
            yield f"{name} runs with the default {state}, not with yours; {REMEDY}"
    for module, file in habits.modules.items():
        for change in changes_of(module, file):
            is_given = bool(env) and change.name.startswith("os.")
            last = change.name.rpartition(".")[2]
            if _matters(change, habits, packages) and not is_given and not _is_made(last, habits):
                yield (
                    f"{name} runs without the setting {change.name} ({change.place}), because a "
                    f"module's top level does not run on nodes; {REMEDY}"
                )


def is_plain_locale(name: str) -> bool:
    """Returns whether a locale formats and sorts as the only one of the sandbox does."""
    return name.partition(".")[0] in ("C", "POSIX")


def _states(habits: Habits, packages: Collection[str]) -> Iterator[tuple[str, str]]:
    """Yields the settings that differ from their defaults now, wherever they were made."""
    if habits.refers_to(r"_?(py)?decimal\b.*") and _decimal_is_adjusted():
        yield "setcontext", "decimal context"
    if habits.functions and _recursion_limit_is_raised():
        if not habits.refers_to(r"sys\.setrecursionlimit\b.*"):  # It may be a pool's initializer.
            yield "setrecursionlimit", "recursion limit (the setting sys.setrecursionlimit)"
    # Without a handler, a node's ValueError names the setting itself.
    if (habits.catches or "suppress" in habits.names) and _digit_limit_is_changed():
        if not habits.refers_to(r"sys\.set_int_max_str_digits\b.*"):
            yield "set_int_max_str_digits", "limit on digits (sys.set_int_max_str_digits)"
    if "mpmath" in packages and (mpmath := sys.modules.get("mpmath")):
        if any(getattr(getattr(mpmath, it, None), "prec", 53) != 53 for it in ("mp", "iv")):
            yield "dps", "precision of mpmath (the setting mp.dps)"
    if "numpy" in packages and hasattr(numpy := sys.modules.get("numpy"), "geterr"):
        if not {"raise", "call"}.isdisjoint(vars(numpy)["geterr"]().values()):
            yield "seterr", "handling of floating-point errors (the setting numpy.seterr)"
    if "sklearn" in packages and hasattr(sklearn := sys.modules.get("sklearn"), "get_config"):
        if vars(sklearn)["get_config"]().get("transform_output", "default") != "default":
            yield "set_config", "output of scikit-learn's transformers (transform_output)"


def _recursion_limit_is_raised() -> bool:
    limit = sys.getrecursionlimit()
    is_jedis = limit == JEDIS_RECURSION_LIMIT and "jedi" in sys.modules
    return limit > NODES_RECURSION_LIMIT and not is_jedis


def _digit_limit_is_changed() -> bool:
    return sys.get_int_max_str_digits() != NODES_DIGIT_LIMIT


def _decimal_is_adjusted() -> bool:
    context = decimal.getcontext()
    traps = {signal for signal, is_set in context.traps.items() if is_set}
    usual = {decimal.InvalidOperation, decimal.DivisionByZero, decimal.Overflow}
    return (context.prec, context.rounding, traps) != (28, decimal.ROUND_HALF_EVEN, usual)


def _is_made(setter: str, habits: Habits) -> bool:
    if setter in STANDARD_SETTERS and setter in habits.names:
        return True
    return not habits.changed.isdisjoint((setter, *EQUIVALENTS.get(setter, ())))


def _matters(change: Change, habits: Habits, packages: Collection[str]) -> bool:
    if (users := _users_of(change)) is None:
        return False
    package = top_level(change.name)
    if change.name in HAS_DEFAULT:
        if package not in sys.modules or HAS_DEFAULT[change.name](sys.modules[package]):
            return False
    if change.in_script and package == "numpy" and change.is_call:
        # Most scripts set the format of arrays only for what they print.
        is_printing = package not in packages or "print" in habits.names
        return not is_printing and not habits.names.isdisjoint(ARRAY_TEXTS)
    if users:
        return habits.refers_to(users) or any(map(re.compile(users).fullmatch, habits.names))
    return package in packages or any(package in _dependencies(it) for it in packages)


@functools.lru_cache(maxsize=4096)
def _users_of(change: Change) -> str | None:
    """Returns a pattern for the code that a change affects, "" if that is all code that uses its
    package, or None if it is no setting."""
    package = top_level(change.name)
    is_standard = package in sys.stdlib_module_names
    is_known = is_standard or package in LINKED_MODULES
    if HARMLESS.match(f"{change.name} {change.statement}"):
        return None
    if not change.is_named_so and (is_known or change.in_script):
        return None
    if change.in_script and (package == "os" or (change.is_call and OWN_WORK.match(change.name))):
        return None
    if package == "pandas" and "display" in change.statement:
        return None if change.in_script else r"to_(string|html)"
    for setting, users in AFFECTED.items():
        if re.fullmatch(setting, change.name):
            return users
    if is_standard and change.name.endswith(".register"):  # This concerns one abstract class.
        return rf"{re.escape(change.name.removesuffix('.register'))}\b.*"
    return rf"_?{package}\b.*" if is_standard else ""


@functools.cache
def _dependencies(package: str) -> set[str]:
    try:
        required = [it for it in metadata.requires(package) or () if "extra ==" not in it]
    except (metadata.PackageNotFoundError, ValueError):
        return set()
    return {re.split(r"[^\w-]", it)[0].lower().replace("-", "_") for it in required}
