# SPDX-License-Identifier: AGPL-3.0-or-later
"""`kadenza upload --watch` against a real node."""
import json
import signal
import subprocess

import pytest
from fixtures import formats
from kadenza import BINARY, wait_until


class Watch:
    def __init__(self, node, home):
        self.node = node
        self.folder, self.out, self.err = home / "music", home / "out", home / "err"
        self.folder.mkdir()
        with self.out.open("w") as out, self.err.open("w") as err:
            self.process = subprocess.Popen([BINARY, "upload", "--watch", "--settle", "1", "--json", self.folder],
                                            stdout=out, stderr=err, env=node.environment(KADENZA_SERVER=node.url))

    def files(self):
        return [file for line in self.out.read_text().split("\n")[:-1] for file in json.loads(line)["files"]]

    def result(self, number):
        return wait_until(lambda: self.files()[number:], f"result {number}")[0]

    def says(self, text):
        wait_until(lambda: text in self.err.read_text(), text)

    def interrupt(self):
        self.process.send_signal(signal.SIGINT)
        return self.process.wait(30)


@pytest.fixture
def watch(new_node, tmp_path):
    started = Watch(new_node(), tmp_path)
    yield started
    started.process.kill()
    started.process.wait()


def test_each_file_is_sent_once_and_whole(watch, next_tune):
    (watch.folder / "rare.tta").write_text("audio")
    assert watch.result(0)["error"]["code"] == "unsupported_media"
    (watch.folder / "album").mkdir()
    (watch.folder / "album/quick.mp3").write_bytes(next_tune(title="Quick"))
    audio = next_tune(seconds=10)
    with (watch.folder / "slow.mp3").open("wb", buffering=0) as slow:
        slow.write(audio[:len(audio) // 2])
        watch.says("slow.mp3: another program has the file open")
        assert watch.result(1)["song"]["title"] == "Quick"
        slow.write(audio[len(audio) // 2:])
    assert watch.node.audio(watch.result(2)["song"]["id"]).content == audio
    assert watch.interrupt() == 0
    assert len(watch.files()) == 3


def test_it_survives_a_missing_folder_and_an_offline_node(watch, next_tune):
    watch.says("Watching")
    watch.folder.rmdir()
    assert watch.result(0)["error"]["code"] == "not_found"
    watch.node.kill()
    watch.folder.mkdir()
    (watch.folder / "1.mp3").write_bytes(next_tune())
    watch.says("Uploads are paused")
    watch.node.start()
    assert watch.result(1)["outcome"] == "added"
    assert watch.interrupt() == 0


def test_an_interruption_reports_waiting_files(watch):
    with (watch.folder / "1.mp3").open("wb"):
        watch.says("open for writing")
        assert watch.interrupt() == 130
    assert json.loads(watch.out.read_text())["left"] == 1


def test_mistakes_end_it_at_the_start(node, tmp_path, next_tune):
    (tmp_path / "1.mp3").write_bytes(next_tune())
    command = ["upload", "--watch", "--settle", "1"]
    assert node.cli_json(*command, tmp_path / "typo", expect=1)["error"]["code"] == "not_found"
    assert node.cli(*command, tmp_path, "--title", "One").returncode == 2
    assert node.cli(*command, tmp_path, env={"XDG_CONFIG_HOME": str(tmp_path / "no login")}).returncode == 4


def test_a_cover_that_arrives_later_is_noticed(watch, next_tune):
    (watch.folder / "1.mp3").write_bytes(next_tune())
    assert watch.result(0)["outcome"] == "added"
    (watch.folder / "cover.jpg").write_bytes(formats.cover_jpeg())
    assert watch.result(1)["differences"] == ["cover"]
