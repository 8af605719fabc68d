# SPDX-License-Identifier: Apache-2.0
"""Does what fit.c does, as a Python script."""

import argparse
import csv
import json
import math
from pathlib import Path
from statistics import fmean


def fit(points: list[tuple[float, float]], alpha: float) -> dict[str, float]:
    mean_x, mean_y = fmean(x for x, _ in points), fmean(y for _, y in points)
    xx = sum((x - mean_x) ** 2 for x, _ in points)
    slope = sum((x - mean_x) * (y - mean_y) for x, y in points) / (xx + alpha)
    intercept = mean_y - slope * mean_x
    error = math.sqrt(fmean((intercept + slope * x - y) ** 2 for x, y in points))
    return {"slope": round(slope, 2), "intercept": round(intercept, 2), "error": round(error, 2)}


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--alpha", type=float, default=0)
    parser.add_argument("--region")
    parser.add_argument("file", nargs="?", type=argparse.FileType(), default="-")
    options = parser.parse_args()
    points = [
        (float(row["temperature"]), float(row["sales"]))
        for row in csv.DictReader(options.file)
        if options.region in (None, row["region"])
    ]
    model = json.dumps(fit(points, options.alpha))
    print(model)
    if Path("/out").is_dir():
        Path("/out/model.json").write_text(model + "\n")


if __name__ == "__main__":
    main()
