#!/usr/bin/python3
# SPDX-License-Identifier: AGPL-3.0-or-later
"""Makes what the fuzzers begin with: a folder of valid inputs for each that would take long to find one.

Usage: make_seeds.py DIR. Needs Debian's ffmpeg, python3-mutagen, python3-pil and protobuf-compiler."""
import struct
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS))

from fixtures import make_media  # noqa: E402


def message(kind, proto, text):
    """A protobuf message from its text form."""
    return subprocess.run(["protoc", f"--proto_path={TESTS.parent / 'proto'}", f"--encode={kind}", proto], input=text.encode(),
                          stdout=subprocess.PIPE, check=True).stdout


def escaped(content):
    """Bytes as protobuf's text form has them."""
    return "".join(f"\\{byte:03o}" for byte in content)


def datagrams():
    contact = escaped(b"a" * 32 + bytes(10) + b"\xff\xff\x7f\0\0\1" + struct.pack(">H", 4748) + b"\1\0")
    for body in ("ping {}", "pong {}", f'find_node {{ target: "{"b" * 32}" }}', f'nodes {{ contacts: "{contact * 3}" }}'):
        yield message("kadenza.kademlia.v1.Datagram", "kademlia.proto", f'version: 1 transaction: 7 sender: "{contact}" {body}')
    yield message("kadenza.kademlia.v1.SavedTable", "kademlia.proto", f'version: 1 contacts: "{contact * 2}"')


def documents():
    def part(kind, text):
        return escaped(message(f"kadenza.crdt.v1.{kind}", "crdt.proto", f"version: 1 {text}"))

    stamp, seen = "time: 65536 writer: 5", "seen { writer: 5 time: 65536 }"
    fields = part("LwwMap", f'entries {{ key: "title" value: "Summer" {stamp} }}')
    members = part("AddWinsSet", f'elements {{ name: "ana" times: 65536 writers: 5 }} {seen}')
    counter = part("Counter", "sums { writer: 5 up: 3 down: 1 }")
    items = part("OrderedList", f'items {{ {stamp} value: "song" position: "\\200" moved_time: 65536 moved_writer: 5 }} {seen}')
    yield message("kadenza.v1.Document", "document.proto", f"""
        version: 1 fields: "{fields}" members: "{members}" counters {{ name: "plays" counter: "{counter}" }} items: "{items}"
        writers: 5 written: 65536""")
    yield message("kadenza.v1.Document", "document.proto", "version: 1 removed_time: 65536 removed_writer: 5")
    timeline = escaped(message("kadenza.listening.v1.Timeline", "listening.proto", "entry: 1 time: 5 playing: true repeat: 1"))
    entry = escaped(message("kadenza.listening.v1.Entry", "listening.proto", f'id: 1 song: "{"a" * 32}" duration_ms: 9'))
    fields = part("LwwMap", f'entries {{ key: "list" value: "{timeline}" {stamp} }}')
    items = part("OrderedList", f'items {{ {stamp} value: "{entry}" position: "\\200" moved_time: 65536 moved_writer: 5 }} {seen}')
    yield b"\1" + message("kadenza.v1.Document", "document.proto", f'version: 1 fields: "{fields}" items: "{items}"')


