# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stand-in for ListenBrainz and Last.fm on a test host, which has no route to the real ones."""
import hashlib
import json
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from urllib.parse import parse_qsl

TOKEN = "listenbrainz-user-token"
API_KEY, API_SECRET, SESSION_KEY = "lastfm-api-key", "lastfm-shared-secret", "lastfm-session-key"
SECRETS = (TOKEN, API_KEY, API_SECRET, SESSION_KEY)


class Scrobblers:
    """`listens` and `scrobbles` are (title, start time); `playing` is (service, title). It listens on port 80."""

    def __init__(self, host):
        self.listens, self.scrobbles, self.playing, self.paths = [], [], [], []
        self.down = self.approved = self.like_maloja = False
        self.user_agent = self.last_listen = None
        services = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                services.paths.append(self.path)
                services.user_agent = self.headers["User-Agent"]
                if services.down:
                    status, answer = 503, {}
                elif self.path == "/2.0/":
                    status, answer = services.lastfm(dict(parse_qsl(body)))
                else:
                    status, answer = services.listenbrainz(self.path, self.headers["Authorization"], body)
                self.send_response(status)
                self.end_headers()
                self.wfile.write(json.dumps(answer).encode())

            do_GET = do_POST

            def log_message(self, *_):
                pass

        self.url = f"http://{host.addresses[0]}"
        self.server = host.call(ThreadingTCPServer, (host.addresses[0], 80), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def listenbrainz(self, path, authorization, body):
        valid = authorization == f"Token {TOKEN}"
        if path.endswith("/1/validate-token"):
            return 200, {"valid": valid, "user_name": "ana-lb"}
        if not valid:
            return 401, {"code": 401}
        submission = json.loads(body)
        for listen in submission["payload"]:
            title = listen["track_metadata"]["track_name"]
            if submission["listen_type"] == "playing_now":
                self.playing.append(("listenbrainz", title))
            elif self.like_maloja and (title, listen["listened_at"]) in self.listens:
                break
            elif self.like_maloja and any(second == listen["listened_at"] for _, second in self.listens):
                return 409, {"error": "Scrobble with the same timestamp already exists."}
            else:
                self.last_listen = listen["track_metadata"]
                self.listens.append((title, listen["listened_at"]))
        return 200, {"status": "ok"}

    def lastfm(self, form):
        signed = "".join(name + form[name] for name in sorted(form) if name not in ("api_sig", "format"))
        if form["api_key"] != API_KEY or form["api_sig"] != hashlib.md5((signed + API_SECRET).encode()).hexdigest():
            return 403, {"error": 13}
        if form["method"] == "auth.getToken":
            return 200, {"token": "request-token"}
        if form["method"] == "auth.getSession":
            return (200, {"session": {"name": "ana-fm", "key": SESSION_KEY}}) if self.approved else (403, {"error": 14})
        if form["sk"] != SESSION_KEY:
            return 403, {"error": 9}
        if form["method"] == "track.updateNowPlaying":
            self.playing.append(("lastfm", form["track"]))
            return 200, {"nowplaying": {}}
        count = sum(name.startswith("timestamp[") for name in form)
        self.scrobbles += [(form[f"track[{i}]"], int(form[f"timestamp[{i}]"])) for i in range(count)]
        results = [{"ignoredMessage": {"code": "0"}}] * count
        return 200, {"scrobbles": {"scrobble": results if count > 1 else results[0]}}
