# SPDX-License-Identifier: AGPL-3.0-or-later
"""scripts/setup on other distributions. apt reads a made-up list of packages, and installs are only recorded."""
import os
import subprocess
import sys

import pytest
from kadenza import REPOSITORY

APT_GET = """#!/bin/sh
case $1 in
  update) cp "$APT_HOME/offered" "$APT_HOME/state/lists/_archive_._Packages"; echo update >>"$APT_HOME/calls" ;;
  install) echo "$*" >>"$APT_HOME/calls" ;;
  *) exec /usr/bin/apt-get "$@" ;;
esac
"""
# Loads ./bench, and prints the third-party modules that its files import, also inside functions.
BENCH_IMPORTS = """
import ast, pathlib, runpy, sys
main = sys.argv[1] + "/benchmarks/measure/main.py"
runpy.run_path(main)
files = {name: getattr(module, "__file__", None) or "" for name, module in sys.modules.items()} | {"main": main}
own = {name: file for name, file in files.items() if file.startswith(sys.argv[1])}
names = []
for file in own.values():
    for node in ast.walk(ast.parse(pathlib.Path(file).read_text())):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            names.append(node.module)
print(*{name.split(".")[0] for name in names} - own.keys() - sys.stdlib_module_names)
"""


class System:
    def __init__(self, home, debian_version, offered):
        self.home = home
        for folder in ("bin", "state/lists/partial", "etc/apt.conf.d", "dpkg"):
            (home / folder).mkdir(parents=True)
        (home / "debian_version").write_text(debian_version + "\n")
        (home / "offered").write_text(self.stanzas(offered, "Filename: none.deb"))
        (home / "etc/sources.list").write_text("deb [trusted=yes] file:/archive ./\n")
        (home / "apt.conf").write_text(f'Dir::Etc "{home}/etc"; Dir::State "{home}/state"; Dir::Cache "{home}";'
                                       f'Dir::State::status "{home}/dpkg/status";\n')
        (home / "bin/apt-get").write_text(APT_GET)
        (home / "bin/apt-get").chmod(0o755)
        self.set_installed([])

    @staticmethod
    def stanzas(names, field):
        return "".join(f"Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: -\nDescription: -\n{field}\n\n"
                       for name in names)

    def set_installed(self, names):
        (self.home / "dpkg/status").write_text(self.stanzas(["dpkg", *names], "Status: install ok installed"))

    def set_up(self, purpose="run"):
        """Returns the result, and the words of each call to apt-get."""
        if subprocess.run(["unshare", "--map-root-user", "--mount", "true"]).returncode != 0:
            pytest.skip("needs a user namespace")
        (self.home / "calls").write_text("")
        result = subprocess.run(
            ["unshare", "--map-root-user", "--mount", "sh", "-c",
             'mount --bind "$APT_HOME/debian_version" /etc/debian_version && exec "$0" "$1"',
             REPOSITORY / "scripts/setup", purpose],
            env=os.environ | {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "APT_HOME": str(self.home),
                              "APT_CONFIG": f"{self.home}/apt.conf", "DPKG_ADMINDIR": f"{self.home}/dpkg"},
            capture_output=True, text=True)
        return result, [line.split() for line in (self.home / "calls").read_text().splitlines()]


def test_a_derivative_gets_the_packages_that_it_has_under_its_own_names(tmp_path):
    offered = ["ccache", "libboost-json-dev", "libboost-json1.81-dev", "libboost-url1.81-dev", "libtag1-dev"]
    system = System(tmp_path, "trixie/sid", offered)
    result, [update, install] = system.set_up()
    assert result.returncode == 0 and update == ["update"]
    installed = [word for word in install[1:] if not word.startswith("-")]
    assert installed == ["ccache", "libboost-json-dev", "libboost-url1.81-dev", "libtag1-dev"]
    assert "apt lacks" in result.stderr and "libsqlitecpp-dev" in result.stderr

    system.set_installed(installed)
    result, calls = system.set_up()
    assert result.returncode == 0 and calls == [] and "libtag" not in result.stderr


def test_on_debian_a_package_that_apt_lacks_is_an_error(tmp_path):
    result, calls = System(tmp_path, "13.1", ["ccache"]).set_up()
    assert result.returncode == 1 and calls == [["update"]]
    assert "libsqlitecpp-dev" in result.stderr and "main archive" in result.stderr


@pytest.mark.parametrize("program, version, complaint", [
    ("c++", "12", "GCC 16 or newer (found: 12)"),
    ("cmake", "cmake version 4.3.9", "CMake 4.4 or newer (found: 4.3.9)"),
    ("node", "v18.20.4", "Node.js 26 or newer (found: 18.20.4)"),
    ("node", "", "Node.js 26 or newer (found: none)"),
    ("cmake", "cmake version 4.10.0", None),
    ("c++", "16", None),
])
def test_a_tool_that_is_too_old_is_named_before_anything_is_installed(tmp_path, program, version, complaint):
    system = System(tmp_path, "trixie/sid", ["ccache"])
    (tmp_path / "bin" / program).write_text(f"#!/bin/sh\necho {version}\n")
    (tmp_path / "bin" / program).chmod(0o755)
    result, calls = system.set_up()
    if complaint:
        assert result.returncode == 1 and calls == []
        assert complaint in result.stderr and "scripts/toolchain" in result.stderr
    else:
        assert result.returncode == 0 and calls[-1][-1] == "ccache"


def test_the_advice_names_what_would_hide_a_newer_compiler(tmp_path, monkeypatch):
    system = System(tmp_path, "trixie/sid", ["ccache"])
    monkeypatch.setenv("CXX", "env c++")
    assert system.set_up()[0].returncode == 0

    monkeypatch.setenv("CXX", "g++-12")
    monkeypatch.setenv("SUDO_USER", "ana")
    advice = system.set_up()[0].stderr
    assert "unset CXX" in advice and 'sudo env PATH="$PATH"' in advice


def test_the_benchmarks_get_every_python_package_that_they_import(tmp_path):
    """They share helpers with the tests, whose packages a machine that only measures lacks."""
    imported = subprocess.check_output([sys.executable, "-c", BENCH_IMPORTS, REPOSITORY], text=True).lower().split()
    assert {"requests", "libtorrent"} <= set(imported)
    result, _ = System(tmp_path, "13.1", []).set_up("bench")
    installed = {*result.stderr.split(), "python3-urllib3"}  # a dependency of requests
    assert {f"python3-{name}" for name in imported} <= installed
