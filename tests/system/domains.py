# SPDX-License-Identifier: AGPL-3.0-or-later
"""Stand-ins for the DNS providers, DNS and Let's Encrypt (Debian's pebble), on one host of the test internet."""
import base64
import hashlib
import http.client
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
CLOUDFLARE_ZONE, ZONE_ID = "attic.example", "0a" * 16
CLOUDFLARE_NAME = f"music.{CLOUDFLARE_ZONE}"
PROVIDERS = {"dedyn.io": "desec", "duckdns.org": "duckdns", "example": "cloudflare"}
ZONES = (DESEC_NAME, DUCKDNS_NAME, CLOUDFLARE_ZONE)
API_HOST = "api.example"
TOKEN = "s3cret-dns-token".ljust(40, "x")  # as long as Cloudflare's
A, NS, SOA, TXT, AAAA = 1, 2, 6, 16, 28


def provider_of(name):
    return next(provider for suffix, provider in PROVIDERS.items() if name.endswith(suffix))


def wire_name(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def dns_reply(services, query):
    labels, at = [], 12
    while query[at]:
        labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
        at += 1 + query[at]
    name, kind = ".".join(labels), struct.unpack_from("!H", query, at + 1)[0]
    answers = []
    records = services.own_records | services.records
    if kind == A and name not in services.unresolved:
        answers = [socket.inet_aton(one) for one in records.get((name, "A"), [])]
    elif kind == AAAA and name not in services.unresolved:
        answers = [socket.inet_pton(socket.AF_INET6, one) for one in records.get((name, "AAAA"), [])]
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


class DualStackServer(TcpServer):
    address_family = socket.AF_INET6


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

    @property
    def peer(self):
        return self.client_address[0].removeprefix("::ffff:")

    def do_GET(self):
        services, url = self.server.services, urlsplit(self.path)
        query = {key: values[0] for key, values in parse_qs(url.query, keep_blank_values=True).items()}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with services.lock:
            services.requests += 1
            pause = services.retry_after or (b"_acme-challenge" in body and services.pauses and services.pauses.pop())
            if pause:
                status, text = 429, ""
            elif services.strict and not self.headers.get("User-Agent", "").startswith("Kadenza/"):
                status, text = 403, "no User-Agent"
            elif url.path == "/cdn-cgi/trace":
                status, text = 200, f"fl=1\nip={self.peer}\nts=1\n"
            elif url.path.startswith("/client/v4/"):
                status, result = self.cloudflare(services, url.path, query, body)
                error = {"message": result} if isinstance(result, str) else result
                text = json.dumps({"result": result} if status == 200 else {"errors": [error], "result": None})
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

    do_PUT = do_POST = do_GET

    def duckdns(self, services, query):
        if query["token"] != services.token or query["domains"] + ".duckdns.org" != DUCKDNS_NAME:
            return "KO"
        if "txt" in query:
            services.put((f"_acme-challenge.{DUCKDNS_NAME}", "TXT"), [] if query.get("clear") else [query["txt"]])
            return f"OK\n{query['txt']}\nUPDATED"
        keys = [(DUCKDNS_NAME, "A"), (DUCKDNS_NAME, "AAAA")]
        if query.get("clear"):
            for key in keys:
                services.put(key, [])
        elif "ipv6" in query:
            services.put(keys[1], [query["ipv6"]])
        else:
            services.put(keys[0], [query["ip"] or self.peer])
        return "\n".join(["OK", *("".join(services.records.get(key, [])) for key in keys), "UPDATED"])

    def cloudflare(self, services, path, query, body):
        if len(self.headers.get("Authorization", "").removeprefix("Bearer ")) < 40:
            return 400, {"code": 6003, "message": "Invalid request headers",
                         "error_chain": [{"code": 6111, "message": "Invalid format for Authorization header"}]}
        if self.headers.get("Authorization") != f"Bearer {services.token}":
            return 403, "Invalid access token"
        if path == "/client/v4/zones":
            return 200, [{"id": ZONE_ID}] if query["name"] == CLOUDFLARE_ZONE else []
        records = {hashlib.md5(repr((key, value)).encode()).hexdigest(): (key, value)
                   for key, values in services.records.items() for value in values}
        call = self.command, path.removeprefix(f"/client/v4/zones/{ZONE_ID}/")
        if call == ("GET", "dns_records"):
            return 200, [{"id": id_, "name": name, "type": kind, "content": f'"{value}"' if kind == "TXT" else value}
                         for id_, ((name, kind), value) in records.items()
                         if kind == query.get("type", kind) and name == query.get("name", name)
                         and name.endswith(query.get("name.endswith", ""))]
        if call != ("POST", "dns_records/batch"):
            return 404, "No route for that URI"
        batch = json.loads(body)
        for key, value in (records[one["id"]] for one in batch["deletes"]):
            services.put(key, [other for other in services.records[key] if other != value])
        for one in batch["posts"]:
            key, value = (one["name"], one["type"]), one["content"].strip('"')
            if value in services.records.get(key, []):
                return 400, "An identical record already exists."
            services.put(key, [*services.records.get(key, []), value])
        return 200, {}

    def desec(self, services, path, query, body):
        if self.headers.get("Authorization") != f"Token {services.token}":
            return 401, json.dumps({"detail": f"Invalid: {self.headers.get('Authorization')}"})
        if path == "/" and query["hostname"] == DESEC_NAME:
            # An omitted family gets the connection's address, or is deleted if that is of the other family.
            for kind, key, separator in (("A", "myipv4", "."), ("AAAA", "myipv6", ":")):
                value = query.get(key, self.peer)
                if value != "preserve":
                    services.put((DESEC_NAME, kind), value.split(",") if separator in value else [])
            return 200, "good"
        if not path.startswith(f"/api/v1/domains/{DESEC_NAME}/"):
            return 404, "{}"
        for one in json.loads(body or "[]"):
            name = f"{one['subname']}.{DESEC_NAME}".lstrip(".")
            services.put((name, one["type"]), [value.strip('"') for value in one["records"]])
        return 200, json.dumps([{"subname": name.removesuffix(DESEC_NAME).rstrip("."), "type": kind, "records": values}
                                for (name, kind), values in services.records.items()
                                if kind == query.get("type") and name.endswith(DESEC_NAME)])


class AuthorityWithoutDeactivation(BaseHTTPRequestHandler):
    """A proxy for pebble that refuses to deactivate authorizations."""

    def log_message(self, *arguments):
        pass

    def do_GET(self):
        services = self.server.services
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if body and b"deactivated" in base64.urlsafe_b64decode(json.loads(body)["payload"] + "=="):
            return self.send_error(500)
        pebble = http.client.HTTPSConnection(services.address, 14000,
                                             context=ssl.create_default_context(cafile=services.own_root))
        services.host.call(pebble.request, self.command, self.path, body, dict(self.headers))
        reply = pebble.getresponse()
        self.send_response_only(reply.status)
        for name, value in reply.getheaders():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(reply.read())
        pebble.close()

    do_HEAD = do_POST = do_GET


class Services:
    """`records` is the DNS: {(name, type): values}.

    `strict` adds what releases up to 0.5.0 fail on: a required User-Agent, and a silent authoritative name server.
    """

    def __init__(self, internet, certificate_seconds=45 * 86400, strict=False):
        self.host = internet.host()
        self.address, home = self.host.addresses[0], self.host.home
        self.token, self.lock, self.strict = TOKEN, threading.Lock(), strict
        self.requests, self.retry_after = 0, None
        self.pauses = []  # each is the Retry-After for one change of a challenge at deSEC
        self.unresolved = set()  # names whose addresses DNS does not show
        self.records = {}
        name_server = internet.unused_address() if strict else self.address
        self.own_records = {("ns.example", "A"): [name_server], (API_HOST, "A"): [self.address],
                            (API_HOST, "AAAA"): [internet.add_ipv6(self.host)]}
        self.own_root, self.issuing_root, key = home / "services.pem", home / "issuing.pem", home / "services.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=services", "-addext", f"subjectAltName=IP:{self.address},DNS:{API_HOST}",
                        "-keyout", key, "-out", self.own_root], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.own_root, key)
        self.servers = [self.host.call(socketserver.UDPServer, (self.address, 53), DnsOverUdp),
                        self.host.call(TcpServer, (self.address, 53), DnsOverTcp),
                        self.host.call(DualStackServer, ("::", 443), Providers),
                        self.host.call(TcpServer, (self.address, 14001), AuthorityWithoutDeactivation)]
        self.directory_without_deactivation = f"https://{self.address}:14001/dir"
        for server in self.servers[2:]:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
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

    def addresses(self, name, kind="A"):
        return set(self.records.get((name, kind), []))

    def manage(self, path):
        return subprocess.run([*self.host.enter, "curl", "--silent", "--fail", "--noproxy", "*",
                               "--cacert", self.own_root, f"https://{self.address}:15000/{path}"],
                              capture_output=True, text=True).stdout

    def issued(self):
        return (self.host.home / "pebble.log").read_text().count("Issued certificate serial")

    def is_revoked(self, serial):
        """With the reason keyCompromise."""
        status = json.loads(self.manage(f"cert-status-by-serial/{serial}"))
        return (status["Status"], status.get("Reason")) == ("Revoked", 1)

    def client(self, host):
        host.set_name_server(self.address)
        return host

    def options(self):
        """The settings of `kadenza cluster domain set`."""
        return ["--acme-directory", f"https://{self.address}:14000/dir", "--ca", self.own_root, "--provider-url",
                f"https://{API_HOST}", "--update-url", f"https://{API_HOST}", "--propagation-seconds", 1]

    def stop_authority(self):
        self.pebble.kill()
        self.pebble.wait()

    def close(self):
        self.stop_authority()
        for server in self.servers:
            server.shutdown()
            server.server_close()


class Phone:
    """A device that trusts only the test authority, by default in its own network."""

    def __init__(self, internet, services, router=None):
        self.host, self.services = services.client((router or internet.router()).host()), services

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
