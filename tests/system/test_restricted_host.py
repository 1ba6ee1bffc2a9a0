# SPDX-License-Identifier: AGPL-3.0-or-later
"""A host that restricts the media sandbox either works or is named as the cause. The file is never blamed."""
import contextlib
import os
import signal
import socket

import pytest
from kadenza import assert_problem, wait_until
from syscall_filter import filtered

PR_SET_SECCOMP = 22


def facts(node, song):
    answer = node.get(f"/songs/{song['id']}/waveform")
    return answer.status_code == 200 and answer.json()


def on_reading(tune, action):
    """A rule for this file only: a worker reads a small file in one call on descriptor 3."""
    return f"pread64:{action}:0=3:2={len(tune)}"


def restart(node, *rules):
    node.stop()
    node.command_prefix = filtered(*rules)
    node.start()


@pytest.mark.parametrize("rules", [["close_range:ENOSYS"], ["close_range:EPERM", "sched_setscheduler:EPERM"],
                                   ["sched_setscheduler:kill", "setpriority:kill"]], ids=" ".join)
def test_optional_system_calls_are_not_needed(new_node, next_tune, rules):
    node = new_node(command_prefix=filtered(*rules))
    song = node.stored(next_tune())
    assert not wait_until(lambda: facts(node, song), "the song is analysed", 120)["damaged"]
    assert "self-test failed" not in node.log()


@pytest.mark.parametrize("rules, remedy", [
    (["seccomp:ENOSYS", f"prctl:EINVAL:0={PR_SET_SECCOMP}"], "CONFIG_SECCOMP_FILTER"),
    ([f"setsockopt:kill:0=5:2={socket.SO_RCVTIMEO}"], "system call filter"),
])
def test_a_broken_sandbox_is_reported_at_start_and_on_upload(new_node, next_tune, rules, remedy):
    node = new_node(command_prefix=filtered(*rules))
    wait_until(lambda: "self-test failed" in node.log() and remedy in node.log(), "the self-test reports")
    assert remedy in assert_problem(node.upload(next_tune()), 503, "unavailable")["detail"]


def test_a_read_error_is_blamed_on_the_disk_and_a_crash_on_its_file(new_node, next_tune):
    unreadable, crashing = next_tune(seconds=2), next_tune(seconds=3)
    node = new_node(command_prefix=filtered(on_reading(unreadable, "EIO"), on_reading(crashing, "kill")))
    assert "disk" in assert_problem(node.upload(unreadable), 503, "unavailable")["detail"]
    assert_problem(node.upload(crashing), 422, "damaged_media")


def test_a_killed_analysis_does_not_mark_the_song(new_node, next_tune):
    node = new_node()
    song = node.stored(next_tune(seconds=1200))

    def kill_analysis():
        for pid in node.processes():
            with contextlib.suppress(ProcessLookupError):
                if os.sched_getscheduler(pid) == os.SCHED_BATCH:
                    os.kill(pid, signal.SIGKILL)
        return "was killed (signal 9)" in node.log()

    wait_until(kill_analysis, "the node reports the kill", 60)
    assert not facts(node, song)


def test_a_song_wrongly_marked_damaged_is_analysed_again(new_node, next_tune):
    tune = next_tune()
    node = new_node(command_prefix=filtered("setpriority:kill:1=0"))  # ends every analysis
    song = node.stored(tune)
    wait_until(lambda: "cannot analyse" in node.log(), "the analysis fails")
    assert not facts(node, song)
    restart(node, on_reading(tune, "kill"))
    assert wait_until(lambda: facts(node, song), "the song is marked", 120)["damaged"]
    restart(node)
    wait_until(lambda: not facts(node, song)["damaged"], "the mark is gone", 120)
