# SPDX-License-Identifier: AGPL-3.0-or-later
"""Throughput as wrk measures it: an independent client for comparisons with nginx."""
import re
import subprocess
from collections.abc import Sequence

UNITS = {"B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30}


def load(url: str, path: str, *, connections: int, headers: Sequence[str]) -> dict[str, float]:
    fields = [word for header in headers for word in ("--header", header)]
    report = subprocess.run(["wrk", "-t1", f"-c{connections}", "-d2s", "--timeout", "30s", *fields, url + path],
                            stdout=subprocess.PIPE, text=True, check=True).stdout
    rate = re.search(r"Transfer/sec: +([\d.]+)(\w+)", report)
    if rate is None or "Non-2xx" in report or "Socket errors" in report:
        raise RuntimeError(f"wrk against {url}:\n{report}")
    return {"mb_per_s": float(rate[1]) * UNITS[rate[2]] / 1e6}
