# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stand-in for the services that Apprise calls."""
import http.server
import json
import threading

from kadenza import wait_until


class Inbox(http.server.ThreadingHTTPServer):
    """Takes the requests of json://, ntfy:// and gotify://. `messages` are (title, text)."""

    def __init__(self, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.messages, self.read, self.refused, self.status = [], 0, 0, 200
        self.address = f"{address}:{self.server_address[1]}"
        self.url = f"json://{self.address}/hook"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def next(self):
        wait_until(lambda: len(self.messages) > self.read, "a message arrives", 120)
        self.read += 1
        return self.messages[self.read - 1]

    def unread(self):
        return self.messages[self.read:]

    def close(self):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.status
        if status == 200:
            self.server.messages.append((message["title"], message["message"]))
        else:
            self.server.refused += 1
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass
