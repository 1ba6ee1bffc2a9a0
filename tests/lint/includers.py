# SPDX-License-Identifier: AGPL-3.0-or-later
"""Prints the files that include a header, directly or through others. Usage: includers.py HEADER FILE..."""
import sys
from pathlib import Path

import headers

if __name__ == "__main__":
    header, *files = map(Path, sys.argv[1:])
    for file in files:
        if any(one.name == header.name and one.samefile(header) for one in headers.included(file)):
            print(file)
