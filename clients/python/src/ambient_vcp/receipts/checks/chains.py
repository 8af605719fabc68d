# SPDX-License-Identifier: Apache-2.0
"""Follows the links of a receipt to earlier segments and to the tasks whose files it read."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256

from ...base.errors import ReceiptError
from .basics import Json, canonical, digest, integer, require, same
from .evidence import Key, check_evidence
from .methods import LEVELS, NEXT_SEGMENT, check_consistent, level_of

MAX_LINKS = 1000
SAME_IN_A_RUN = "owner module_id function args argv env input limits size success_codes".split()


def links(head: Json, linked: Mapping[str, Json]) -> Iterator[tuple[Json, Json, bool]]:
    """Yields (receipt, link, is_previous) for each link, where `receipt` contains the link.

    `linked` maps task ids to evidence. It is read only after the link has been yielded, so that the
    caller can fetch or check it first.
    """
    sources: deque[tuple[Json, Json]] = deque()
    seen = set()
    receipt: Json | None = head
    while receipt is not None or sources:
        link = None
        if receipt is not None:
            for source in receipt.get("sources", ()):
                if (name := (source["task_id"], source["receipt_id"])) not in seen:
                    seen.add(name)
                    sources.append((receipt, source))
            if (link := receipt.get("previous")) is not None:
                yield receipt, link, True
        else:
            later, link = sources.popleft()
            yield later, link, False
        evidence = linked.get(link["task_id"]) if link and link["receipt_id"] else None
        receipt = None if evidence is None else evidence["receipt"]


class Chain:
    """A receipt and all receipts that it depends on. The constructor checks every link."""

    def __init__(
        self, head: Json, linked: Mapping[str, Json], keys: Sequence[Key], max_links: int
    ) -> None:
        self.segments = [head]  # the segments of the receipt's run, newest first
        self.receipts = 0
        self.bounded = False
        self.weakest = level_of(head)
        self.weakest_task: str = head.get("task_id", "")
        self._add(head)
        asked = 0
        for later, link, is_previous in links(head, linked):
            if link["receipt_id"] is not None and (asked := asked + 1) > max_links:
                self.bounded = True
                self.lower_to("unknown", link["task_id"])
                break
            if link["receipt_id"] is None or link["task_id"] not in linked:
                self.lower_to("unknown", link["task_id"])
                continue
            receipt = _check_link(link, linked[link["task_id"]], keys)
            if is_previous:
                _check_continues(receipt, later)
                if later is self.segments[-1]:
                    self.segments.append(receipt)
            self._add(receipt)

    @property
    def first_segment(self) -> Json | None:
        """The first segment of the receipt's run, if the chain reaches it."""
        return self.segments[-1] if _is_first_segment(self.segments[-1]) else None

    def lower_to(self, level: str, task_id: str) -> None:
        if LEVELS.index(level) < LEVELS.index(self.weakest):
            self.weakest, self.weakest_task = level, task_id

    def _add(self, receipt: Json) -> None:
        self.receipts += 1
        is_loose = "clock_ns" in receipt and not receipt.get("previous")
        is_open = receipt.get("sources_omitted") or (is_loose and not _is_first_segment(receipt))
        self.lower_to("unknown" if is_open else level_of(receipt), receipt.get("task_id", ""))


def _is_first_segment(receipt: Json) -> bool:
    """Returns whether the receipt starts a run. Release 0.2.0 wrote no `previous`, but all of its
    later segments have files."""
    says_so = receipt["previous"] is None if "previous" in receipt else "files" not in receipt
    return says_so and same(receipt.get("clock_ns"), 0)


def _check_link(link: Json, evidence: Json, keys: Sequence[Key]) -> Json:
    try:
        receipt = check_evidence(evidence, keys)
        check_consistent(receipt)
        named = digest(canonical(receipt)), receipt["task_id"]
        require(named == (link["receipt_id"], link["task_id"]), "its receipt differs")
    except ReceiptError as error:
        raise ReceiptError(f"the result rests on task {link['task_id']}, but {error}") from error
    return receipt


def seed_from(text: str) -> int:
    """Derives the seed of a segment from a text, as the coordinator does."""
    return int.from_bytes(sha256(text.encode()).digest()[:8], "big") % (1 << 53)


def _check_continues(earlier: Json, later: Json) -> None:
    require(
        same(earlier["exit_code"], NEXT_SEGMENT)
        and all(same(earlier.get(name), later.get(name)) for name in SAME_IN_A_RUN)
        and integer(earlier["clock_ns"]) <= integer(later["clock_ns"])
        and same(later["seed"], seed_from(str(integer(earlier["seed"])))),
        f"segment {later['task_id']} does not continue segment {earlier['task_id']}",
    )
