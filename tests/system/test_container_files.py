# SPDX-License-Identifier: AGPL-3.0-or-later
"""The image's health check and the compose file, without building the image."""
import json
import os
import shutil
import subprocess

import pytest
from containers import COMPOSE, shipped_service
from kadenza import REPOSITORY


def check_health(*command, **environment):
    """Runs the check beside a process 1 that has `command` as its arguments."""
    init = ["unshare", "--map-root-user", "--pid", "--fork", "--mount-proc", "sh", "-c", '"$0"; exit $?']
    defaults = {"PATH": os.environ["PATH"], "KADENZA_CONFIG": str(REPOSITORY / "packaging/config.toml")}
    return subprocess.run([*init, REPOSITORY / "packaging/container-health", "kadenza", "serve", *command],
                          env=defaults | environment, timeout=60).returncode


def test_the_health_check_finds_the_port_wherever_it_is_set(new_node, tmp_path):
    node, config = new_node(standalone=True), tmp_path / "config.toml"
    address = f"0.0.0.0:{node.port}"
    assert check_health(KADENZA_HTTP=f"{address},[::]:{node.port}") == 0
    assert check_health("--https", "--http", address) == check_health(f"--http={address}") == 0
    for text in ((REPOSITORY / "packaging/config.toml").read_text().replace("4747", str(node.port)),
                 f"[serve]\n# http = 'old'\nhttps-name = 'attic'\nhttp = [\n  '{address}',\n]\n"):
        config.write_text(text)
        assert check_health(KADENZA_CONFIG=str(config)) == check_health("--config", config) == 0
    node.stop()
    assert check_health(KADENZA_HTTP=address) == 1


def test_the_music_is_mounted_read_only_and_never_created():
    music = shipped_service()["volumes"][0]
    assert music["read_only"] and music["bind"] == {"create_host_path": False}


@pytest.mark.skipif(not shutil.which("docker-compose"), reason="needs Compose 2 or later, which Debian 12 lacks")
def test_compose_keeps_a_password_that_is_written_as_the_file_says(tmp_path):
    assert "pa$$word" in COMPOSE
    (tmp_path / "compose.yaml").write_text(COMPOSE.replace('NOTIFY: ""', 'NOTIFY: "ntfys://me:pa$$word@n.example/t"'))
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "DOCKER_HOST": f"unix://{tmp_path}/none"}
    read = subprocess.run(["docker-compose", "config", "--format", "json"], cwd=tmp_path, env=environment,
                          capture_output=True, text=True, timeout=60)
    assert (read.returncode, read.stderr) == (0, "")
    service = json.loads(read.stdout)["services"]["kadenza"]
    assert "me:pa$word@" in service["environment"]["KADENZA_NOTIFY"].replace("$$", "$")  # its output is escaped too
    assert not service["volumes"][0]["bind"].get("create_host_path")
