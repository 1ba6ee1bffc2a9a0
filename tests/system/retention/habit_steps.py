# SPDX-License-Identifier: AGPL-3.0-or-later
"""What taggers do: they move and rewrite file after file while scans run."""
from retention.pool import retags, tunes
from retention.steps import pick, present_files, scan, step, write


def exchange(run, random, node, path, target, file):
    """A scan may see either end first."""
    def delete():
        run.note(f"{node.name}:{path} is deleted")
        run.model.delete(node.name, path)
        (node.disk.root / path).unlink()

    for action in random.sample([delete, lambda: write(run, node, target, file)], 2):
        action()
        scan(run, random, node)


@step(4)
def import_with_a_tagger(run, random):
    node, path, file = pick(random, (one for one in present_files(run) if one[2].track and retags(one[2])))
    target = f"Sorted {run.model.step}/{path.rpartition('/')[2]}"
    run.model.doubt(node.name, path)
    exchange(run, random, node, path, target, pick(random, [file, *retags(file)]))


@step(3)
def upgrade_to_flac(run, random):
    node, path, file = pick(random, (one for one in present_files(run) if one[2].extension == "mp3"))
    better = pick(random, (one for one in tunes() if one.track == file.track and one.is_lossless))
    exchange(run, random, node, path, f"Lossless {run.model.step}/{file.track}.flac", better)


@step(3)
def retag_under_the_same_date(run, random):
    node, path, old = pick(random, (one for one in present_files(run) if one[2].track and not one[2].damage))
    file = pick(random, retags(old))
    run.note(f"{node.name}:{path} becomes {file}, and keeps its date")
    run.model.write(node.name, path, file)
    node.disk.write(path, file.content, keep_time=True)
    scan(run, random, node)
