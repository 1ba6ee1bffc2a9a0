# SPDX-License-Identifier: AGPL-3.0-or-later
"""Files as Navidrome, iTunes and Exportify write them."""
import csv
import io
import sqlite3
import zipfile

COUNTS = ("playlists", "smart_playlists", "stars", "ratings", "plays", "play_counts", "dates_added", "bookmarks",
          "radio_stations")
NAVIDROME_TABLES = {
    "user": "id primary key, user_name, name, password, is_admin",
    "library": "id integer primary key, path",
    "media_file": "id primary key, library_id, path, title, artist, album, album_artist, track_number, disc_number, "
                  "year, duration real, size, mbz_recording_id, missing default false, created_at, album_id",
    "album": "id primary key, name, album_artist, created_at",
    "artist": "id primary key, name",
    "annotation": "user_id, item_id, item_type, play_count default 0, play_date, rating default 0, "
                  "starred default false, starred_at",
    "scrobbles": "media_file_id, user_id, submission_time",
    "playlist": "id primary key, name, comment, owner_id, public default false, rules, path",
    "playlist_tracks": "id integer, playlist_id, media_file_id",
    "bookmark": "user_id, item_id, item_type, position, comment",
    "radio": "id, name, stream_url, home_page_url",
}


def added(report):
    """What a report says was added, without the zeros."""
    return {name: report[name] for name in COUNTS if report[name]}


class Navidrome:
    """A navidrome.db. Until it is closed, its rows are only in navidrome.db-wal."""

    def __init__(self, path, tables=NAVIDROME_TABLES):
        self.path = path
        self.connection = sqlite3.connect(path, isolation_level=None)
        self.connection.execute("pragma journal_mode = wal")
        self.connection.execute("pragma synchronous = off")
        for table, columns in tables.items():
            self.connection.execute(f"create table {table} ({columns})")

    def add(self, table, **row):
        self.connection.execute(f"insert into {table} ({', '.join(row)}) values ({', '.join('?' * len(row))})",
                                list(row.values()))

    def annotate(self, user, item, item_type="media_file", **values):
        self.add("annotation", user_id=user, item_id=item, item_type=item_type, **values)

    def add_playlist(self, name, owner, songs=(), **more):
        self.add("playlist", id=f"pl-{name}", name=name, owner_id=owner, **more)
        for position, song in reversed(list(enumerate(songs, 1))):
            self.add("playlist_tracks", id=position, playlist_id=f"pl-{name}", media_file_id=song)

    def close(self):
        self.connection.close()


def exportify(rows, delimiter=","):
    """With Spanish headers. A row is (title, artists, album, milliseconds)."""
    out = io.StringIO()
    writer = csv.writer(out, delimiter=delimiter)
    writer.writerow(["URI de la canción", "Nombre de la canción", *(f"Columna {n}" for n in range(3, 20))])
    for title, artists, album, milliseconds in rows:
        writer.writerow(["spotify:track:1", title, "spotify:artist:2", artists, "spotify:album:3", album,
                         *[""] * 6, milliseconds, *[""] * 5, "2021-03-04T05:06:07Z"])
    return out.getvalue()


def zipped(files):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()
