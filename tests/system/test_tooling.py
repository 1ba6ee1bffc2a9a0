# SPDX-License-Identifier: AGPL-3.0-or-later
"""The scripts behind ./test must not report a failure as a success, or overlook a file."""
import json
import os
import shutil
import socket
import subprocess
import sys

import pytest
from kadenza import REPOSITORY


def script(name, *arguments, root=REPOSITORY):
    return subprocess.run([root / "scripts" / name, *map(str, arguments)], capture_output=True, text=True)


@pytest.mark.parametrize("cases, status, counts", [
    (None, 0, "1 0 0"),
    (None, 1, "0 1 0"),
    ("<testcase/><testcase><skipped/></testcase><testcase status='notrun'/>", 0, "1 0 2"),
    ("<testcase><failure/><failure/></testcase><testcase><error/></testcase>", 1, "0 2 0"),
    ("<testcase/>", 8, "1 1 0"),
    ("", 0, "0 1 0"),
    ("<testca", 0, "0 1 0"),
], ids=["linter_passed", "linter_failed", "skipped", "failed", "crashed", "nothing_matched", "truncated"])
def test_reports_are_counted(tmp_path, cases, status, counts):
    if cases is not None:
        (tmp_path / "report.xml").write_text(f"<testsuite>{cases}</testsuite>")
    assert script("count_tests.py", tmp_path, status).stdout.splitlines()[0] == counts


def test_failed_tests_are_named(tmp_path):
    (tmp_path / "report.xml").write_text("""<testsuite><testcase classname='a' name='passes'/>
        <testcase classname='a' name='fails'><failure message='1 is&#10;  not 2'/></testcase>
        <testcase classname='b' name='breaks'><error message='no fixture'/></testcase></testsuite>""")
    assert script("count_tests.py", tmp_path, 1).stdout.splitlines() == [
        "1 2 0", "FAILED a::fails - 1 is not 2", "FAILED b::breaks - no fixture"]


def test_the_slowest_modules_are_summed_over_the_stages(tmp_path):
    reports = {"1/pytest.xml": [("test_a", 2), ("test_b", 4)], "2/pytest.xml": [("test_a", 3)],
               "3/core_test.xml": [("Base32", 1), ("Clock", 8)]}
    for name, cases in reports.items():
        (tmp_path / name).parent.mkdir()
        cases = "".join(f"<testcase classname='{module}' time='{seconds}'/>" for module, seconds in cases)
        (tmp_path / name).write_text(f"<testsuite>{cases}</testsuite>")
    (tmp_path / "truncated.xml").write_text("<testca")
    assert [" ".join(line.split()) for line in script("slowest_modules.py", tmp_path).stdout.splitlines()] == [
        "9 s 2 tests core_test", "5 s 2 tests test_a", "4 s 1 tests test_b"]


@pytest.mark.parametrize("edit, units", [
    ("echo >>README.md", ""), ("echo >>src/a.cpp", "a"), ("echo >>src/inner.hpp", "a"),
    ("echo >>proto/base.proto", "b"), ("echo >>src/untracked.cpp", "c"), ("echo >>.clang-tidy", "a b"),
    (f"echo {1:040} >>tests/system/released/commits", "a b"),
    ("sed -i /-performance-unnecessary/d scripts/tidy.py", "a b"), ("echo >>scripts/tidy.py", ""),
], ids=["no_code", "source", "indirect_header", "imported_proto", "untracked", "checks", "release_is_missing",
        "checks_of_the_script", "rest_of_the_script"])
