# SPDX-License-Identifier: AGPL-3.0-or-later
"""Home routers between test hosts, made with nftables, and clusters that span them.

The "internet" is one more virtual switch. Like every test LAN it has no link to the machine's own network.
"""
import fcntl
import functools
import itertools
import re
import shlex
import subprocess

from cluster import id_of, order, raw_id
from fixtures import mp3
from hosts import RPC_PORT
from kadenza import BINARY, REPOSITORY, wait_until
from machines import operate, wait_connected

# miniupnpd refuses to work on the ranges that are reserved for documentation.
PUBLIC_SUBNET = "11.0.0"
# Every home has the same one, as most real homes do.
HOME_SUBNET = "192.168.1"

RULES = """
flush ruleset
table inet filter {{
    chain miniupnpd {{}}
    chain prerouting_miniupnpd {{}}
    chain postrouting_miniupnpd {{}}
    chain input {{
        type filter hook input priority 0
        iifname eth0 ct state != {{ established, related }} drop
    }}
    chain forward {{
        type filter hook forward priority 0; policy drop
        {blocked}
        ct state invalid drop
        ct state {{ established, related }} accept
        ct status dnat accept
        iifname eth1 oifname != eth1 accept
    }}
    chain prerouting {{
        type nat hook prerouting priority -100
        jump prerouting_miniupnpd
    }}
    chain postrouting {{
        type nat hook postrouting priority 100
        oifname eth0 masquerade {ports}
    }}
}}
"""


