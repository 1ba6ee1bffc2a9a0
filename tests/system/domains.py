# SPDX-License-Identifier: AGPL-3.0-or-later
"""Stand-ins for deSEC, DuckDNS, DNS and Let's Encrypt (Debian's pebble), on one host of the test internet."""
import json
import os
import socket
import socketserver
import ssl
import struct
import subprocess
import threading
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qs, urlsplit

from kadenza import wait_until

DESEC_NAME = "attic.dedyn.io"
DUCKDNS_NAME = "attic.duckdns.org"
ZONES = (DESEC_NAME, DUCKDNS_NAME)
TOKEN = "s3cret-dns-token"
A, NS, SOA, TXT = 1, 2, 6, 16


def wire_name(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def dns_reply(services, query):
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
        at += 1 + query[at]
    name, kind = ".".join(labels), struct.unpack_from("!H", query, at + 1)[0]
    answers = []
    if kind == A and name not in services.unresolved:
        answers = [socket.inet_aton(one) for one in services.records.get((name, "A"), [])]
    elif kind == TXT:
        answers = [bytes([len(one)]) + one.encode() for one in services.records.get((name, "TXT"), [])]
    elif kind == NS and name in ZONES:
        answers = [wire_name("ns.example")]
    elif kind == SOA and name in ZONES:
        answers = [wire_name("ns.example") * 2 + struct.pack("!5I", 1, 60, 60, 60, 60)]
    records = b"".join(struct.pack("!HHHIH", 0xC00C, kind, 1, 60, len(one)) + one for one in answers)
    return query[:2] + struct.pack("!5H", 0x8580, 1, len(answers), 0, 0) + query[12:at + 5] + records


class TcpServer(socketserver.ThreadingTCPServer):
    daemon_threads = True


class DnsOverUdp(socketserver.BaseRequestHandler):
    def handle(self):
        query, channel = self.request
        channel.sendto(dns_reply(self.server.services, query), self.client_address)


class DnsOverTcp(socketserver.StreamRequestHandler):
    def handle(self):
        while length := self.rfile.read(2):
            reply = dns_reply(self.server.services, self.rfile.read(int.from_bytes(length, "big")))
            self.wfile.write(struct.pack("!H", len(reply)) + reply)


class Providers(BaseHTTPRequestHandler):
    def log_message(self, *arguments):
        pass

    def do_GET(self):
        services, url = self.server.services, urlsplit(self.path)
        query = {key: values[0] for key, values in parse_qs(url.query, keep_blank_values=True).items()}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with services.lock:
            services.requests += 1
            pause = services.retry_after or (b"_acme-challenge" in body and services.pauses and services.pauses.pop())
            if pause:
                status, text = 429, ""
            elif url.path == "/update":
                status, text = 200, self.duckdns(services, query)
            else:
                status, text = self.desec(services, url.path, query, body)
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", pause)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text.encode())

    do_PUT = do_GET

    def duckdns(self, services, query):
        if query["token"] != services.token or query["domains"] + ".duckdns.org" != DUCKDNS_NAME:
            return "KO"
        key = (f"_acme-challenge.{DUCKDNS_NAME}", "TXT") if "txt" in query else (DUCKDNS_NAME, "A")
        value = query.get("txt") or query.get("ip") or self.client_address[0]
        services.put(key, [] if query.get("clear") else [value])
        return "OK"

    def desec(self, services, path, query, body):
        if self.headers.get("Authorization") != f"Token {services.token}":
            return 401, json.dumps({"detail": f"Invalid: {self.headers.get('Authorization')}"})
        if path == "/" and query["hostname"] == DESEC_NAME:
            services.put((DESEC_NAME, "A"), query.get("myipv4", self.client_address[0]).split(","))
            return 200, "good"
        if not path.startswith(f"/api/v1/domains/{DESEC_NAME}/"):
            return 404, "{}"
        for one in json.loads(body or "[]"):
            name = f"{one['subname']}.{DESEC_NAME}".lstrip(".")
            services.put((name, one["type"]), [value.strip('"') for value in one["records"]])
        return 200, json.dumps([{"subname": name.removesuffix(DESEC_NAME).rstrip("."), "type": kind, "records": values}
                                for (name, kind), values in services.records.items()
                                if kind == query.get("type") and name.endswith(DESEC_NAME)])


class Services:
    """`records` is the DNS: {(name, type): values}."""

    def __init__(self, internet, certificate_seconds=45 * 86400):
        self.host = internet.host()
        self.address, home = self.host.addresses[0], self.host.home
        self.token, self.lock = TOKEN, threading.Lock()
        self.requests, self.retry_after = 0, None
        self.pauses = []  # each is the Retry-After for one change of a challenge at deSEC
        self.unresolved = set()  # names whose addresses DNS does not show
        self.records = {("ns.example", "A"): [self.address]}
        self.own_root, self.issuing_root, key = home / "services.pem", home / "issuing.pem", home / "services.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=services", "-addext", f"subjectAltName=IP:{self.address}", "-keyout", key,
                        "-out", self.own_root], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.own_root, key)
        self.servers = [self.host.call(kind, (self.address, port), handler) for kind, port, handler in (
            (socketserver.UDPServer, 53, DnsOverUdp), (TcpServer, 53, DnsOverTcp),
            (TcpServer, 443, Providers))]
        self.servers[-1].socket = tls.wrap_socket(self.servers[-1].socket, server_side=True)
        for server in self.servers:
            server.services = self
            threading.Thread(target=server.serve_forever, daemon=True).start()

        (home / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"{self.address}:14000", "managementListenAddress": f"{self.address}:15000",
            "certificate": str(self.own_root), "privateKey": str(key), "httpPort": 80, "tlsPort": 443,
            "certificateValidityPeriod": certificate_seconds}}))
        with open(home / "pebble.log", "w") as log:
            self.pebble = subprocess.Popen(
                [*self.host.enter, "pebble", "-config", home / "pebble.json", "-dnsserver", f"{self.address}:53"],
                env=os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}, stdout=log, stderr=log)
        self.issuing_root.write_text(wait_until(lambda: self.manage("roots/0"), "pebble listens"))

    def put(self, key, values):
        if values:
            self.records[key] = values
        else:
            self.records.pop(key, None)

    def addresses(self, name):
        return set(self.records.get((name, "A"), []))

    def manage(self, path):
        return subprocess.run([*self.host.enter, "curl", "--silent", "--fail", "--noproxy", "*",
                               "--cacert", self.own_root, f"https://{self.address}:15000/{path}"],
                              capture_output=True, text=True).stdout

    def issued(self):
        return (self.host.home / "pebble.log").read_text().count("Issued certificate serial")

    def is_revoked(self, serial):
        return json.loads(self.manage(f"cert-status-by-serial/{serial}"))["Status"] == "Revoked"

    def client(self, host):
        host.set_name_server(self.address)
        return host

    def options(self):
        """The settings of `kadenza cluster domain set`."""
        return ["--acme-directory", f"https://{self.address}:14000/dir", "--ca", self.own_root, "--provider-url",
                f"https://{self.address}", "--update-url", f"https://{self.address}", "--propagation-seconds", 1]

    def stop_authority(self):
        self.pebble.kill()
        self.pebble.wait()

    def close(self):
        self.stop_authority()
        for server in self.servers:
            server.shutdown()
            server.server_close()


class Phone:
    """A device in its own network that trusts only the test authority."""

    def __init__(self, internet, services):
        self.host, self.services = services.client(internet.router().host()), services

    def curl(self, url, *options):
        """The body, or None if the request failed."""
        result = subprocess.run([*self.host.prefix(), "curl", "--silent", "--fail", "--noproxy", "*",
                                 "--connect-timeout", "6", "--cacert", self.services.issuing_root,
                                 "--capath", self.host.home, *options, url], capture_output=True, timeout=120)
        return result.stdout if result.returncode == 0 else None

    def json(self, url, *options):
        return json.loads(self.curl(url, *options))

    def serial(self, name, address):
        """Of the valid certificate that `address` shows for the name; None if there is none."""
        context = ssl.create_default_context(cafile=self.services.issuing_root)
        try:
            with self.host.call(socket.create_connection, (address, 4747), 5) as plain:
                with context.wrap_socket(plain, server_hostname=name) as secure:
                    return secure.getpeercert()["serialNumber"]
        except OSError:
            return None
