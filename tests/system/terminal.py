# SPDX-License-Identifier: AGPL-3.0-or-later
"""A person at a terminal, who answers each prompt once it has appeared."""
import os
import pty
import select
import subprocess


def converse(command, answers, env=None, seconds=400):
    """`answers` are pairs of a prompt and the line to type. Returns the exit code and the screen's text."""
    keyboard, terminal = pty.openpty()
    process = subprocess.Popen(["setsid", "--ctty", "--wait", *map(str, command)], env=env,
                               stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)
    screen, seen, answers = b"", 0, list(answers)
    readable = select.poll()  # select() refuses descriptors from 1024, which a long run reaches
    readable.register(keyboard, select.POLLIN)
    try:
        while True:
            assert readable.poll(1000 * seconds), f"it waits after:\n{screen.decode()}"
            try:
                screen += os.read(keyboard, 65536)
            except OSError:  # the command has closed the terminal
                break
            if answers and answers[0][0].encode() in screen[seen:]:
                os.write(keyboard, answers.pop(0)[1].encode() + b"\n")
                seen = len(screen)
        assert not answers, f"“{answers[0][0]}” was not asked:\n{screen.decode()}"
        return process.wait(), screen.decode().replace("\r", "")
    finally:
        process.kill()
        process.wait()
        os.close(keyboard)
