# SPDX-License-Identifier: AGPL-3.0-or-later
"""What scripts/release makes and when it fails, with stubs for everything that installs, compiles or plays."""
import os
import shutil
import subprocess

import pytest
from kadenza import REPOSITORY

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="scripts/release needs root")

AMD64 = ["kadenza_1.2.3+deb12_amd64.deb", "kadenza_1.2.3+deb13_amd64.deb", "kadenza_1.2.3_amd64_image.tar",
         "kadenza_1.2.3_linux_amd64.tar.gz"]
ARM64 = ["kadenza_1.2.3+deb13_arm64.deb", "kadenza_1.2.3_arm64_image.tar"]
CONVERT = 'cp "$1" "$2"'
PLAY = 'ls "$@"'
STUBS = {
    "bin/dpkg": "echo amd64",
    "bin/dpkg-deb": "echo 1.2.3+deb13",
    "bin/uname": "echo x86_64",
    "bin/micromamba": 'while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2"',
    "scripts/debian_release.sh": "debian=12",
    "scripts/setup": "",
    "scripts/package": 'deb=build/kadenza_1.2.3+${1:-deb12_amd64}.deb; touch "$deb"; echo "$deb"',
    "scripts/package_for": 'mkdir -p build/roots; scripts/package "deb13_${2/release/amd64}"',
    "scripts/image": CONVERT,
    "scripts/tarball": CONVERT,
    **{f"tests/packages/check_{name}": PLAY for name in ("install.py", "arm64", "image", "tarball")},
}


@pytest.fixture
def release(tmp_path):
    """Returns the result, and the files that SHA256SUMS lists. The stub `failing` fails when it is given `word`."""
    def run(failing=None, word=""):
        for name, body in STUBS.items():
            # With 3, which scripts/toolchain gives for a missing cross-compiler.
            fault = f'[[ $* != *{word}* ]] || exit 3\n' if name == failing else ""
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(f"#!/bin/bash\n{fault}{body}\n")
            (tmp_path / name).chmod(0o755)
        for name in ("release", "toolchain", "versions.sh"):
            shutil.copy(REPOSITORY / "scripts" / name, tmp_path / "scripts")
        result = subprocess.run([tmp_path / "scripts/release"], capture_output=True, text=True,
                                env={"PATH": f"{tmp_path}/bin:/usr/bin:/bin"})
        sums = tmp_path / "build/dist/SHA256SUMS"
        return result, sorted(sums.read_text().split()[1::2]) if sums.exists() else None

    return run


def test_a_release_has_both_architectures(release):
    result, files = release()
    assert (result.returncode, files) == (0, sorted(AMD64 + ARM64)), result.stderr
    assert "Left out" not in result.stdout


def test_without_the_arm64_compiler_it_makes_the_rest_and_names_what_is_missing(release):
    result, files = release("bin/micromamba", "aarch64")
    assert (result.returncode, files) == (0, AMD64), result.stderr
    *_, heading, package, image = result.stdout.splitlines()
    assert "Left out" in heading and [package, image] == ARM64


@pytest.mark.parametrize("failing, word", [
    ("bin/micromamba", "x86_64"), ("bin/micromamba", "cmake"), ("scripts/package_for", "arm64"),
    ("scripts/image", "arm64.deb"), ("tests/packages/check_arm64", ".deb"), ("tests/packages/check_arm64", "image.tar"),
], ids=["own_compiler", "other_tools", "package", "image", "playing_the_package", "playing_the_image"])
def test_any_other_failure_ends_the_release(release, failing, word):
    result, files = release(failing, word)
    assert result.returncode != 0 and files is None
