# SPDX-License-Identifier: AGPL-3.0-or-later
"""Album images with CUE sheets."""
import subprocess

import pytest
from fixtures import collection, formats
from fixtures.collection import albums, convert, retag, songs, wav
from kadenza import REPOSITORY

STARTS = (0, 31, 107)  # in frames of 1/75 s


def sheet(file, titles=("Dock", "Strait", "Shore"), album="Passage", starts=STARTS):
    lines = ["REM GENRE Folk", "REM DATE 1987", 'PERFORMER "The Ferrymen"', f'TITLE "{album}"', f'FILE "{file}" WAVE']
    for number, (title, start) in enumerate(zip(titles, starts), 1):
        lines += [
            f"  TRACK {number:02} AUDIO",
            f'    TITLE "{title}"',
            f"    INDEX 01 00:{start // 75:02}:{start % 75:02}",
        ]
    return "\r\n".join(lines) + "\r\n"


def decoded(audio, width=2):
    return subprocess.run(
        ["ffmpeg", "-v", "error", "-i", "-", "-f", f"s{8 * width}le", "-"], input=audio, capture_output=True, check=True
    ).stdout


def stored_samples(node, report, width=2):
    return [decoded(node.audio(file["song"]["id"]).content, width) for file in report["files"]]


@pytest.mark.parametrize(
    "kind, options, rate, width",
    [
        ("flac", [], 44100, 2),
        ("wav", [], 44100, 2),
        ("wv", [], 44100, 2),
        ("m4a", ["-c:a", "alac"], 44100, 2),
        ("aiff", [], 44100, 2),
        ("flac", [], 48000, 3),
        ("wv", [], 48000, 3),
    ],
)
def test_tracks_have_exactly_their_samples(node, tmp_path, kind, options, rate, width):
    samples = wav(tmp_path / "source.wav", 2.01, rate, width)
    (tmp_path / "album").mkdir()
    convert(tmp_path / "source.wav", tmp_path / f"album/CDImage.{kind}", *options)
    (tmp_path / "album/rip.cue").write_text(sheet("C:\\rips\\cdimage.wav", album=f"Passage {kind} {rate}"))
    report = node.cli_json("upload", tmp_path / "album")
    edges = [start * rate // 75 * 2 * width for start in STARTS] + [len(samples)]
    assert stored_samples(node, report, width) == [samples[begin:end] for begin, end in zip(edges, edges[1:])]
    assert (report["added"], report["left_out"]) == (3, {})


def test_an_ape_image(node, tmp_path):
    image = (REPOSITORY / "tests/fixtures/tone.ape").read_bytes()
    (tmp_path / "a.ape").write_bytes(image)
    (tmp_path / "a.ape.cue").write_text(sheet("renamed.wav", album="Monkeys", starts=(0, 140, 400)))
    whole = convert(tmp_path / "a.ape", tmp_path / "whole.raw", "-f", "s16le").read_bytes()
    assert b"".join(stored_samples(node, node.cli_json("upload", tmp_path / "a.ape.cue"))) == whole


def test_tracks_get_tags_and_cover_and_are_recognised_again(new_node, tmp_path):
    node, titles = new_node(), ("Пристань", "Пролив", "Пристань")
    wav(tmp_path / "source.wav", 2)
    front = collection.picture(tmp_path / "album/cover.jpg", "blue")
    image = convert(tmp_path / "source.wav", tmp_path / "album/a.flac")
    (tmp_path / "album/a.cue").write_bytes(sheet("a.flac", titles, "Переправа").encode("cp1251"))
    first = node.cli_json("upload", tmp_path / "album")
    assert albums(node) == [("The Ferrymen", "Переправа", 1987, list(titles))]
    assert collection.cover(node, songs(node)["Пролив"]) == front
    image.unlink()
    convert(tmp_path / "source.wav", tmp_path / "album/a.wv")
    again = node.cli_json("upload", tmp_path / "album")
    assert (again["already_there"], again["tags_differ"]) == (3, 0)
    assert [file["song"]["id"] for file in again["files"]] == [file["song"]["id"] for file in first["files"]]


def test_an_embedded_sheet(node, tmp_path):
    wav(tmp_path / "source.wav", 2)
    image = retag(convert(tmp_path / "source.wav", tmp_path / "a.flac"), cuesheet=sheet("x.wav", album="Embedded"))
    assert [file["song"]["title"] for file in node.cli_json("upload", image)["files"]] == ["Dock", "Strait", "Shore"]


def test_a_sheet_with_one_file_per_track_names_them(node, tmp_path):
    for name in ("1.mp3", "2.mp3"):
        collection.track(tmp_path / name)
    (tmp_path / "a.cue").write_text(
        'PERFORMER Split\nTITLE Already\nFILE "1.wav" WAVE\nTRACK 01 AUDIO\nTITLE One\nINDEX 01 00:00:00\n'
        'TRACK 02 AUDIO\nTITLE Two\nINDEX 00 00:00:60\nFILE "2.wav" WAVE\nINDEX 01 00:00:00\n'
    )
    found = sorted(
        (file["song"]["track"], file["song"]["title"], file["song"]["format"])
        for file in node.cli_json("upload", tmp_path)["files"]
    )
    assert found == [(1, "One", "mp3"), (2, "Two", "mp3")]


def test_a_lossy_image_stays_whole_with_a_warning(node, tmp_path):
    collection.track(tmp_path / "mix.mp3")
    (tmp_path / "mix.cue").write_text(sheet("mix.mp3", album="Whole Mix"))
    report = node.cli_json("upload", tmp_path)
    assert [file["song"]["title"] for file in report["files"]] == ["Whole Mix"]
    assert "lossy" in report["warnings"][0]["detail"]


def test_wrong_sheets_are_named(node, tmp_path):
    wav(tmp_path / "a.wav", 1)
    (tmp_path / "a.cue").write_text(sheet("a.wav", starts=(0, 50, 20)))
    (file,) = node.cli_json("upload", tmp_path, expect=1)["files"]
    assert "a.cue: line 14" in file["error"]["detail"]
    (tmp_path / "a.cue").write_text(sheet("a.wav", album="Too Long"))
    files = node.cli_json("upload", tmp_path, expect=1)["files"]
    assert [file["outcome"] for file in files] == ["added", "refused", "refused"]
    assert "the image ends after 1.0 s" in files[1]["error"]["detail"]


def test_a_track_of_several_megabytes_and_samples_that_flac_cannot_hold(node, tmp_path):
    def image(*options):
        noise = ["-f", "lavfi", "-i", "anoisesrc=d=20:r=44100:seed=1", "-ac", "2"]
        formats.ffmpeg(*noise, *options, tmp_path / "a.wav")

    (tmp_path / "a.cue").write_text(sheet("a.wav", album="Noise"))
    image("-c:a", "pcm_s32le")
    assert "more than 24 bits" in node.cli_json("upload", tmp_path, expect=1)["files"][0]["error"]["detail"]
    image("-c:a", "pcm_s24le")
    stored = stored_samples(node, node.cli_json("upload", tmp_path), 3)
    assert b"".join(stored) == decoded((tmp_path / "a.wav").read_bytes(), 3)
