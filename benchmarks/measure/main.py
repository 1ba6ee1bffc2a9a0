# SPDX-License-Identifier: AGPL-3.0-or-later
"""./bench: prepares a node with the measured library, measures, prints one table."""
import argparse
import contextlib
import functools
import os
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
os.environ.setdefault("KADENZA_BIN", str(REPOSITORY / "build/release/bin/kadenza"))
sys.path[:0] = [str(REPOSITORY / "benchmarks"), str(REPOSITORY / "tests"), str(REPOSITORY / "tests/system")]

import urllib3  # noqa: E402
from fixtures import library  # noqa: E402
from kadenza import Node, wait_until  # noqa: E402
from measure import analysis, backup, backup_costs, backup_journey, finished, latency, lyrics, radio  # noqa: E402
from measure import (audio, cluster, cluster_search, datasets, documents, failover, folders, idle, machine,  # noqa: E402
                     manual, memory, million, nginx, overload, peers, personal, relay, release, repair, reupload, search,
                     slow_links, smoke, streaming, subsonic_api, table, together, transcode, upload, web)

GROUPS = {"import": lambda bench: bench.import_rows(), "audio": audio.rows, "login": audio.login_rows, "search": search.rows,
          "lyrics": lyrics.rows, "latency": latency.rows,
          "release": release.rows, "analysis": analysis.rows, "lists": search.list_rows, "peers": peers.rows,
          "million": million.rows, "upload": upload.small_rows, "large": upload.large_rows, "idle": memory.idle_rows,
          "listeners": memory.listener_rows, "web": web.rows, "cluster": cluster.rows,
          "cluster-upload": cluster.small_files_rows, "million-cluster": cluster_search.million_rows,
          "lost-index": cluster_search.lost_index_rows, "documents": documents.rows, "scrobble": personal.scrobble_rows,
          "repair": repair.rows, "failover": failover.rows, "overload": overload.rows, "slow-links": slow_links.rows,
          "streaming": streaming.rows,
          "relay": relay.rows, "idle-cluster": idle.rows, "reupload": reupload.rows, "subsonic": subsonic_api.rows,
          "transcode": transcode.rows, "history": personal.history_rows, "smart-playlists": personal.smart_playlist_rows,
          "folders": folders.rows, "folders-200k": folders.many_files_rows, "backup-scan": backup.scan_rows,
          "directories": folders.browsing_rows,
          "backup": backup.first_backup_rows, "backup-status": backup.status_rows, "backup-restore": backup.restore_rows,
          "backup-traffic": backup_costs.traffic_rows, "backup-link": backup_costs.link_rows,
          "backup-reads": backup_costs.read_rows,
          "backup-seed": backup_costs.seed_rows, "backup-writes": backup_costs.write_rows,
          "backup-album": backup_costs.album_rows, "backup-journey": backup_journey.rows,
          "together": together.rows, "radio": radio.speed_rows, "radio-quality": radio.quality_rows,
          "grouping": radio.grouping_rows, "only-mine": radio.only_mine_rows}
PAGE = "docs/reference/benchmarks.md"
NEEDS_LIBRARY = {"search", "lists", "peers", "idle", "listeners", "web"}


def say(text):
    print(f"· {text}", file=sys.stderr, flush=True)


class Bench:
    """What groups share, each started on first use: a node, a second one behind TLS, and nginx with one of its files.
    `exit` ends what the current group has started."""

    def __init__(self, scratch, cache, music, rounds, with_library):
        self.scratch, self.cache, self.library, self.rounds = Path(scratch), cache, music, rounds
        self.with_library = with_library
        self.stamp = int(time.time())
        self.shared, self.exit = contextlib.ExitStack(), contextlib.ExitStack()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.shared.close()

    def start(self, node):
        self.shared.callback(node.destroy)
        node.start().stored(self.library / "large" / "large 1.mp3")
        wait_until(lambda: memory.analysed(node), "the songs are analysed", 60)
        return datasets.wait_indexed(node)

    @functools.cached_property
    def node(self):
        # Without a line in the log for each request, as nginx here.
        node = Node(self.scratch / "node", *datasets.QUIET, standalone=True)
        if self.with_library:
            datasets.copy_library(datasets.imported(self), node.data)
        return self.start(node)

    @functools.cached_property
    def secure(self):
        certificate, key = self.certificate
        node = Node(self.scratch / "secure", *datasets.QUIET, "--tls-cert", certificate, "--tls-key", key, standalone=True)
        node.scheme = "https"
        return self.start(node)

    @functools.cached_property
    def certificate(self):
        return nginx.make_certificate(self.scratch)

    @functools.cached_property
    def large_song(self):
        return self.node.stored(self.library / "large" / "large 1.mp3")

    @property
    def songs(self):
        return self.node.json("/totals")["songs"]

    @functools.cached_property
    def nginx_urls(self):
        served = self.scratch / "served"
        served.mkdir()
        # The very file: how another copy lies in memory alone makes up to a fifth more or less.
        (served / "song.mp3").hardlink_to(self.node.blobs()[self.large_song["audio_hash"]])
        return self.shared.enter_context(nginx.serving(self.scratch / "nginx", served, *self.certificate))

    def ours(self, path, tls):
        """What the load client needs to ask the node: URL, path, log-in."""
        node = self.secure if tls else self.node
        return (node.url, path), [f"Authorization: Bearer {node.token}"]

    def nginx(self, tls):
        return self.nginx_urls[1 if tls else 0], "/song.mp3"

    def import_rows(self):
        node = datasets.standalone(self, "import")
        started = time.perf_counter()
        files = datasets.upload_library(self, node)
        yield table.Row(f"import of {files:,} files, command line", "files/s", [files / (time.perf_counter() - started)])
        started = time.perf_counter()
        datasets.wait_analysed(node)
        yield table.Row(f"loudness and waveforms after an upload of {files:,} files", "s", [time.perf_counter() - started])
        datasets.imported(self, node)

    def restart(self):
        self.node.stop()
        self.node.start()