def test_clang_tidy_checks_the_units_that_have_changed_since_the_release(tmp_path, edit, units):
    files = {name: (REPOSITORY / name).read_text()
             for name in ("scripts/tidy.py", "scripts/source_files.py", "tests/lint/headers.py")}
    files |= {"src/a.cpp": '#include "outer.hpp"', "src/outer.hpp": '#include "inner.hpp"', "src/inner.hpp": "",
              "src/b.cpp": '#include "song.pb.h"', "proto/song.proto": 'import "base.proto";', "proto/base.proto": "",
              "tests/system/released/commits": ""}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    commit = "git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qm release"
    subprocess.run(f"git init -q && git add . && {commit} && git rev-parse HEAD >tests/system/released/commits && "
                   f"{edit}", shell=True, check=True, cwd=tmp_path)
    program = """if True:
        import tidy
        files = {"a": "a.cpp", "b": "b.cpp", "c": "untracked.cpp"}
        units = [tidy.Unit(name, [], [path]) for name in files if (path := tidy.ROOT / "src" / files[name]).exists()]
        print(*(unit.target for unit in tidy.affected(units, tidy.changed_since_release())))"""
    chosen = subprocess.check_output([sys.executable, "-c", program], cwd=tmp_path / "scripts", text=True)
    assert chosen.strip() == units


def test_the_unit_tests_run_on_the_release_build_also_beside_the_sanitizers(tmp_path):
    """Under the sanitizers the media process has no memory limit, and unmaps no libraries."""
    shutil.copy(REPOSITORY / "test", tmp_path)
    (tmp_path / "scripts").mkdir()
    for name in ("setup", "build", "ctest", "npm", "count_tests.py"):
        says = "0 0 0" if name == "count_tests.py" else f'{name} "$@"'
        (tmp_path / "scripts" / name).write_text(f"#!/bin/sh\necho {says}\n")
        (tmp_path / "scripts" / name).chmod(0o755)
    calls = subprocess.check_output([tmp_path / "test", "unit", "sanitize"], text=True,
                                    env={"PATH": f"{tmp_path}/scripts:/usr/bin:/bin"}).splitlines()
    assert "build release --target kadenza_unit_tests" in calls
    assert any(call.startswith("ctest --preset release") and call.endswith("-L ^unit$") for call in calls)


@pytest.mark.parametrize("name, start", [
    ("core_test", "gtest\tcore_test\t*"),
    ("tests/unit/core/base32_test.cpp", "gtest\tcore_test\tBase32."),
    ("Calls.SayWhichMethodIsUnknown", "gtest\tnetwork_test\tCalls.SayWhichMethodIsUnknown:"),
    ("tests/unit/middleware", "gtest\tinterface_test\t"),
    ("test_no_hits", "pytest\ttests/system/test_search.py::test_no_hits\t"),
    ("web/tests/e2e/player.test.ts::signing in", "browser\t"),
], ids=["program", "file", "case", "folder", "function", "browser"])
def test_a_test_is_found_by_name(name, start):
    (line,) = script("find_test.py", name).stdout.splitlines()
    assert line.startswith(start)


def test_an_unknown_name_is_a_usage_error():
    result = script("find_test.py", "Calls.NoSuchCase")
    assert result.returncode == 2 and "Calls.NoSuchCase" in result.stderr