def imports():
    song = "a" * 51 + "q"
    yield (b'<plist><dict><key>Tracks</key><dict><key>1</key><dict><key>Name</key><string>A (feat. B)</string>'
           b'<key>Location</key><string>file:///a/b%20c/d.mp3</string><key>Date Added</key><date>2020-01-02T03:04:05Z</date>'
           b'</dict></dict><key>Playlists</key><array><dict><key>Playlist Items</key><array><dict><key>Track ID</key>'
           b'<integer>1</integer></dict></array></dict></array></dict></plist>')
    yield b'spotify:track:1;T - Remastered;spotify:artist:2;"A\\, B, C";spotify:album:3;Al;;;;;1;2;215.000\r\n'
    yield b'Track Name,Artist Name(s),Added At\nT,A,2020-01-02 03:04\n'
    yield b'[{"endTime":"2022-06-26 00:34","artistName":"A","trackName":"T","msPlayed":40000}]'
    yield b'{"playlists":[{"name":"P","items":[{"localTrack":{"uri":"spotify:local:A:B:T+U:9"}}]}],"artists":[{"name":"A"}]}'
    yield (f'{{"format":"kadenza-personal-data","songs":[{{"id":"{song}","plays":[1],"base_count":{{"plays":2}}}}],'
           f'"playlists":[{{"songs":["{song}"],"rules":{{"all":[{{"inPlaylist":{{"id":"x"}}}}]}}}}]}}').encode()
    yield b'{"format":"kadenza-history"}\n{"type":"song","title":"T","starred":true}\n{"type":"bookmark","song":0}\n'
    yield b'{"starred2":{"song":{"id":1,"title":1979}},"playlist":{"entry":[{"id":1}]},"bookmarks":{"bookmark":[{"entry":{}}]}}'


def forms():
    title = 'Content-Disposition: form-data; name="title"\r\n\r\nCorazón\r\n'
    file = 'Content-Disposition: form-data; name="file"; filename="a.mp3"\r\nContent-Type: audio/mpeg\r\n\r\nsound\r\n'
    for split in (0, 1, 7):
        yield bytes([split]) + f"--b\r\n{title}--b\r\n{file}--b--\r\n".encode()


def ranges():
    for text in ("bytes=0-99", "bytes=-500", "bytes=9000-", "bytes=0-1,5-6", '"tag", W/"other"',
                 "Sun, 09 Sep 2001 01:46:40 GMT", "Sunday, 09-Sep-01 01:46:40 GMT"):
        yield struct.pack("<Q", 10_000) + text.encode()


def requests():
    for text in ("/api/v1/songs/aaaa/audio?download=1", "/api/v1/search?q=coraz%C3%B3n+roto&songs=30",
                 "http://host/api/v1/albums?order=title&cursor=x", '{"user":"ana","password":"secret"}', '{"code":"a\\u00f1o"}',
                 '{"action":"skip","id":7,"at_ms":9,"entry":3,"entries":[1],"songs":[],"position_ms":5,"repeat":"all"}',
                 "*\n@ana\n#3\n"):
        yield text.encode()


def subsonic_requests():
    song = "a" * 51 + "q"
    for text in (f"/rest/stream.view?u=ana&t=26719a&s=c19b2d&v=1.16.1&c=DSub&id={song}&timeOffset=12.5&maxBitRate=96",
                 f"/rest/star?u=ana&p=enc:736573616d65&v=1.8&c=App&f=jsonp&callback=f\nid=al-{song}&public=true",
                 "/rest/search3?apiKey=key&v=1.13.0&c=App&f=json&query=artist:%22Ana%22+AND+title:%22Ma%C3%B1ana%22*"):
        yield text.encode()


def frame(kind, flags, stream, body):
    """A frame of HTTP/2 (RFC 9113, section 4.1)."""
    return struct.pack(">I", len(body))[1:] + bytes([kind, flags]) + struct.pack(">I", stream) + body


def headers(stream, fields, end=False):
    literal = b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
                       for name, value in fields.items())
    return frame(1, 4 | end, stream, literal)


def data(stream, text, end=False):
    return frame(0, int(end), stream, b"\0" + struct.pack(">I", len(text)) + text)