class Router:
    """NAT from a new LAN to `uplink`, without hairpin. Whatever arrives unasked is dropped in silence."""

    def __init__(self, internet, uplink, subnet=HOME_SUBNET, random_ports=False, udp=True, timeout=None):
        self.internet = internet
        self.lan = internet.hosts.lan(subnet=subnet)
        self.box = uplink.host()
        self.box.connect(self.lan)
        self.daemon = self.prefix = None
        self.rules = RULES.format(blocked="" if udp else "meta l4proto udp drop",
                                  ports="fully-random" if random_ports else "")
        self.load_rules()
        self.set("ipv4/ip_forward", 1)
        if timeout:
            self.set("netfilter/nf_conntrack_tcp_loose", 0)  # a forgotten connection is not picked up again
            for name in ("tcp_timeout_established", "udp_timeout", "udp_timeout_stream"):
                self.set(f"netfilter/nf_conntrack_{name}", timeout)

    @property
    def address(self):
        return self.box.addresses[0]

    def set(self, name, value):
        subprocess.run([*self.box.enter, "tee", f"/proc/sys/net/{name}"], input=str(value), text=True, check=True,
                       stdout=subprocess.DEVNULL)

    def load_rules(self):
        subprocess.run([*self.box.enter, "nft", "-f", "-"], input=self.rules, text=True, check=True)

    def host(self):
        host = self.internet.hosts.host(self.lan)
        host.run(f"ip route add default via {self.box.addresses[1]}")
        if self.prefix:
            host.ipv6 = f"{self.prefix}{self.lan.ports}"
            host.run(f"ip address add {host.ipv6}/64 dev eth0 nodad")
            host.run(f"ip route add default via {self.prefix}1")
        return host

    def offer_ipv6(self, works=True):
        """Later hosts get a public address, `ipv6`, behind the firewall. Unless it `works`, their packets vanish."""
        self.prefix = f"2001:db8:{self.lan.number}::"
        self.box.run(f"ip address add {self.prefix}1/64 dev eth1 nodad")
        if works:
            self.set("ipv6/conf/all/forwarding", 1)
            self.internet.add_ipv6(self.box, self.prefix)
        return self

    def allow_ipv6(self, host, port):
        self.box.run(f"nft add rule inet filter forward ip6 daddr {host.ipv6} tcp dport {port} accept")

    def hairpin(self, host, port):
        """Forwards a port for connections from its own LAN too."""
        self.box.run(f"nft add rule inet filter prerouting iifname eth1 ip daddr {self.address} tcp dport {port} "
                     f"dnat ip to {host.addresses[0]}")
        self.box.run("nft add rule inet filter postrouting iifname eth1 oifname eth1 masquerade")

    def forward(self, host, port=RPC_PORT):
        """What an owner sets up by hand."""
        for protocol in ("tcp", "udp"):
            self.box.run(f"nft add rule inet filter prerouting iifname eth0 {protocol} dport {port} "
                         f"dnat ip to {host.addresses[0]}")

    def forget_connections(self):
        subprocess.run([*self.box.enter, "conntrack", "--flush"], check=True, capture_output=True)

    def reboot(self):
        """Loses its connections and port mappings."""
        command = self.daemon and self.daemon.args
        self.stop_daemon()
        self.set("netfilter/nf_conntrack_tcp_loose", 0)
        self.load_rules()
        self.forget_connections()
        if command:
            self.start_daemon(command)

    def change_address(self):
        self.box.change_address(self.internet.unused_address())
        self.forget_connections()

    def offer_port_mapping(self, upnp=False, nat_pmp=False, secure=True):
        """Runs Debian's miniupnpd in the router's namespace."""
        fetch = [REPOSITORY / "scripts/fetch_package", "miniupnpd-nftables", REPOSITORY / "build/packages"]
        with open(BINARY, "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # tests run in parallel
            folder = subprocess.run(fetch, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
        yes = {True: "yes", False: "no"}
        config = self.box.home / "miniupnpd.conf"
        config.write_text(f"ext_ifname=eth0\nlistening_ip=eth1\nenable_upnp={yes[upnp]}\nenable_natpmp={yes[nat_pmp]}\n"
                          f"secure_mode={yes[secure]}\nminissdpdsocket={self.box.home}/none\n"
                          "uuid=00000000-0000-4000-8000-000000000001\n"
                          "upnp_table_name=filter\nupnp_nat_table_name=filter\n"
                          f"allow 443-65535 {self.lan.subnet}.0/24 1024-65535\ndeny 0-65535 0.0.0.0/0 0-65535\n")
        self.start_daemon([*self.box.enter, f"{folder}/usr/sbin/miniupnpd", "-d", "-f", config,
                           "-P", self.box.home / "miniupnpd.pid"])

    def start_daemon(self, command):
        (self.box.home / "miniupnpd.pid").unlink(missing_ok=True)
        with open(self.box.home / "miniupnpd.log", "ab") as log:
            self.daemon = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(lambda: re.search(r":(1900|5351)\b", self.box.run("ss -uln")), "miniupnpd listens")

    def stop_daemon(self):
        if self.daemon:
            self.daemon.kill()
            self.daemon.wait()
            self.daemon = None

    def mapped_hosts(self):
        """The LAN addresses that miniupnpd forwards to."""
        return set(re.findall(r"to ([\d.]+):", self.box.run("nft -n list chain inet filter prerouting_miniupnpd")))

    def mappings(self):
        """The external ports that miniupnpd forwards, one entry for each protocol."""
        rules = self.box.run("nft -n list chain inet filter prerouting_miniupnpd")
        return sorted(map(int, re.findall(r"dport (\d+)", rules)))


class Internet:
    """Public hosts and homes. Packets to private addresses vanish, as they do at a provider."""

    def __init__(self, hosts):
        self.hosts = hosts
        self.lan = hosts.lan(subnet=PUBLIC_SUBNET)
        self.routers = []
        self.changes = 0
        self.ipv6_backbone = None

    def host(self):
        host = self.hosts.host(self.lan)
        host.run(f"ip route add default via {PUBLIC_SUBNET}.254")
        self.add_silent_gateway(host)
        return host

    @staticmethod
    def add_silent_gateway(host):
        host.run(f"ip neighbour replace {PUBLIC_SUBNET}.254 lladdr 02:00:00:00:00:fe dev eth0")

    def add_ipv6(self, host, prefix=None):
        """Connects a host to the IPv6 internet, past any carrier-grade NAT, and returns its address.

        A router names the `prefix` of its LAN.
        """
        if not self.ipv6_backbone:
            self.ipv6_backbone = self.hosts.lan(ipv4=False)
            self.ipv6_backbone.run("sysctl -q net.ipv6.conf.all.forwarding=1")
            self.ipv6_backbone.run("ip address add 2001:db8::ffff/64 dev switch nodad")
        host.connect(self.ipv6_backbone)
        address = f"2001:db8::{self.ipv6_backbone.ports}"
        host.run(f"ip address add {address}/64 dev {host.interfaces[-1]} nodad")
        host.run("ip route add default via 2001:db8::ffff")
        if prefix:
            self.ipv6_backbone.run(f"ip route add {prefix}/64 via {address}")
        return address

    def unused_address(self):
        self.changes += 1
        return f"{PUBLIC_SUBNET}.{200 + self.changes}"

    def router(self, behind=None, **options):
        self.routers.append(Router(self, behind or self, **options))
        return self.routers[-1]

    def double_nat(self):
        return self.router(behind=self.router(subnet="100.64.0"))

    def close(self):
        for router in self.routers:
            router.stop_daemon()


def found(host, *options, binary=BINARY):
    """Starts the first node of a cluster."""
    return host.node("--rpc", f"0.0.0.0:{RPC_PORT}", "--name", host.name, *options, binary=binary).start()


def invited(host, issuer, *options):
    """A node with the command that an invitation prints; not started yet.

    That command searches for routers, so it may run on a test host only.
    """
    [command] = re.findall(r"^ *(kadenza serve .*)$", operate(issuer, "cluster", "invite").stderr, re.MULTILINE)
    return host.node(*shlex.split(command)[2:], "--name", host.name, *options)


def join(issuer, *machines, options=()):
    nodes = [invited(host, issuer, *options).launch() for host in machines]
    for node in nodes:
        wait_until(node.is_ready, f"{node.name} is ready", 90)
    return nodes


def song_only_on(holder, size, first=0):
    """Uploads songs to a cluster with one replica until one lands on `holder`; returns it and its bytes."""
    members = {raw_id(member["id"]): member["id"] for member in holder.json("/network")["nodes"]}
    for number in range(first, first + 100):
        tune = mp3.tune(number, size / 40_000, 320, title=f"Tune {number}", artist="Router Test")
        song = holder.stored(tune)
        if order(raw_id(song["id"]), members)[0] == id_of(holder):
            return song, tune
    raise AssertionError(f"no song was placed on {holder.name}")


def connectivity(node):
    return node.json("/network")["connectivity"]


def seen_by(node, other):
    """The entry of `other` in the node's list of members."""
    return next((member for member in node.json("/network")["nodes"] if member["name"] == other.name), {})


def wait_relays(node, count=1):
    wait_until(lambda: len(connectivity(node)["relays"]) == count, f"{node.name} has {count} relays", 90)


def wait_reachability(node, state):
    wait_until(lambda: connectivity(node)["reachability"] == state, f"{node.name} is {state}", 90)


def calls(node, other):
    return node.cli("rpc", other.name, "Node.Describe", "--data", node.data).returncode == 0


def wait_reconnected(nodes):
    """After a router fault. A member stays listed as healthy until a request finds its connection dead."""
    for node, other in itertools.permutations(nodes, 2):
        wait_until(functools.partial(calls, node, other), f"{node.name} reaches {other.name}", 90)
    wait_connected(nodes)


def wait_path(node, other, path):
    def reached():
        calls(node, other)
        return seen_by(node, other).get("path") == path

    wait_until(reached, f"the path from {node.name} to {other.name} is {path}", 90)
