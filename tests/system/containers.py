# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stand-in for a container engine: it runs the shipped compose file's service from the image, under bubblewrap."""
import contextlib
import json
import os
import secrets
import signal
import subprocess
from pathlib import Path

import yaml
from kadenza import REPOSITORY, wait_until
from nspawn import is_real_root, newest_package, output_of

# KADENZA_IMAGE names an archive to test instead of building one.
ARCHIVE = Path(os.environ.get("KADENZA_IMAGE", REPOSITORY / "build/package/image.tar"))
COMPOSE = (REPOSITORY / "packaging/node/compose.yaml").read_text()
BRIDGE_SUBNET = "172.18.0"
# A key that is not listed would be ignored here, and so go untested.
KNOWN_KEYS = {"image", "pull_policy", "restart", "user", "environment", "volumes", "ports", "read_only", "tmpfs",
              "cap_drop", "security_opt", "init", "stop_grace_period", "logging"}


def prepare():
    """Builds the image from the package of nspawn.prepare(). Needs the network, which the workers of pytest lack."""
    if is_real_root() and "KADENZA_IMAGE" not in os.environ:
        output_of(REPOSITORY / "scripts/image", newest_package(), ARCHIVE)


class Image:
    """The archive, loaded into `folder`."""

    def __init__(self, folder):
        buildah = ["buildah", "--root", folder / "storage", "--runroot", folder / "run", "--storage-driver", "vfs"]
        container = output_of(*buildah, "from", "--quiet", f"docker-archive:{ARCHIVE}")
        self.root = Path(output_of(*buildah, "mount", container))
        self.config = json.loads(output_of(*buildah, "inspect", container))["Docker"]["config"]


def shipped_service(replacements=None, **environment):
    """The compose file's service after a user's edits, which may only fill in settings that it has."""
    text = COMPOSE
    for old, new in (replacements or {}).items():
        assert old in text
        text = text.replace(old, str(new))
    service = yaml.safe_load(text)["services"]["kadenza"]
    assert set(environment) <= set(service["environment"])
    service["environment"] |= environment
    return service


class Engine:
    """A host in the `home`, with a bridge behind NAT and one service. Each up() makes a new container, with another
    address and host name; only volumes last."""

    def __init__(self, internet, home, image, names):
        self.bridge = internet.router(behind=home, subnet=BRIDGE_SUBNET)
        self.host, self.image, self.names = self.bridge.box, image, names
        self.address = self.host.addresses[0]
        self.container = self.process = self.service = self.init = None
        self.published = {}

    def publish(self, container, ports):
        self.published[container] = ports
        self.bridge.load_rules()
        for target, mappings in self.published.items():
            for mapping in mappings:
                numbers, _, protocol = mapping.partition("/")
                outer, inner = numbers.split(":")
                self.host.run(f"nft add rule inet filter prerouting iifname eth0 {protocol or 'tcp'} dport {outer} "
                              f"dnat ip to {target.addresses[0]}:{inner}")
        self.bridge.forget_connections()

    def volume(self, name, target="/var/lib/kadenza"):
        """A new named volume starts as a copy of the image's folder, with its owner and mode."""
        folder = self.host.home / f"volume-{name}"
        if not folder.exists():
            output_of("cp", "-a", f"{self.image.root}{target}", folder)
        return folder

    def as_user(self):
        uid, gid = self.service.get("user", self.image.config["User"]).split(":")
        variables = self.image.config["Env"] + [f"{key}={value}" for key, value in self.service["environment"].items()]
        return ["/usr/bin/env", "-i", *variables, "setpriv", f"--reuid={uid}", f"--regid={gid}", "--clear-groups",
                "--inh-caps=-all", "--bounding-set=-all", "--no-new-privs"]

    def mounts(self):
        words = []
        for entry in sorted(self.image.root.iterdir()):
            words += ["--symlink", os.readlink(entry)] if entry.is_symlink() else ["--ro-bind", entry]
            words.append(f"/{entry.name}")
        hosts_file = self.container.home / "etc-hosts"
        hosts_file.write_text("".join(f"{address} {name}\n" for name, address in self.names.items()))
        hosts_file.chmod(0o644)
        words += ["--proc", "/proc", "--dev", "/dev", "--ro-bind", hosts_file, "/etc/hosts"]
        for path in self.service["tmpfs"]:
            words += ["--perms", "1777", "--tmpfs", path]
        for volume in self.service["volumes"]:
            if isinstance(volume, dict):
                words += ["--ro-bind" if volume["read_only"] else "--bind", volume["source"], volume["target"]]
            else:
                source, target = volume.split(":")
                words += ["--bind", source if source.startswith("/") else self.volume(source, target), target]
        return [*words, "--remount-ro", "/"]

    def launch(self, service):
        self.down()
        assert set(service) <= KNOWN_KEYS
        assert service["read_only"] and service["init"] and service["cap_drop"] == ["ALL"]
        self.service, self.container = service, self.bridge.host()
        self.publish(self.container, service["ports"])
        reader, writer = os.pipe()
        with (self.container.home / "log").open("w") as log:
            self.process = subprocess.Popen(
                [*self.container.enter, "bwrap", "--die-with-parent", "--info-fd", str(writer), "--unshare-pid",
                 "--unshare-ipc", "--unshare-uts", "--hostname", secrets.token_hex(6), *self.mounts(), "--chdir", "/",
                 *self.as_user(), *self.image.config["Entrypoint"], *self.image.config["Cmd"]],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=[writer])
        os.close(writer)
        with open(reader) as info:
            self.init = json.load(info)["child-pid"]

    def up(self, service):
        """docker compose up -d --wait --force-recreate"""
        self.launch(service)

        def is_healthy():
            assert self.process.poll() is None, self.log()
            return "listens" in self.log() and self.run(*self.image.config["Healthcheck"]["Test"][1:]).returncode == 0

        wait_until(is_healthy, "the container is healthy", 120)

    def down(self):
        self.published.pop(self.container, None)
        if self.process and self.process.poll() is None:
            os.kill(int(output_of("pgrep", "--parent", str(self.init))), signal.SIGTERM)
            assert self.process.wait(60) == 0, self.log()

    def run(self, *command):
        """docker compose exec"""
        enter = ["nsenter", f"--target={self.init}", "--mount", "--pid", "--net", "--uts", "--ipc", "--root", "--wd"]
        return subprocess.run([*enter, *self.as_user(), *command], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=300)

    def kadenza(self, *arguments):
        result = self.run("kadenza", *arguments)
        assert result.returncode == 0, result.stdout + result.stderr
        return result

    def log(self):
        return (self.container.home / "log").read_text(errors="replace")

    def close(self):
        if self.process:
            print("\n".join([line for line in self.log().splitlines() if '"GET' not in line][-40:]))
            if self.process.poll() is None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(self.init, signal.SIGKILL)
            self.process.wait()
