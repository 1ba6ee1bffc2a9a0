# SPDX-License-Identifier: AGPL-3.0-or-later
"""Runs a program under a system call filter, as a container runtime or systemd would.

Usage: syscall_filter.py RULE... -- PROGRAM ARGUMENT...
A rule is CALL:ACTION[:INDEX=VALUE]..., where ACTION is `kill` or an errno name and INDEX is that of an argument.
"""
import ctypes
import errno
import os
import sys

ALLOW, KILL_PROCESS, ERRNO = 0x7FFF0000, 0x80000000, 0x00050000
EQUAL = 4


class Comparison(ctypes.Structure):
    _fields_ = [("index", ctypes.c_uint), ("operator", ctypes.c_int),
                ("value", ctypes.c_uint64), ("unused", ctypes.c_uint64)]


def filtered(*rules):
    """A command prefix."""
    return [sys.executable, __file__, *rules, "--"]


def install(rules):
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(ALLOW))
    for rule in rules:
        call, action, *conditions = rule.split(":")
        pairs = [map(int, condition.split("=")) for condition in conditions]
        comparisons = (Comparison * len(pairs))(*((index, EQUAL, value, 0) for index, value in pairs))
        code = ctypes.c_uint32(KILL_PROCESS if action == "kill" else ERRNO | getattr(errno, action))
        number = library.seccomp_syscall_resolve_name(call.encode())
        assert library.seccomp_rule_add_array(context, code, number, len(pairs), comparisons) == 0, rule
    assert library.seccomp_load(context) == 0


if __name__ == "__main__":
    end = sys.argv.index("--")
    install(sys.argv[1:end])
    os.execv(sys.argv[end + 1], sys.argv[end + 1:])
