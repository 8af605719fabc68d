# SPDX-License-Identifier: Apache-2.0
"""Encodes values as a node encodes results, and damages the encodings."""

import copy
import json

from ambient_vcp import guest
from ambient_vcp.calls.encoding import Encoder
from ambient_vcp.functions.results import decode_result

NUMBERS = [0, -1, 1, 2, 255, 2**31, 2**63, 10**30, -(10**18), 0.5, float("inf"), None, True]


def encode(value, sent):
    keys = {id(each): key for key, each in sent.items()}
    encoder = Encoder(keys)
    return guest.pack(encoder.result(encoder.encode(value)))


def _places(tree):
    """Yields every container in a JSON tree with each of its keys."""
    if isinstance(tree, (list, dict)):
        for key in list(tree) if isinstance(tree, dict) else range(len(tree)):
            yield tree, key
            yield from _places(tree[key])


def decode_damaged(chance, encodings, sent, rounds):
    """Decodes encodings whose parts were swapped, dropped or replaced. Yields the values that were
    accepted; any exception but a ValueError propagates."""
    trees = [json.loads(content) for content in encodings]
    parts = [holder[key] for holder, key in _places(trees)]
    tags = sorted({key for _, key in _places(trees) if isinstance(key, str)})
    for _ in range(rounds):
        top = [copy.deepcopy(chance.choice(trees))]
        for _ in range(chance.randint(1, 2)):
            holder, key = chance.choice(list(_places(top)))
            part = copy.deepcopy(chance.choice(parts))
            if holder is not top and chance.random() < 0.1:
                del holder[key]
            else:
                holder[key] = chance.choice([part, part, chance.choice(NUMBERS), [holder[key]] * 2,
                                             {chance.choice(tags): holder[key]}])
        try:
            yield decode_result(json.dumps(top[0]).encode(), sent)
        except ValueError as error:
            assert not isinstance(error.__cause__, (MemoryError, SystemError)), top
