# SPDX-License-Identifier: AGPL-3.0-or-later
"""Test hosts: network namespaces on virtual LANs, each with its own uplink rate and wall clock.

No namespace has a link to the machine's own network, so no packet can leave the test.
"""
import ctypes
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kadenza import BINARY, Node

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
HTTP_PORT = 4747
RPC_PORT = 4748


# libfaketime also shifts absolute times on the monotonic clock. Asio sets one for a timer that is due, so with a wrong
# clock all timers of a node would stop. This goes before it.
REAL_TIMERFD = """
#include <sys/syscall.h>
#include <unistd.h>
int timerfd_settime(int fd, int flags, const void* to, void* old) {
  return syscall(SYS_timerfd_settime, fd, flags, to, old);
}
"""


def faketime(folder):
    """An `env` command that fakes only the wall clock; append the variable that sets it. Builds in `folder`."""
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    timers = folder / "real_timerfd.so"
    if not timers.exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-", "-o", timers], input=REAL_TIMERFD, text=True,
                       check=True)
    sanitizer = os.environ.get("ASAN_OPTIONS", "")
    return ["env", f"LD_PRELOAD={timers}:{library}", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
            "NO_FAKE_STAT=1", f"ASAN_OPTIONS={sanitizer}:verify_asan_link_order=0"]


def why_unavailable():
    """The reason why this machine cannot make test hosts, or None."""
    probe = "ip link add name lan type bridge && ip link add name one type veth peer name two"
    result = subprocess.run(["unshare", "--net", "sh", "-c", probe], capture_output=True, text=True)
    return None if result.returncode == 0 else result.stderr.strip()


class Namespace:
    """A network namespace that ends with close(), or with the test process."""

    def __init__(self):
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up; echo; read end"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.keeper.stdout.readline(), "the namespace was not created"
        self.path = f"/proc/{self.keeper.pid}/ns/net"
        self.enter = ["nsenter", f"--net={self.path}"]

    def run(self, command):
        """Runs a set-up command whose words are separated by spaces; returns its output."""
        return subprocess.run([*self.enter, *command.split()], check=True, stdout=subprocess.PIPE, text=True).stdout

    def call(self, function, *arguments, **options):
        """Calls a function on a thread in this namespace. The sockets that it opens stay there."""
        def inside():
            with open(self.path) as namespace:
                if LIBC.setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return function(*arguments, **options)

        with ThreadPoolExecutor(1) as thread:
            return thread.submit(inside).result()

    def close(self):
        self.keeper.communicate(b"\n")


class Lan(Namespace):
    """A switch. LAN n has the addresses 192.168.n.0/24, unless `subnet` says otherwise, and fd00:n::/64."""

    def __init__(self, number, ipv4, ipv6, subnet=None):
        super().__init__()
        self.number, self.ipv4, self.ipv6 = number, ipv4, ipv6
        self.subnet = subnet or f"192.168.{number}"
        self.ports = 0
        self.run("ip link add name switch up type bridge mcast_snooping 0")


