# SPDX-License-Identifier: AGPL-3.0-or-later
"""A node whose FFmpeg was built without some formats."""
import contextlib
import shutil
import sqlite3
import subprocess

from cluster import Cluster
from kadenza import BINARY, assert_problem, wait_until

WITHOUT = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#define HIDE(function, hidden) void* function(const char* name) { \
  static void* (*real)(const char*); \
  if (!real) real = dlsym(RTLD_NEXT, #function); \
  return strcmp(name, hidden) ? real(name) : 0; }
HIDE(avcodec_find_decoder_by_name, "alac")
HIDE(av_find_input_format, "aiff")
"""


def with_reduced_ffmpeg(folder):
    """A copy of the program. The library has FFmpeg's name, because the media process unmaps all others."""
    library = folder / "libavcodec-reduced.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=WITHOUT, text=True, check=True)
    media = folder / "kadenza-media"
    media.write_text(f'#!/bin/sh\nexport LD_PRELOAD={library} ASAN_OPTIONS=verify_asan_link_order=0\n'
                     f'exec {BINARY.resolve().parent}/kadenza-media "$@"\n')
    media.chmod(0o755)
    return shutil.copy(BINARY, folder)


def test_only_the_missing_formats_are_refused(new_node, files, tmp_path):
    node = new_node(binary=with_reduced_ffmpeg(tmp_path))
    for name in ("alac", "aiff"):
        assert f"cannot decode {name}" in assert_problem(node.upload(files[name]), 415, "unsupported_media")["detail"]
    for name in ("mp3", "flac", "aac"):
        song = node.stored(files[name])
        wait_until(lambda: node.get(f"/songs/{song['id']}/waveform").ok, f"the {name} is analysed")


def test_a_replica_without_the_decoder_keeps_the_song_and_does_not_call_it_damaged(new_node, files, tmp_path):
    binary = with_reduced_ffmpeg(tmp_path)
    cluster = Cluster(new_node)
    complete = cluster.add()
    reduced = cluster.add(start=False)
    reduced.binary = binary
    reduced.start()
    cluster.wait_complete()
    song = complete.stored(files["alac"])
    wait_until(lambda: reduced.json("/network")["repair"]["songs"], "the replica has the song")
    # It may have taken the other node's result.
    complete.stop()
    reduced.stop()
    with contextlib.closing(sqlite3.connect(reduced.data / "library.db")) as database:
        database.executescript("INSERT INTO unanalysed SELECT record FROM derived; DELETE FROM derived")
    reduced.start()
    wait_until(lambda: "cannot decode alac" in reduced.log(), "the replica tries to analyse the song")
    assert "is damaged" not in reduced.log()
    assert reduced.audio(song["id"]).content == files["alac"].read_bytes()
