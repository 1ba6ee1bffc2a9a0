# SPDX-License-Identifier: AGPL-3.0-or-later
"""What concurrent clients wrote, and which final values that allows."""
import collections
import dataclasses
import math

# Stamps have a resolution of a millisecond, so writes that are closer than this count as concurrent.
RESOLUTION = 0.005


@dataclasses.dataclass
class Write:
    value: object
    start: float
    end: float = math.inf  # stays so while the node may still be working on it
    acknowledged: bool = False
    note: str = ""

    def __str__(self):
        outcome = "acknowledged" if self.acknowledged else "unknown"
        return f"{self.value!r} {self.start:.3f} to {self.end:.3f} {outcome} {self.note}"


class History:
    """Writes by key. An unwritten key has the value None. A refused write is taken out: it must have no effect."""

    def __init__(self):
        self.writes = collections.defaultdict(list)

    def allowed(self, key, ordered):
        """The values of the writes that no acknowledged write followed. Unless `ordered`, as with wrong clocks, any
        written value will do."""
        writes = self.writes[key]
        last_start = max((write.start for write in writes if write.acknowledged), default=None)
        if last_start is None:
            return [None, *(write.value for write in writes)]
        return [write.value for write in writes if not ordered or write.end + RESOLUTION >= last_start]

    def violations(self, state, ordered):
        for key in sorted({*self.writes, *state}):
            if state.get(key) not in self.allowed(key, ordered):
                yield "\n    ".join([f"{key} is {state.get(key)!r} after:", *map(str, self.writes[key][-6:])])