class Host(Namespace):
    """A machine. `addresses` are in the order in which it was connected, IPv4 before IPv6."""

    def __init__(self, name, home, made):
        super().__init__()
        self.name, self.home, self.made = name, home, made
        self.interfaces, self.addresses = [], []
        self.clock_file = home / "clock"
        self.names_file = home / "hosts"

    def connect(self, lan):
        lan.ports += 1
        interface = f"eth{len(self.interfaces)}"
        self.interfaces.append(interface)
        lan.run(f"ip link add name port{lan.ports} up master switch type veth "
                f"peer name {interface} netns {self.keeper.pid}")
        self.run(f"ip link set {interface} up")
        if lan.ipv4:
            self.addresses.append(f"{lan.subnet}.{lan.ports}")
            self.run(f"ip address add {self.addresses[-1]}/24 dev {interface}")
        if lan.ipv6:
            self.addresses.append(f"fd00:{lan.number}::{lan.ports}")
            self.run(f"ip address add {self.addresses[-1]}/64 dev {interface} nodad")

    def limit_uplink(self, bits_per_second, queue_ms=400):
        for interface in self.interfaces:
            self.run(f"tc qdisc replace dev {interface} root tbf rate {int(bits_per_second)}bit burst 16k "
                     f"latency {queue_ms}ms")

    def sent_bytes(self):
        links = json.loads(self.run("ip -json -stats link"))
        return sum(link["stats64"]["tx"]["bytes"] for link in links if link["ifname"] in self.interfaces)

    def set_clock(self, offset_seconds):
        """Moves the wall clock, also of running programs if it was first called before they started."""
        new = self.clock_file.with_suffix(".new")
        new.write_text(f"{int(offset_seconds):+d}\n")
        new.replace(self.clock_file)

    def set_names(self, addresses):
        """Stands in for DNS: {name: address}. Running programs see it if it was first called before they started."""
        (self.home / "nsswitch").write_text("passwd: files\nhosts: files\n")
        self.names_file.write_text("".join(f"{address} {name}\n" for name, address in addresses.items()))

    def set_name_server(self, address):
        """Programs started from now on send their DNS queries there."""
        self.set_names({"localhost": "127.0.0.1"})
        (self.home / "nsswitch").write_text("passwd: files\nhosts: files dns\n")
        (self.home / "resolv.conf").write_text(f"nameserver {address}\n")

    def change_address(self, address, interface=0):
        """Replaces the address of an interface on a LAN with IPv4 only, and keeps the default route."""
        default = self.run("ip route show default").strip()
        self.run(f"ip address del {self.addresses[interface]}/24 dev {self.interfaces[interface]}")
        self.run(f"ip address add {address}/24 dev {self.interfaces[interface]}")
        self.addresses[interface] = address
        if default:
            self.run(f"ip route replace {default}")

    def prefix(self):
        """The words that run a program on this host."""
        enter = self.enter
        if self.names_file.exists():
            script = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch" /etc/nsswitch.conf && exec "$@"'
            if (self.home / "resolv.conf").exists():
                script = 'mount --bind "$0/resolv.conf" /etc/resolv.conf && ' + script
            enter = [*enter, "unshare", "--mount", "sh", "-c", script, str(self.home)]
        if not self.clock_file.exists():
            return enter
        clock = [f"FAKETIME_TIMESTAMP_FILE={self.clock_file}", "FAKETIME_NO_CACHE=1"]
        return [*enter, *faketime(self.home.parent), *clock]

    def node(self, *options, binary=BINARY):
        """A node with the options of `kadenza serve` other than --data; not started yet."""
        node = HostNode(self, binary, *options)
        self.made.append(node)
        return node


class HostNode(Node):
    """A node on a test host. Requests and commands come from that host."""

    def __init__(self, host, binary, *options):
        super().__init__(host.home, *options, port=HTTP_PORT)
        self.host, self.binary, self.name = host, binary, host.name

    def command(self):
        return [*self.host.prefix(), str(self.binary), "serve", "--data", str(self.data), *map(str, self.options)]

    def is_ready(self):
        return self.host.call(super().is_ready)

    def request(self, method, path, **options):
        return self.host.call(super().request, method, path, **options)

    def connect(self, receive_buffer=None):
        return self.host.call(super().connect, receive_buffer)

    def cli(self, *arguments, timeout=120, text=True, input=None):
        return subprocess.run([*self.host.prefix(), str(self.binary), *map(str, arguments)], env=self.environment(),
                              capture_output=True, text=text, input=input or ("" if text else b""), timeout=timeout)


class Hosts:
    """Makes LANs and hosts; `nodes` collects the nodes that run on them."""

    def __init__(self, folder, nodes):
        self.folder, self.nodes = Path(folder), nodes
        self.lans, self.hosts = [], []

    def lan(self, ipv4=True, ipv6=False, subnet=None):
        self.lans.append(Lan(len(self.lans) + 1, ipv4, ipv6, subnet))
        return self.lans[-1]

    def host(self, *lans):
        name = f"host{len(self.hosts)}"
        (self.folder / name).mkdir()
        self.hosts.append(Host(name, self.folder / name, self.nodes))
        for lan in lans:
            self.hosts[-1].connect(lan)
        return self.hosts[-1]

    def close(self):
        for node in self.nodes:
            node.destroy()
        for namespace in self.hosts + self.lans:
            namespace.close()