def http2():
    """The first byte chooses the end that hears the frames, and how they are split."""
    call = {":method": "POST", ":scheme": "https", ":path": "/kadenza.v1.Node/Describe", ":authority": "node",
            "content-type": "application/grpc", "te": "trailers", "grpc-timeout": "250m"}
    reply = {":status": "200", "content-type": "application/grpc"}
    refusal = reply | {"grpc-status": "5", "grpc-message": "no%20song", "kadenza-error": "not_found"}
    settings, window = frame(4, 0, 0, struct.pack(">HI", 3, 100)), frame(8, 0, 0, struct.pack(">I", 1000))
    reset, ping = frame(3, 0, 1, struct.pack(">I", 8)), frame(6, 0, 0, bytes(8))
    yield bytes([18]) + headers(1, call) + data(1, b"request", end=True)
    yield bytes([6]) + headers(1, call) + headers(3, call) + data(3, b"b", end=True) + data(1, b"a" * 900, end=True) + ping
    yield bytes([32]) + window + headers(1, call) + data(1, b"request", end=True) + reset
    yield bytes([19]) + settings + headers(1, reply) + data(1, b"reply") + headers(1, {"grpc-status": "0"}, end=True)
    yield bytes([7]) + settings + headers(1, refusal, end=True)


def smart_playlists():
    yield b'{"name":"80s","all":[{"any":[{"is":{"loved":true}},{"gt":{"rating":"3"}}]}],"sort":"-year,title","limit":25}'
    yield b'// a\n{"any":[{"inTheRange":{"lastPlayed":["2020-01-01","2021"]}},{"isMissing":{"bpm":0}},],"order":"desc"}'
    yield b'{"all":[{"contains":{"title":"\\u00e9"}},{"lt":{"rgtrackgain":-1.5}},{"notInTheLast":{"dateadded":30}}]}'
    yield b'{"all":[{"inPlaylist":{"path":"../a.m3u"}}],"sort":"random","limitPercent":5,"offset":1,"refreshDelay":"1h30m"}'


def file_lists():
    yield b"dir-1000000-ff"
    yield b"A/CD2/1.mp3\n\nA/CD10/Cafe\xcc\x81.mp3\n\nCaf\xe9/x\n\x01\x01\x01\x01\x00\x01\x02\x01\x01\nA/\n\n"


def journals():
    yield b"1000 2000 " + b"a" * 52 + b" 9 7 ff Ana/Uno\\0012/..a/01 Tren.mp3"
    yield b"node attic\npath /music\\0040\nbegan 1\nlost 2\nevicted 3\nalbum Ana/Uno\nfailure no\\0040space\npurged\n"


def deltas():
    yield b"rs\x02\x36" + b"\x03new" + b"\x4a" + struct.pack(">HH", 100, 5000) + b"\x00"
    yield b"rs\x02\x36" + b"\x54" + struct.pack(">QQ", 0, 10) + b"\x44" + struct.pack(">Q", 1) + b"x\x00"
    yield b"rs\x01\x47" + struct.pack(">II", 4096, 6) + bytes(range(30))


def uplink_policies():
    yield b'{"rate":500000,"hours":"23:00-7:00","hours_rate":null,"paused_since_ms":1800000000000}'
    yield b'{"rate":0,"hours":"01:30-24:00","hours_rate":10000}'


def summaries():
    yield (b'{"updated":"2027-01-01T00:00:00Z","verdict":"stuck","causes":["nodes_offline"],"notices":[],"files":3,'
           b'"bytes":9,"seconds_left":1.5,"restore_test":{"passed":"2027-01-01T00:00:00Z"},"backed_up_on":["attic"]}')


def names():
    for text in ("The Björk & Sons, Pt. 2 (2011 Remaster) [feat. Ben]\nAna\nChristmas\n1999-01-02\nHeavy Metal",
                 "Chapter 3 - Live (Take 2)\nUnknown Artist\nСиница: 20th Deluxe Edition\n\nR&B", "Track 01", "÷",
                 "\u2800 \u200b", "Ana\u0085"):
        yield text.encode()


def albums():
    yield b"a\1\1xyTren\na\1\2zySal\nb\0\1xyTren (2011 Remaster)\nb\0\2zySal\nb\0\3pyTrack 03\nc\2\1x\0Tren (Live)"


def sound_vectors():
    yield bytes(range(240)) + bytes(120) + b"\xff" * 120


def samples():
    yield bytes([0, 1]) + struct.pack("<64f", *(step / 64 - 0.5 for step in range(64)))
    yield bytes([2, 0]) + struct.pack("<4f", 3e38, -3e38, 1e-40, 0)


