# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stand-in for the services that Apprise calls."""
import http.server
import json
import os
import threading
import urllib.parse

from kadenza import wait_until

# The real program, with the fixed addresses of two services replaced.
REDIRECTED_APPRISE = """#!/usr/bin/python3
import apprise.cli
discord, pushover = (type(apprise.Apprise.instantiate(url)) for url in {urls})
discord.notify_url, pushover.notify_url = "http://{address}/discord", "http://{address}/pushover"
apprise.cli.main()
"""
DISCORD, PUSHOVER = "discord://1234/token", f"pover://{'u' * 30}@{'a' * 30}"


class Inbox(http.server.ThreadingHTTPServer):
    """Takes the requests of json://, ntfy://, gotify://, Discord and Pushover. `messages` are (title, text)."""

    def __init__(self, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.messages, self.read, self.refused, self.status = [], 0, 0, 200
        self.length_max, self.last_headers = 32768, {}
        self.address = f"{address}:{self.server_address[1]}"
        self.url = f"json://{self.address}/hook"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def redirect(self, folder):
        """The PATH for a node whose messages to Discord and Pushover come here."""
        (folder / "apprise").write_text(REDIRECTED_APPRISE.format(urls=[DISCORD, PUSHOVER], address=self.address))
        (folder / "apprise").chmod(0o755)
        return f"{folder}:{os.environ['PATH']}"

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
    def read_message(self):
        """Title, text, and whether the service takes that much."""
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path == "/pushover":
            form = dict(urllib.parse.parse_qsl(body))
            return form["title"], form["message"], len(form["message"]) <= 1024
        message = json.loads(body)
        if self.path.startswith("/discord"):
            return *message["content"].split("\r\n", 1), len(message["content"]) <= 2000
        return message["title"], message["message"], len(message["message"]) <= self.server.length_max

    def do_POST(self):
        title, text, fits = self.read_message()
        status = self.server.status if fits else 400
        if status == 200:
            self.server.last_headers = self.headers
            self.server.messages.append((title, text))
        else:
            self.server.refused += 1
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass
