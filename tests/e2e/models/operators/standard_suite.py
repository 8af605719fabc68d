# SPDX-License-Identifier: Apache-2.0
"""Each of ONNX's own operator tests passes, or is refused with a message that names the cause.

This belongs to the step `models` of `scripts/test`. The cases run in a tab, which loads the
program only once for all two thousand.
"""

import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
from tensors_suite import NARROWING, arrays_of, differences

from harness.tools.inference import Infer, Outcome, frames_of, outcomes_of
from harness.tools.pair import file
from harness.tools.tab import Tab

# These numbers may only grow, since a new refusal would break a model that runs today.
MIN_PASSED = 1116
MIN_PASSED_WITH_NAN = 916

# A refusal that does not name one of the graph's own operators must match this.
OTHER_CAUSES = re.compile(
    r"attribute \"\w+\"|attributes: \w+|the type [A-Z]|the opset \d|': it is not a tensor"
    r"|\w+ operator not supported|the tensor '.*': it holds"
)


def hides_nan(outcome: Outcome, variant: Path) -> bool:
    """Returns whether a number stands in place of NaN without a warning."""
    ours, theirs = arrays_of(outcome.content), arrays_of((variant / "expected").read_bytes())
    is_lost = any((np.isnan(theirs[name]) & ~np.isnan(ours[name])).any() for name in theirs)
    return is_lost and "NaN" not in outcome.header.get("warning", "")


def test_each_case_passes_or_is_refused_by_name(
    infer: Infer, tab: Tab, reference: Callable[..., Any], tmp_path: Path
) -> None:
    program, argv = infer.program.read_bytes(), ["--batch", *NARROWING, "run"]
    counts, faults = Counter[str](), []
    for name, operators in reference("operators/cases.py", tmp_path).items():
        case = tmp_path / name
        variants = [case / "original", *case.glob("nan-*")]
        ran = tab.run(
            program,
            argv=argv,
            input=frames_of([(variant / "input").read_bytes() for variant in variants]),
            files=[file("model/model.onnx", (case / "model.onnx").read_bytes())],
            limits={"gas": 10**12, "output_bytes": 1 << 26},
        )
        outcomes = outcomes_of(ran["output"])
        if not outcomes or "error" in outcomes[0].header:
            counts["refused"] += 1
            message = outcomes[0].header["error"] if outcomes else ran["log"].decode()
            is_named = any(f"{it} '" in message for it in operators) or OTHER_CAUSES.search(message)
            if not is_named or "panicked" in message:
                faults.append(f"{name} fails with: {message}")
            continue
        counts["passed"] += 1
        wrong = differences(outcomes[0].content, variants[0], 1e-4)
        faults += [f"{name} has a wrong {output}" for output in wrong]
        for outcome, variant in zip(outcomes[1:], variants[1:], strict=True):
            counts["with NaN"] += 1
            if hides_nan(outcome, variant):
                faults.append(f"{name} hides {variant.name}")
    print(counts)
    assert not faults
    assert counts["passed"] >= MIN_PASSED and counts["with NaN"] >= MIN_PASSED_WITH_NAN