def worker_replies():
    yield b"\0\1" + struct.pack("<3dI?I", -14, 0.9, 6, 0, False, 120) + bytes(range(120))
    yield (struct.pack("<I", 4) + b"tile") * 4
    yield bytes([1, 100, 2, 10, 120, 90, 50, 2, 1, 2, 2, 50, 0, 10, 60, 3, 20, 11, 50])  # a seek table


def catalogue_rows():
    yield message("kadenza.v1.Song", "song.proto", f"""
        id: "{"a" * 32}" audio: "{"b" * 32}" cover: "{"c" * 32}" title: "Tren" artist: "Ana" album: "Uno" track: 7
        genres: "Folk" format: 1 duration_ms: 9000 size: 5 track_gain: -3.5 original_date: "1998" release_types: "ep"
        amendments {{ field: "title" track: 7 stamp: 9 value: "El tren" }}""")
    yield b"\1\1" + bytes(24) + b"\3abc\0"
    yield b"\1\0\0\1\3cut"


def address_ranges():
    yield from (b"172.16.0.0/12", b"fd00::/8", b"::ffff:10.0.0.1", b"fe80::1%1/64")


def domain_texts():
    yield b'{"name":"a.duckdns.org","provider":"duckdns","token":"t","provider_url":"https://a","propagation_seconds":1}'
    yield b'[{"subname":"","records":["11.0.0.1"]}]'
    yield b'{"newOrder":"o","meta":{"termsOfService":"https://terms"}}'
    yield b"Fri, 01 Jan 2027 03:00:00 GMT"
    yield b"present _acme-challenge.a.example. " + b"x" * 43
    yield b"acme: error: 429 :: urn:ietf:params:acme:error:rateLimited :: retry after 2027-01-02 10:00:00 UTC"


def metadata_replies():
    artist = '{"id":"00000000-0000-0000-0000-00000000000a","name":"Ana","aliases":[{"name":"Aña"}]'
    for text in ('{"instrumental":false,"plainLyrics":"la","syncedLyrics":"[00:01.00] la\\u0085\\n"}',
                 '{"release-groups":[{"title":"Uno","releases":[{"title":"Dos"}],"artist-credit":[{"artist":'
                 + artist + '}}]}]}',
                 artist + ',"relations":[{"type":"wikidata","url":{"resource":"https://w/Q1"}}]}',
                 '{"entities":{"Q1":{"sitelinks":{"eswiki":{"title":"Ana"}},"claims":{"P18":[{"rank":"normal",'
                 '"mainsnak":{"datavalue":{"value":"a.jpg"}}}]}}}}',
                 '{"query":{"pages":[{"extract":"' + "Añá. " * 300 + '","imageinfo":[{"thumburl":"u","extmetadata":'
                 '{"Artist":{"value":"<a b>ñ&amp;</a><style>x</style>"},"LicenseShortName":{"value":"CC0"}}}]}]}}'):
        yield text.encode()
    # One body that answers every step of a lookup.
    body = (artist + ',"relations":[{"type":"wikidata","url":{"resource":"https://w/Q1"}}],"release-groups":[],'
            '"instrumental":false,"plainLyrics":"la","entities":{"Q1":{"sitelinks":{"enwiki":{"title":"Ana"}},'
            '"claims":{"P18":[{"rank":"normal","mainsnak":{"datavalue":{"value":"a.jpg"}}}]}}},"query":{"pages":[{'
            '"extract":"Ana sings.","imageinfo":[{"thumburl":"https://upload.wikimedia.org/a.jpg",'
            '"extmetadata":{"LicenseShortName":{"value":"CC0"}}}]}]}}')
    for rest in ("\0\0Ana", "/moved\0\0Ana", "https://musicbrainz.org/a\0\0Ana", "\x00120\0Ana",
                 '\0\0The "A" & B\\, The'):
        yield f"{body}\0{rest}".encode()


