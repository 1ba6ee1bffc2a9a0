# SPDX-License-Identifier: AGPL-3.0-or-later
"""A real `kadenza proxy`, and apps that use it."""
import http.client
import socket
import subprocess

import requests
from kadenza import BINARY, free_port, switches, wait_until


class Proxy:
    """One `kadenza proxy` of somebody who has logged in nowhere; apps bring a log-in of their own."""

    def __init__(self, home, servers, *options, port=None):
        self.port = port or free_port()
        self.log_file = home / "proxy.log"
        self.process = subprocess.Popen(
            [BINARY, "proxy", "--listen", f"127.0.0.1:{self.port}", "--server", ",".join(servers), *options],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=open(self.log_file, "wb"), text=True,
            env={"HOME": str(home), "PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", **switches()})
        assert f"http://127.0.0.1:{self.port}" in self.process.stdout.readline(), self.log()
        self.url = f"http://127.0.0.1:{self.port}"

    def log(self):
        return self.log_file.read_text(errors="replace")

    def app(self, nodes):
        """Somebody who logs in through the proxy, known to all nodes."""
        code = nodes[0].request("POST", "/session/code").json()["code"]
        session = requests.Session()
        session.trust_env = False
        answer = session.post(f"{self.url}/api/v1/session", json={"code": code}, timeout=60)
        assert answer.status_code == 201, answer.text
        session.headers["Authorization"] = f"Bearer {answer.json()['token']}"
        for other in nodes:
            wait_until(lambda: session.get(f"{other.url}/api/v1/session", timeout=60).status_code == 200,  # noqa: B023
                       f"{other.name} knows the log-in")
        return session

    def connect(self, request):
        connection = socket.socket()
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        connection.settimeout(60)
        connection.connect(("127.0.0.1", self.port))
        connection.sendall(request)
        return connection

    def play(self, app, song):
        """A song for an app that takes its bytes slowly: they wait at the node, not in buffers on the way."""
        login = app.headers["Authorization"]
        path = f"/api/v1/songs/{song['id']}/audio"
        answer = http.client.HTTPResponse(self.connect(
            f"GET {path} HTTP/1.1\r\nHost: x\r\nAuthorization: {login}\r\nConnection: close\r\n\r\n".encode()))
        answer.begin()
        assert answer.status == 200
        return answer

    def stop(self):
        if self.process.poll() is None:
            self.process.terminate()
        code = self.process.wait(30)
        self.process.stdout.close()
        return code