def on_timeout(*_):
    raise RuntimeError("the group took longer than --timeout")


def measure_group(bench, name, rows, timeout):
    """Appends the group's rows as they come; returns whether it ran to its end."""
    say(f"measuring: {name}")
    started = time.monotonic()
    try:
        with bench.exit:
            bench.exit.callback(signal.alarm, 0)
            signal.alarm(timeout)
            for row in GROUPS[name](bench):
                rows.append(row)
                say("  " + " | ".join(filter(None, table.cells(row))))
    except Exception:
        say(f"{name} failed:\n{traceback.format_exc()}")
        return False
    say(f"{name} took {time.monotonic() - started:.0f} s")
    return True


def measure(chosen, scratch, arguments):
    """Returns the rows by group, and the names of the groups that failed."""
    cache, music = arguments.cache, None
    if not all(name.startswith(("backup", "latency")) for name in chosen):  # those write their own files
        say("preparing the library (made once, then kept)")
        music = library.make(cache / "library")
        if arguments.smoke:
            cache = cache / "smoke"
            music = smoke.shrink(music, cache / "library")
    rows, failed = {name: [] for name in chosen}, []
    rounds = 1 if arguments.smoke else arguments.rounds
    done = finished.Finished(arguments.cache, Path(os.environ["KADENZA_BIN"]), (rounds, backup.SCALE, arguments.smoke))
    with Bench(scratch, cache, music, rounds, with_library=not NEEDS_LIBRARY.isdisjoint(chosen)) as bench:
        for name in rows:
            if arguments.resume and (earlier := done.rows(name)) is not None:
                say(f"already measured: {name}")
                rows[name] = earlier
            elif measure_group(bench, name, rows[name], arguments.timeout):
                done.save(name, rows[name])
            else:
                failed.append(name)
    return rows, failed


def parse_arguments():
    parser = argparse.ArgumentParser(prog="./bench", description=__doc__.split(": ", 1)[1])
    parser.add_argument("--only", metavar="NAME", action="append", choices=GROUPS,
                        help="only this group; may be repeated, and groups run in that order: " + ", ".join(GROUPS))
    parser.add_argument("--rounds", metavar="N", type=int, default=5, help="how often each pair is measured (5)")
    parser.add_argument("--scale", metavar="FACTOR", type=float, default=1, help="multiply the numbers of files in the backup groups (1)")
    parser.add_argument("--resume", action="store_true",
                        help="keep the figures of the groups that this program has finished here with these settings")
    parser.add_argument("--json", action="store_true", help="print JSON instead of the table")
    parser.add_argument("--timeout", metavar="SECONDS", type=int, default=0, help="give up a group after this time")
    output = parser.add_mutually_exclusive_group()
    output.add_argument("--write-docs", action="store_true",
                        help=f"measure the groups of {PAGE}, and replace its figures if all finish")
    output.add_argument("--smoke", action="store_true", help="use tiny sizes, to test the benchmarks; the figures mean nothing")
    parser.add_argument("--cache", metavar="DIR", type=Path,
                        default=Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kadenza-bench",
                        help="where generated libraries are kept (%(default)s)")
    parser.add_argument("--scratch", metavar="DIR", type=Path, default=REPOSITORY / "build",
                        help="on the disk to be measured (build)")
    arguments = parser.parse_args()
    if arguments.write_docs and (arguments.only or arguments.scale != 1):
        parser.error("--write-docs measures the whole page at full size; add --resume to keep finished groups")
    return arguments


def main():
    arguments = parse_arguments()
    backup.SCALE = 0.002 if arguments.smoke else arguments.scale
    latency.SMOKE = arguments.smoke
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that what was started ends, too
    signal.signal(signal.SIGALRM, on_timeout)
    urllib3.disable_warnings()
    described = machine.description(REPOSITORY)
    with tempfile.TemporaryDirectory(prefix="bench-", dir=arguments.scratch) as scratch:
        chosen = manual.GROUPS if arguments.write_docs else arguments.only or list(GROUPS)
        measured, failed = measure(chosen, scratch, arguments)
        rows = [row for group in measured.values() for row in group]
        print(table.as_json(rows, described) if arguments.json else table.markdown(rows), flush=True)
    if failed:
        say(f"failed: {', '.join(failed)}")
        return 2
    if arguments.write_docs:
        manual.write(REPOSITORY / PAGE, measured, described)
    return 0 if all(row.reached is not False for row in rows) else 1


if __name__ == "__main__":
    sys.exit(main())
