# SPDX-License-Identifier: AGPL-3.0-or-later
"""A user who runs whatever command a message advises. Only accepting and repairing give a recording up."""
import re
import shlex

from retention import backup_steps, retag_steps, steps
from retention.steps import pick, step
from retention.world import TIMEOUT, control

ADVICE = re.compile(r"“kadenza ([^”]+)”")
USAGE_ERROR = 2


def run_as_printed(run, node, words):
    """With the folder for PATH or where an argument is missing, and with a yes to any question."""
    run.note(f"{node.name} runs kadenza {' '.join(words)}")
    words = [node.disk.root if word == "PATH" else word for word in words]
    for more in ([], [node.disk.root]) if words[0] == "folder" else ([],):
        options = {"env": {"KADENZA_DATA": str(node.data)}, "timeout": TIMEOUT}
        result = node.cli(*words, *more, **options)
        if "--yes" in result.stderr:
            result = node.cli(*words, *more, "--yes", **options)
        assert result.returncode >= 0, result
        if result.returncode != USAGE_ERROR:
            return result.stdout + result.stderr
    return ""


def follow(run, random, node, advice):
    """Returns what the command prints. The model has to be told of those that write files or end a backup."""
    overwritten = [path for _, path in backup_steps.overwritten_paths(run, {node} & {*backup_steps.online_nodes(run)})]
    match words := shlex.split(advice):
        case ["trash", "empty"]:
            return steps.empty_all(run, node)
        case ["folder", "accept", *_]:
            if overwritten:
                backup_steps.accept_within(run, node, pick(random, overwritten))
        case ["folder", "repair", *rest]:
            if overwritten:
                place = pick(random, overwritten) if any(not word.startswith("--") for word in rest) else ""
                backup_steps.repair_within(run, node, place, *(word for word in rest if word.startswith("--")))
                run.scan(node)
        case ["folder", "restore", *_]:
            if node.disk.is_dead and run.world.is_whole:
                steps.restore_folder(run, node)
                run.scan(node)
        case ["folder", "drop-old-tags", *_]:
            retag_steps.drop_while_full(run, random, node)
        case ["folder", "prune", _, "--all"]:
            run.model.prune(node.name)  # advised only for replaced files, when space is short
            return run_as_printed(run, node, words)
        case ["folder", "remove", *_]:
            pass  # advised only for a folder that is gone for good, which is the step `forget`
        case _:
            return run_as_printed(run, node, words)
    return ""


def follow_all(run, random, node):
    """Of `folder status` and `doctor`, and then of the commands that those advise."""
    text = run_as_printed(run, node, ["folder", "status"])
    text += "".join(finding["detail"] for finding in control(node, "doctor")["findings"])
    followed = {"folder status", "doctor"}
    if "Do not run it until another node has a backup" in " ".join(text.split()):
        followed.add("folder scan --release-copies")
    while left := sorted({" ".join(advice.split()) for advice in ADVICE.findall(text)} - followed):
        followed.add(advice := pick(random, left))
        text += follow(run, random, node, advice)


@step(5)
def follow_advice(run, random):
    follow_all(run, random, pick(random, (node for node in run.world.running if node.disk.id and run.model.has_holds)))