def test_a_source_archive_knows_its_new_files_and_that_it_lacks_the_release(tmp_path, monkeypatch):
    for name in ("scripts/source_files.py", "scripts/build_released", "scripts/lint", "tests/lint/released_files.txt",
                 "tests/system/released/commits"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(REPOSITORY / name, tmp_path / name)
    (tmp_path / "build").mkdir()
    (tmp_path / "build/generated.sh").touch()
    assert script("source_files.py", "--new", "shell", root=tmp_path).stdout.split() == ["scripts/build_released"]
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("GIT_CEILING_DIRECTORIES", str(tmp_path.parent))
    monkeypatch.delenv("KADENZA_RELEASED_BIN_0a10bda", raising=False)
    result = script("build_released", "0a10bda", root=tmp_path)
    assert result.returncode == 69 and "KADENZA_RELEASED_BIN" in result.stderr


@pytest.mark.parametrize("lines, complaint", [
    (["test_search.py::test_no_hits", "smart.test.ts::the rules open again for editing"], ""),
    (["test_search.py::test_no_hits"] * 61, "the limit is 60"),
    (["test_search.py::test_renamed"], "no such test: test_search.py::test_renamed"),
    (["test_search.py::test_no_hits", "smart.test.ts::renamed"], "no such test: smart.test.ts::renamed"),
], ids=["valid", "too_long", "unknown_function", "unknown_browser_test"])
def test_the_list_of_journeys_is_checked(tmp_path, lines, complaint):
    (tmp_path / "list").write_text("\n".join(lines))
    result = script("journeys.py", "check", tmp_path / "list")
    assert (result.returncode, complaint in result.stderr) == (1 if complaint else 0, True), result.stderr


@pytest.fixture
def build(tmp_path, monkeypatch):
    """Builds the target `step` of these lines of CMake. Returns the exit code, the output and the recorded warnings."""
    shutil.copytree(REPOSITORY / "scripts", tmp_path / "scripts")
    (tmp_path / "CMakePresets.json").write_text(json.dumps({
        "version": 6, "configurePresets": [{"name": "tiny", "generator": "Ninja", "binaryDir": "build/tiny"}],
        "buildPresets": [{"name": "tiny", "configurePreset": "tiny"}]}))
    monkeypatch.setenv("KADENZA_BUILD_WARNINGS", str(tmp_path / "warnings"))

    def run(*lines):
        project = ["cmake_minimum_required(VERSION 3.25)", "project(tiny NONE)", *lines]
        (tmp_path / "CMakeLists.txt").write_text("\n".join(project))
        result = script("build", "tiny", "--target", "step", root=tmp_path)
        return result.returncode, result.stderr + result.stdout, (tmp_path / "warnings").read_text()

    return run


@pytest.mark.parametrize("again", [False, True], ids=["first", "configured_again"])
@pytest.mark.parametrize("configure, step", [
    ("", 'echo "(!) a module is deprecated"'),
    ("", 'echo "[plugin] Building is deprecated"'),
    ('message(WARNING "a policy is deprecated")', "true"),
], ids=["of_a_tool", "like_a_step", "of_cmake"])
def test_a_build_shows_and_records_only_its_warnings(build, configure, step, again):
    if again:
        assert build('add_custom_target(step COMMAND true COMMENT "Making something")') == (0, "", "")
    status, shown, recorded = build(configure, f"add_custom_target(step COMMAND {step} VERBATIM)")
    assert (status, shown) == (0, recorded) and "deprecated" in recorded


def test_an_unfinished_build_records_its_warnings_but_not_its_end(build):
    status, shown, recorded = build("add_custom_target(first COMMAND echo deprecated)",
                                    "add_custom_target(step COMMAND false DEPENDS first)")
    assert status != 0 and "FAILED" in shown and recorded == "deprecated\n"


def test_an_isolated_command_has_its_own_ports(hosts):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        bind = f"import socket; socket.create_server({taken.getsockname()})"
        assert subprocess.run([sys.executable, "-c", bind], capture_output=True).returncode != 0
        assert script("isolate", sys.executable, "-c", bind).returncode == 0
    assert script("isolate", "ip", "route", "show", "default").stdout == ""


def test_an_idle_command_keeps_its_exit_code():
    assert script("idle", "sh", "-c", "exit 3").returncode == 3


def test_an_idle_command_ends_with_its_caller():
    work = "set -m; sleep 600 & echo $!; wait"  # in a process group of its own, like a compiler under Ninja
    command = ["sh", "-c", '"$@" & wait', "caller", REPOSITORY / "scripts/idle", "bash", "-c", work]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as caller:
        sleeper = int(caller.stdout.readline())
        priority, session = os.getpriority(os.PRIO_PROCESS, sleeper), os.getsid(sleeper)
        caller.kill()
        assert caller.stdout.read() == b""  # returns when no process has the pipe
    assert priority == 19 and session != os.getsid(0)