def tag_lists():
    uuid = "00000000-0000-0000-0000-00000000000a"
    for text in ("Ana/N/A/AC/DC/Teo (words/music)/Face/Off\0Face/Off & Ana", "Ana; Ben | Teo / Eva\0Ana feat. Ben",
                 f"{uuid}/{uuid.upper()}; x", "USAB12300001/USAB12300002, x", "album/live; ep\0Mixtape/Street"):
        yield text.encode()


def old_id3_tags():
    """ID3v2.3 with an extended header, which FFmpeg does not write. The second is unsynchronised."""
    texts = {b"TIT2": b"Tren", b"TPE1": b"AC/DC", b"TCOM": b"Ana/N/A/AC/DC", b"TIT1": b"Suite", b"GRP1": b"Uno",
             b"TXXX": b"WORK\0Suite"}
    frames = b"".join(name + struct.pack(">IHB", len(text) + 1, 0, 0) + text for name, text in texts.items())
    silence = (b"\xff\xfb\x90\0" + bytes(413)) * 8
    with_checksum = struct.pack(">IHI", 10, 0x8000, 0) + b"\1\xff\0\xe0\2"
    for flags, header in ((0x40, struct.pack(">IHI", 6, 0, 0)), (0xC0, with_checksum)):
        size = len(header + frames)
        yield b"ID3\3\0" + bytes([flags, 0, 0, size >> 7, size & 0x7F]) + header + frames + silence


def searches():
    for text in ("música de los años 80", "the eighties music (Remastered)", "rock from the 1980's by AC/DC",
                 "dont stop the tra\0[offset:5]\n[00:01.00][00:09]Don’t <00:02.00>stop\n[00:03.00]the night train",
                 "m n\0a b c d e f g h i j k l m n o p q r s t u v w x y z", "夜の列車\0長い夜の列車に乗る"):
        yield text.encode()


def sites():
    now = 1_800_000_000_000
    yield (f"{now - 9} {now - 99} 5\nname home\naddress 11.0.0.1\nrouter r\nhost h\nfull\nzone 7 1\nformer 8 {now}\n\0"
           "name work\naddress 11.0.0.1\n\0address 11.0.0.1\nrouter r\n\0host h\n\0address 2a00::/56\n").encode()
    yield b"-9223372036854775808 9223372036854775807\nname home\n"
    yield (b"Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\n"
           b"eth0\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\n\0"
           b"IP address HW type Flags HW address Mask Device\n192.168.1.1 0x1 0x2 02:00:00:00:00:01 * eth0\n")


SEEDS = {"documents_fuzz": documents, "kademlia_datagram_fuzz": datagrams, "rpc_http2_fuzz": http2, "views_multipart_fuzz": forms,
         "smart_nsp_fuzz": smart_playlists, "transfer_delta_fuzz": deltas, "folder_tree_fuzz": file_lists,
         "transfer_uplink_fuzz": uplink_policies, "folder_summary_fuzz": summaries,
         "catalogue_codec_fuzz": catalogue_rows, "folded_names_fuzz": names, "radio_tags_fuzz": names,
         "radio_sound_vectors_fuzz": sound_vectors, "media_meters_fuzz": samples, "media_messages_fuzz": worker_replies,
         "views_address_range_fuzz": address_ranges, "album_groups_fuzz": albums, "journal_fuzz": journals,
         "domain_parsers_fuzz": domain_texts, "import_readers_fuzz": imports,
         "metadata_replies_fuzz": metadata_replies, "media_tag_lists_fuzz": tag_lists,
         "media_probe_fuzz": old_id3_tags, "search_text_fuzz": searches, "zones_fuzz": sites,
         "views_range_fuzz": ranges, "views_request_fuzz": requests, "views_subsonic_fuzz": subsonic_requests}


def main():
    out = Path(sys.argv[1])
    for fuzzer, seeds in SEEDS.items():
        (out / fuzzer).mkdir(parents=True, exist_ok=True)
        for number, content in enumerate(seeds()):
            (out / fuzzer / str(number)).write_bytes(content)
    make_media.small(out / "media_probe_fuzz")


if __name__ == "__main__":
    main()
