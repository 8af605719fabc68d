# SPDX-License-Identifier: Apache-2.0
"""Stock snarkjs from npm, and a small ceremony made with it. The cache keeps both."""

from .packages import CACHE, installed

PACKAGE = "snarkjs@0.7.6"


def snarkjs_program():
    place = installed(CACHE / "snarkjs", [PACKAGE],
                      ["npm", "install", "--silent", "--prefix", ".", PACKAGE])
    return place / "node_modules/.bin/snarkjs"


def powers_of_tau():
    """Returns a powers-of-tau file for up to 2^10 constraints."""
    ceremony = [snarkjs_program(), "powersoftau"]
    return installed(CACHE / "powers-of-tau", [PACKAGE, "2^10"],
                     [*ceremony, "new", "bn128", 10, "0.ptau"],
                     [*ceremony, "contribute", "0.ptau", "1.ptau", "-e=test"],
                     [*ceremony, "prepare", "phase2", "1.ptau", "2.ptau"]) / "2.ptau"
