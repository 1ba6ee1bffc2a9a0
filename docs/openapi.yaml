openapi: 3.1.0
info:
  title: Kadenza
  version: 0.10.0
  license: { name: AGPL-3.0-or-later, identifier: AGPL-3.0-or-later }
  description: |
    The HTTP API of every Kadenza node.

    Lists are paginated: pass `next` as `cursor` until it is null. `partial: true` means that something
    may be missing, and `partial_reason` says why. Texts that are absent are "", numbers and ids null. Errors are
    `application/problem+json` (RFC 9457); `code` is for programs, `detail` is English text for people, and `message_id`
    with `message_args` lets a client translate it. Every response has `X-Request-Id`. HEAD works wherever GET does.
    /api/v1 allows any origin and uses no cookies. Every other path belongs to the web player.

    A change of personal data, an upload, a cover, lyrics or a restore
    needs a write quorum, and answers 503 without one. With `Prefer: respond-async` it succeeds
    on this node alone. Any success without the quorum has `Kadenza-Replicated: false`. A 404 or an empty list of personal
    data is proven; a node that cannot know answers 503. So does one whose catalogue is behind (`node_catching_up`,
    `node_not_caught_up`). A song that only offline nodes have answers 503 with `song_node_offline`, their names,
    and `Kadenza-Song-Offline: true`.

    An overloaded node queues requests or answers 503 with `Retry-After`. docs/reference/http-limits.md lists the limits and timeouts.
servers:
  - url: http://127.0.0.1:4747
security:
  - bearer: []
paths:
  /healthz:
    get:
      summary: Whether the process lives
      security: []
      responses:
        "200": { description: It does., content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /readyz:
    get:
      summary: Whether the node can serve
      security: []
      responses:
        "200": { description: "It can; otherwise 503. A node that joins others waits for them, at most 5 s; a new or restored one then fetches the catalogue. Also 503 while its audio disk is read-only, missing or not responding. `Kadenza-Quorum: false` means that it reaches fewer nodes than the write quorum, or than half of them.", content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /ca.pem:
    get:
      summary: The certificate of the cluster's web authority, for listeners' devices to install
      security: []
      responses:
        "200":
          description: PEM. Compare its fingerprint with that of `kadenza cluster ca` before you install it.
          content: { application/x-x509-ca-cert: { schema: { type: string } } }
        default: { $ref: "#/components/responses/Problem" }
  /metrics:
    get:
      summary: Measurements for Prometheus
      description: >-
        Without log-in from the node's own machine, unless a reverse proxy there passes the request on.
      responses:
        "200": { description: Text format 0.0.4., content: { text/plain: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/session:
    post:
      summary: Log in
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/LogIn" }
      responses:
        "201": { description: The token is shown only here., content: { application/json: { schema: { $ref: "#/components/schemas/NewSession" } } } }
        default: { $ref: "#/components/responses/Problem" }
    get:
      summary: Who I am
      responses:
        "200": { description: The user of the token., content: { application/json: { schema: { $ref: "#/components/schemas/Session" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Log out
      responses:
        "204": { description: The token is not valid any more. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/session/code:
    post:
      summary: A one-time code that another device exchanges for a session
      responses:
        "201": { description: Works once., content: { application/json: { schema: { $ref: "#/components/schemas/Code" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs:
    get:
      summary: Songs
      parameters:
        - { name: order, in: query, description: "`random` has only songs that can be played now, and a page has each track once. Pages may be short.", schema: { type: string, enum: [newest, random, title], default: newest } }
        - { $ref: "#/components/parameters/seed" }
        - { $ref: "#/components/parameters/genre" }
        - { name: artist, in: query, description: Only songs by or on albums of this artist., schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/from" }
        - { $ref: "#/components/parameters/to" }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
        - { $ref: "#/components/parameters/start" }
        - { $ref: "#/components/parameters/grouped" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Songs" } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Upload a song
      description: >-
        The body is the audio file itself, or a form with one part `file` and fields named like the parameters.
        An answer means that the song is stored durably. `GET /api/v1/audio/{hash}` says before whether that is needed. A body
        that comes at less than 1 KiB a second is refused with 408.
      parameters:
        - { name: title, in: query, description: Wins over the tag., schema: { type: string } }
        - { name: artist, in: query, description: Wins over the tag., schema: { type: string } }
        - { name: album, in: query, description: Wins over the tag., schema: { type: string } }
        - { name: album_artist, in: query, description: 'Wins over the tag. Without either, a song with guests ("Anna feat. Ben") gets its leader ("Anna"), so that the album stays one.', schema: { type: string } }
        - { name: track, in: query, description: Wins over the tag., schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: disc, in: query, description: Wins over the tag., schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: year, in: query, description: Wins over the tag., schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: genre, in: query, description: Win over the tags; repeatable., schema: { type: array, items: { type: string } } }
        - { name: path, in: query, description: "Where the file lies, for what its tags lack: \"Artist/Album/07 Title.mp3\", \"Artist - Title.mp3\".", schema: { type: string } }
        - { name: guess, in: query, description: "1 = a title or artist that the tags lack is taken from `path`; otherwise the refusal only names what it tells.", schema: { type: string, enum: ["0", "1"], default: "0" } }
        - { name: tag, in: query, description: "NAME=VALUE for any tag of a song, list items separated by line feeds; repeatable.", schema: { type: array, items: { type: string } } }
        - { name: encoding, in: query, description: "Of tags that are not Unicode, such as windows-1251. Default: detected.", schema: { type: string } }
        - { name: update, in: query, description: "1 = apply the tags, cover and lyrics to the song with the same audio.", schema: { type: string, enum: ["0", "1"] } }
        - { name: restore, in: query, description: 1 = bring the song back if it was removed., schema: { type: string, enum: ["0", "1"] } }
        - { name: replace, in: query, description: The file becomes the audio of this song., schema: { $ref: "#/components/schemas/Id" } }
      requestBody:
        required: true
        content:
          "*/*":
            schema: { type: string, contentEncoding: binary }
          multipart/form-data:
            schema: { $ref: "#/components/schemas/UploadForm" }
      responses:
        "200": { description: "Title, artist and album were there already.", content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        "201": { description: Stored; Location names the song., content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        "400": { $ref: "#/components/responses/Problem" }
        "408": { $ref: "#/components/responses/Problem" }
        "413": { $ref: "#/components/responses/Problem" }
        "415": { $ref: "#/components/responses/Problem" }
        "422": { $ref: "#/components/responses/Problem" }
        "503": { $ref: "#/components/responses/Problem" }
        "507": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/audio/{hash}:
    get:
      summary: Whether a file needs no upload
      description: >-
        To be asked before a file is sent: `song` is the one as which it would be found to be there already, with the same
        audio. Null means that the file shall be sent: nobody has it, or its stored copies are fewer, or less whole, than an
        upload leaves them. For uploaders.
      parameters:
        - { name: hash, in: path, required: true, description: SHA-256 of the file., schema: { $ref: "#/components/schemas/Id" } }
        - { name: title, in: query, description: As it would be given to the upload., schema: { type: string } }
        - { name: artist, in: query, description: As it would be given to the upload., schema: { type: string } }
        - { name: album, in: query, description: As it would be given to the upload., schema: { type: string } }
      responses:
        "200": { description: The song or null., content: { application/json: { schema: { $ref: "#/components/schemas/Found" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}:
    get:
      summary: One song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Edit the tags of a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/TagEdits" } } } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a song; it can be restored for 30 days
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Removed. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/audio:
    get:
      summary: The bytes of a song
      description: >-
        One range is answered with 206; several ranges, and malformed ones, with the whole (RFC 9110, section 14.2).
        Conditional requests are heeded; the entity tag is strong.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: download, in: query, description: 1 = to be saved under a file name., schema: { type: string, enum: ["0", "1"] } }
        - { name: v, in: query, description: The song's audio_hash. With it the response may be cached for a year., schema: { type: string } }
        - { $ref: "#/components/parameters/at_ms" }
        - { $ref: "#/components/parameters/at_byte" }
      responses:
        "200": { description: "The whole file, or a segment.", content: &audio_or_segment { "audio/*": { schema: { type: string, contentEncoding: binary } }, application/vnd.kadenza.segment: { schema: { type: string, contentEncoding: binary } } } }
        "206": { description: The range., content: *audio_or_segment }
        "304": { description: Unchanged. }
        "412": { $ref: "#/components/responses/Problem" }
        "416": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/cover:
    get:
      summary: The cover of a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: size, in: query, description: Pixels at most in width and height; 0 = as stored., schema: { type: integer, minimum: 0, maximum: 4096, default: 0 } }
        - { name: v, in: query, description: The song's cover_hash. With it the response may be cached for a year., schema: { type: string } }
      responses:
        "200": { description: A picture., content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
        "304": { description: Unchanged. }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Set the cover of a song, at most 16 MiB
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Clear the cover of a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/waveform:
    get:
      summary: Loudness and overview of a song
      description: >-
        503 with Retry-After while they are not computed yet.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: What was computed from the audio., content: { application/json: { schema: { $ref: "#/components/schemas/Waveform" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/search:
    get:
      summary: Search as you type
      parameters:
        - { name: q, in: query, required: true, description: "Words, at most 256 bytes of UTF-8. The last one counts as a prefix.", schema: { type: string } }
        - { name: in, in: query, description: "`lyrics` finds only songs, at most 50 and without a cursor, each with its `line`.", schema: { type: string, enum: [names, lyrics], default: names } }
        - { name: limit, in: query, description: "Of songs, albums and artists each, unless given apart.", schema: { type: integer, minimum: 1, maximum: 500 } }
        - { name: songs, in: query, schema: { type: integer, minimum: 0, maximum: 500, default: 20 } }
        - { name: albums, in: query, schema: { type: integer, minimum: 0, maximum: 500, default: 10 } }
        - { name: artists, in: query, schema: { type: integer, minimum: 0, maximum: 500, default: 10 } }
        - { $ref: "#/components/parameters/cursor" }
        - { $ref: "#/components/parameters/grouped" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: Best first., content: { application/json: { schema: { $ref: "#/components/schemas/SearchResults" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums:
    get:
      summary: Albums
      parameters:
        - { name: order, in: query, schema: { type: string, enum: [newest, random, title, artist, year], default: newest } }
        - { $ref: "#/components/parameters/seed" }
        - { $ref: "#/components/parameters/genre" }
        - { name: added_by, in: query, description: Only the albums that this user added., schema: { type: string } }
        - { $ref: "#/components/parameters/from" }
        - { $ref: "#/components/parameters/to" }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
        - { $ref: "#/components/parameters/start" }
        - { $ref: "#/components/parameters/grouped" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Albums" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}:
    get:
      summary: One album with its songs
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/grouped" }
      responses:
        "200": { description: The album., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Edit the tags of all songs of an album; title and artist are those of the album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/TagEdits" } } } }
      responses:
        "200": { description: The album. Its id may be new., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove all songs of an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Removed. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists:
    get:
      summary: Artists by name
      parameters:
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
        - { $ref: "#/components/parameters/start" }
        - { $ref: "#/components/parameters/grouped" }
        - { name: album_artists, in: query, description: Only artists with an album of their own., schema: { type: boolean, default: false } }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Artists" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}:
    get:
      summary: One artist with albums
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/grouped" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: The artist., content: { application/json: { schema: { $ref: "#/components/schemas/ArtistDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/picture:
    get:
      summary: The picture of an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: size, in: query, description: Pixels at most in width and height; 0 = as stored., schema: { type: integer, minimum: 0, maximum: 4096, default: 0 } }
        - { name: v, in: query, description: The artist's picture_hash. With it the response may be cached for a year., schema: { type: string } }
      responses:
        "200": { description: A picture., content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
        "304": { description: Unchanged. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/fetched-info:
    get:
      summary: An artist's biography and picture from Wikipedia and Wikimedia Commons
      description: Starts a lookup if no result is stored, and waits up to 4 seconds for it.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { name: lang, in: query, description: The language of the biography; the default is that of Accept-Language. The node remembers it for the listener's Subsonic apps., schema: { type: string, enum: [en, es] } }
      responses:
        "200": { description: The state of the lookup and its result., content: { application/json: { schema: { $ref: "#/components/schemas/FetchedInfo" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/fetched-info/hidden:
    put:
      summary: Hide the fetched biography and picture for this listener
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Hidden. }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Show the fetched biography and picture to this listener again
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: No longer hidden. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/fetched-info/removed:
    put:
      summary: Remove the fetched biography and picture for everyone (administrators)
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Removed. No node looks it up again. }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Allow a new lookup of the fetched biography and picture (administrators)
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: The next request looks it up. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/fetched-picture:
    get:
      summary: The fetched picture of an artist
      description: 404 if there is none, or if it is hidden or removed.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: size, in: query, description: Pixels at most in width and height; 0 = as stored., schema: { type: integer, minimum: 0, maximum: 4096, default: 0 } }
        - { name: v, in: query, description: The picture's hash. With it the response may be cached for a year., schema: { type: string } }
      responses:
        "200": { description: A picture., content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
        "304": { description: Unchanged. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/genres:
    get:
      summary: Genres by name
      parameters:
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Genres" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/genres/{name}:
    get:
      summary: One genre
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: The genre., content: { application/json: { schema: { $ref: "#/components/schemas/Genre" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/directories:
    get:
      summary: The root of each browsable library folder
      description: By name, and at most 256. Changes show within a minute.
      responses:
        "200":
          description: The roots.
          content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/DirectoryName" } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/directories/{id}:
    get:
      summary: A directory, with its subdirectories and then its songs
      description: Each kind is sorted by name, with digits as numbers. A directory without a listed song below it does not exist.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/DirectoryPage" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/directories/{id}/songs:
    get:
      summary: The songs of a directory, followed by those of its subdirectories
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: seed, in: query, description: Shuffles them. The same seed gives the same order on every page., schema: { type: integer, minimum: 0 } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Songs" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/directories:
    get:
      summary: The directories that have a file of the song, at most 100
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200":
          description: The directories.
          content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/DirectoryWithPath" } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/totals:
    get:
      summary: What the library holds
      parameters:
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: Sums., content: { application/json: { schema: { $ref: "#/components/schemas/Totals" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/network:
    get:
      summary: The network of nodes as this one sees it
      description: >-
        A node that runs alone (`--standalone`) answers 404.
      responses:
        "200": { description: At this moment., content: { application/json: { schema: { $ref: "#/components/schemas/Network" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/holders:
    get:
      summary: The nodes that have a song
      description: >-
        Each node that may hold it is asked; what it only has in its cache does not count.
        A node that runs alone (`--standalone`) answers 404.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The first of its order first., content: { application/json: { schema: { $ref: "#/components/schemas/Holders" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/sources:
    get:
      summary: The nodes that are feeding a song to this node
      description: >-
        Answers from memory, about the last seconds. A client whose buffer drains can tell from `waiting` whether a transcode would help.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The fastest first., content: { application/json: { schema: { $ref: "#/components/schemas/SongSources" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/copies:
    get:
      summary: The other copies of a song's track
      description: >-
        For a client that cannot play the song, which may have been removed. Copies that are known to be unavailable are left out.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The best first; empty for an unknown id., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/network/lookup/{key}:
    get:
      summary: The nodes nearest to a key, and the way there
      description: >-
        A real lookup, request by request. For the id of a song it looks up the key of the song's partition, and adds `song`.
        A node that runs alone (`--standalone`) answers 404.
      parameters:
        - { name: key, in: path, required: true, description: The id of anything., schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: Nearest first., content: { application/json: { schema: { $ref: "#/components/schemas/Lookup" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/doctor:
    get:
      summary: Check this node and its cluster
      description: Admins only. Calls every member, so it can take several seconds. The worst findings come first.
      responses:
        "200": { description: The findings., content: { application/json: { schema: { $ref: "#/components/schemas/Findings" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/problems:
    get:
      summary: The problems that this node reports to its operator
      description: Admins only. Answers at once, from the last check. Lists only the findings with `alert`, the worst first.
      responses:
        "200": { description: The problems., content: { application/json: { schema: { $ref: "#/components/schemas/Findings" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/safety:
    get:
      summary: A verdict on the music's safety, with the findings, nodes and folders behind it
      description: Admins only. Calls every member, so it can take several seconds.
      responses:
        "200": { description: The report., content: { application/json: { schema: { $ref: "#/components/schemas/Safety" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/domain:
    get:
      summary: The cluster's domain (administrators)
      responses:
        "200": { description: The status., content: { application/json: { schema: { $ref: "#/components/schemas/DomainStatus" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Set the domain or replace its token (administrators)
      description: Starts the setup, which takes minutes; GET on the same node reports its progress. Without `accept_terms` it answers 400 with the URL of the terms.
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [name, provider, token], properties: { name: { type: string, maxLength: 200 }, provider: { type: string, enum: [desec, duckdns, cloudflare] }, token: { type: string, maxLength: 256 }, accept_terms: { type: boolean } } } } } }
      responses:
        "202": { description: The setup has started., content: { application/json: { schema: { $ref: "#/components/schemas/DomainStatus" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove the domain and its DNS records (administrators)
      responses:
        "200": { description: The status., content: { application/json: { schema: { $ref: "#/components/schemas/DomainStatus" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/health:
    get:
      summary: Count the copies of every song
      description: Admins only. Calls every member, so it can take several seconds.
      responses:
        "200": { description: The report., content: { application/json: { schema: { $ref: "#/components/schemas/Health" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders:
    get:
      summary: This node's library folders, their scans and their backup
      description: Admins only. Folders are added on the node's host, never over HTTP. At most 64.
      responses:
        "200": { description: The folders., content: { application/json: { schema: { type: object, required: [folders], properties: { folders: { type: array, items: { $ref: "#/components/schemas/Folder" } }, restores: { type: array, description: The unfinished restores., items: { allOf: [{ $ref: "#/components/schemas/Message" }, { type: object, properties: { id: { type: string }, path: { type: string }, phase: { enum: [inherited, writing] }, bytes_left: { type: integer } } }] } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders/scan:
    post:
      summary: Scan this node's library folders
      description: Admins only. Requests that arrive during a scan share the next one.
      responses:
        "202": { description: The scan has been requested., content: { application/json: { schema: { type: object } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders/{id}/changes:
    get:
      summary: The damaged, changed and deleted files of one of this node's folders, by album
      description: Admins only. Calls every member. Names at most 1,000 files of each kind.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: The files., content: { application/json: { schema: { $ref: "#/components/schemas/FolderChanges" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders/{id}/accept:
    post:
      summary: Accept the new audio of changed files, and move their earlier audio to the trash
      description: Only for the admin who owns the folder. A path that is not changed is ignored, and damaged files stay damaged.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [paths_base32], properties: { paths_base32: { type: array, minItems: 1, maxItems: 1000, items: { type: string } }, versions: { type: array, items: { type: string }, description: "The `version` of each file as it was shown. A file that has changed since is skipped." } } } } } }
      responses:
        "200": { description: The number of accepted files., content: { application/json: { schema: { type: object, required: [accepted], properties: { accepted: { type: integer } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders/{id}/controls:
    get:
      summary: What a folder's owner can change, and the last requested restore test (administrators)
      description: Only on the node that reads the folder. It calls no other node, so it can be polled.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: The current state., content: { application/json: { schema: { $ref: "#/components/schemas/FolderControls" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Make a folder browsable, or pause its node's background sending
      description: Only for the folder's owner (any admin if the owner is no admin), on the node that reads it. A standalone node answers `paused` with 409.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody: { required: true, content: { application/json: { schema: { type: object, minProperties: 1, properties: { browsable: { type: boolean }, paused: { type: boolean } } } } } }
      responses:
        "200": { description: The new state., content: { application/json: { schema: { $ref: "#/components/schemas/FolderControls" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/folders/{id}/verify:
    post:
      summary: Start a restore test, unless a requested one is running
      description: Only for the folder's owner (any admin if the owner is no admin), on the node that reads it. Poll `controls` until `testing` is false.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: It has started., content: { application/json: { schema: { $ref: "#/components/schemas/FolderControls" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/users:
    get:
      summary: All users (administrators)
      responses:
        "200": { description: By name., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/User" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a user (administrators)
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [user, password], properties: { user: { type: string }, password: { type: string, minLength: 8, maxLength: 1024 }, role: { type: string, enum: [listener, uploader, admin] } } } } } }
      responses:
        "201": { description: Created., content: { application/json: { schema: { $ref: "#/components/schemas/User" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/users/{name}:
    patch:
      summary: Change the role or password, disable or enable (administrators)
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody: { required: true, content: { application/json: { schema: { type: object, properties: { role: { type: string, enum: [listener, uploader, admin] }, disabled: { type: boolean }, password: { type: string, minLength: 8, maxLength: 1024 } } } } } }
      responses:
        "200": { description: A new password or disabling ends the sessions., content: { application/json: { schema: { $ref: "#/components/schemas/User" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a user and erase their personal data (administrators)
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: Removed. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/account/password:
    put:
      summary: Change one's own password
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [current_password, password], properties: { current_password: { type: string }, password: { type: string, minLength: 8, maxLength: 1024 } } } } } }
      responses:
        "200": { description: This session replaces all others., content: { application/json: { schema: { $ref: "#/components/schemas/NewSession" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/sessions:
    get:
      summary: The user's sessions
      parameters:
        - { name: user, in: query, description: Another user; for administrators., schema: { type: string } }
      responses:
        "200": { description: Most recently used first., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/SessionInfo" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: End all sessions but the current one
      parameters:
        - { name: user, in: query, description: Another user; for administrators., schema: { type: string } }
      responses:
        "204": { description: Ended. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/sessions/{id}:
    delete:
      summary: End a session
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: user, in: query, description: Another user; for administrators., schema: { type: string } }
      responses:
        "204": { description: Ended. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/app-passwords:
    get:
      summary: The user's app passwords
      parameters:
        - { name: user, in: query, description: Another user; for administrators., schema: { type: string } }
      responses:
        "200": { description: Oldest first., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/AppPassword" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a password for a Subsonic app
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [label], properties: { label: { type: string } } } } } }
      responses:
        "201": { description: The only response with the password., content: { application/json: { schema: { $ref: "#/components/schemas/AppPassword" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/app-passwords/{id}:
    delete:
      summary: Revoke an app password
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: user, in: query, description: Another user; for administrators., schema: { type: string } }
      responses:
        "204": { description: Revoked. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/invitations:
    get:
      summary: This node's open invitations (administrators)
      responses:
        "200": { description: Oldest first., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Invitation" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Invite a person (administrators)
      requestBody: { required: true, content: { application/json: { schema: { type: object, properties: { role: { type: string, enum: [listener, uploader, admin] }, label: { type: string }, days: { type: integer, minimum: 1, maximum: 30, default: 7 } } } } } }
      responses:
        "201": { description: The only response with the code and the link., content: { application/json: { schema: { $ref: "#/components/schemas/Invitation" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/invitations/{id}:
    delete:
      summary: Revoke an invitation (administrators)
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: Revoked. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/signup/check:
    post:
      summary: Check an invitation without using it
      security: []
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [code], properties: { code: { type: string } } } } } }
      responses:
        "200": { description: It is valid on this node., content: { application/json: { schema: { type: object, required: [role, expires], properties: { invited_by: { type: string }, invited_by_name: { type: string, description: "That user's display name, or else the user name." }, role: { type: string, enum: [listener, uploader, admin] }, expires: { type: string, format: date-time } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/signup:
    post:
      summary: Create an account with an invitation
      security: []
      requestBody: { required: true, content: { application/json: { schema: { type: object, required: [code, user, password], properties: { code: { type: string }, user: { type: string }, password: { type: string, minLength: 8, maxLength: 1024 } } } } } }
      responses:
        "201": { description: Created and logged in., content: { application/json: { schema: { $ref: "#/components/schemas/NewSession" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/network/invitations:
    post:
      summary: Invite a node (administrators, on an issuer)
      requestBody: { required: true, content: { application/json: { schema: { type: object, properties: { name: { type: string }, friend: { type: string, maxLength: 64, description: "The account of the node's operator: a new one, or an existing admin." }, hours: { type: integer, minimum: 1, maximum: 168, default: 24 } } } } } }
      responses:
        "201": { description: The command to run on the new node., content: { application/json: { schema: { type: object, required: [token, command, expires], properties: { token: { type: string }, command: { type: string }, expires: { type: string }, friend: { type: string }, new_account: { type: boolean }, dials: { type: array, items: { type: string } }, expires_ms: { type: integer }, addresses: { type: array, items: { type: string } }, warnings: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Message" }, { type: object, required: [code], properties: { code: { type: string } } }] } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/transcode:
    get:
      summary: A song in another format
      description: Streamed while it is encoded. An MP3 always has a length, a strong entity tag and ranges; other formats have them once cached.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: format, in: query, schema: { type: string, enum: [opus, mp3, aac, flac, opus-mp4, flac-mp4], default: opus } }
        - { name: bitrate, in: query, description: "In kbit/s, clamped to the format's range; 0 = its default.", schema: { type: integer, minimum: 0, maximum: 100000 } }
        - { name: offset_ms, in: query, description: Where in the song to start., schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: The whole transcode., content: { "audio/*": { schema: { type: string, contentEncoding: binary } } } }
        "206": { description: A range of an MP3 or of a cached transcode., content: { "audio/*": { schema: { type: string, contentEncoding: binary } } } }
        "304": { description: Unchanged. }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/restore:
    post:
      summary: Restore a removed song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/revert-audio:
    post:
      summary: Go back to the audio from before the last replacement
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/lyrics:
    get:
      summary: The lyrics of a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The lyrics., content: { application/json: { schema: { $ref: "#/components/schemas/Lyrics" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Set the lyrics, LRC or plain UTF-8 of at most 256 KiB
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { text/plain: { schema: { type: string } } } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Clear the lyrics
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/fetched-lyrics:
    get:
      summary: Lyrics from LRCLIB for a song that has none
      description: Starts a lookup if no result is stored, and waits up to 4 seconds for it. Share links have no such route.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The state of the lookup and its result., content: { application/json: { schema: { $ref: "#/components/schemas/FetchedLyrics" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/fetched-lyrics/hidden:
    put:
      summary: Hide the fetched lyrics for this listener
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Hidden. }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Show the fetched lyrics to this listener again
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: No longer hidden. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/fetched-lyrics/removed:
    put:
      summary: Remove the fetched lyrics for everyone (administrators)
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Removed. No node looks it up again. }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Allow a new lookup of the fetched lyrics (administrators)
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: The next request looks it up. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/removed:
    get:
      summary: The removed songs that the user may restore, the latest removal first
      parameters:
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Songs" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/alternates:
    get:
      summary: The other audio files that a song keeps
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The alternates., content: { application/json: { schema: { $ref: "#/components/schemas/Alternates" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/alternates/{hash}:
    delete:
      summary: Move an alternate to the trash
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { name: hash, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: Moved. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/alternates/{hash}/choose:
    post:
      summary: Make an alternate the song's audio, and the previous audio an alternate
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { name: hash, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/trash:
    get:
      summary: The files in the trash, the latest first (admins)
      parameters:
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/cursor" }
      responses:
        "200": { description: A page., content: { application/json: { schema: { $ref: "#/components/schemas/Trash" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/trash/{id}:
    get:
      summary: One file in the trash, with `last_copy` verified (admins)
      description: Another file with the same audio counts only if an online node reads all of it without error, within the request's timeout.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The entry., content: { application/json: { schema: { $ref: "#/components/schemas/TrashEntry" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/trash/{id}/restore:
    post:
      summary: List a removed song again, or make other audio an alternate of its song (admins)
      description: 409 for a file from a library folder, which only `kadenza trash restore --to` can write.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The song., content: { application/json: { schema: { $ref: "#/components/schemas/Song" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/trash/empty:
    post:
      summary: Delete these files from every node now (admins)
      description: Fails while expiry is paused. Skips ids that are `foreign` or not in the trash, and overwritten files that may be the last backup of a recording.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: { type: array, minItems: 1, maxItems: 500, items: { $ref: "#/components/schemas/Id" } }
                force: { type: boolean, default: false, description: Also delete last backups. Send it only for files that a person has named. }
      responses:
        "200": { description: What was deleted and skipped., content: { application/json: { schema: { $ref: "#/components/schemas/TrashEmptied" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/restore:
    post:
      summary: Restore the removed songs of an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The album. Its id may be new., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/cover:
    put:
      summary: Set the cover of all songs of an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
      responses:
        "200": { description: The album. Its id may be new., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Clear the cover of all songs of an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: The album. Its id may be new., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/loudness:
    get:
      summary: The loudness of a whole album; 503 until all its songs are analysed
      description: It gates whole tracks instead of 400 ms blocks, so it can differ slightly from measuring the joined audio.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: Null values for silence., content: { application/json: { schema: { $ref: "#/components/schemas/AlbumLoudness" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/inspect:
    post:
      summary: Read the tags of files from their excerpts (docs/reference/folder-uploads.md)
      requestBody:
        required: true
        description: 'A 4-byte big-endian length, that much JSON ({"files":[{"path","size","ranges":[[offset,length]]}]}), then the bytes of all ranges.'
        content: { application/octet-stream: { schema: { type: string, contentEncoding: binary } } }
      responses:
        "200": { description: One entry for each file., content: { application/json: { schema: { $ref: "#/components/schemas/Inspected" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/plan:
    post:
      summary: Apply the folder rules to inspected files; stores nothing
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/FolderListing" } } }
      responses:
        "200": { description: How to upload them., content: { application/json: { schema: { $ref: "#/components/schemas/FolderPlan" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/songs:
    post:
      summary: Upload a planned song with its cover and lyrics; otherwise as POST /api/v1/songs
      parameters:
        - { name: title, in: query, schema: { type: string } }
        - { name: artist, in: query, schema: { type: string } }
        - { name: album, in: query, schema: { type: string } }
        - { name: album_artist, in: query, schema: { type: string } }
        - { name: track, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: disc, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: year, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: genre, in: query, schema: { type: array, items: { type: string } } }
        - { name: path, in: query, schema: { type: string } }
        - { name: guess, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: tag, in: query, schema: { type: array, items: { type: string } } }
        - { name: encoding, in: query, schema: { type: string } }
        - { name: update, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: restore, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: cover_bytes, in: query, description: The body starts with a picture of this length., schema: { type: integer, minimum: 0, maximum: 67108864 } }
        - { name: lyrics_bytes, in: query, description: UTF-8 lyrics of this length follow the picture., schema: { type: integer, minimum: 0, maximum: 262144 } }
        - { name: clear, in: query, description: Ignore what the file embeds; repeatable., schema: { type: array, items: { type: string, enum: [cover, lyrics] } } }
        - { name: image, in: query, description: "The audio is a part of this image, not of the body.", schema: { type: string } }
        - { name: start, in: query, description: In CUE frames of 1/75 s., schema: { type: integer, minimum: 0 } }
        - { name: end, in: query, description: In CUE frames; 0 = the end of the image., schema: { type: integer, minimum: 0 } }
        - { name: match, in: query, description: "From the plan. Default: equal names are one song, whatever their lengths.", schema: { type: string, enum: [copy, recording, exact] } }
        - { name: previous, in: query, description: "The `source` of an earlier upload; see docs/reference/folder-uploads.md.", schema: { type: array, maxItems: 64, items: { type: string } } }
        - { name: upgrade, in: query, description: A lossless file replaces its lossy song if the caller may edit it., schema: { type: string, enum: ["0", "1"] } }
      requestBody:
        content: { application/octet-stream: { schema: { type: string, contentEncoding: binary } } }
      responses:
        "200": { description: The song existed., content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        "201": { description: Stored., content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: As POST, with a picture of the album artist
      parameters:
        - { name: title, in: query, schema: { type: string } }
        - { name: artist, in: query, schema: { type: string } }
        - { name: album, in: query, schema: { type: string } }
        - { name: album_artist, in: query, schema: { type: string } }
        - { name: track, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: disc, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: year, in: query, schema: { type: integer, minimum: 0, maximum: 65535 } }
        - { name: genre, in: query, schema: { type: array, items: { type: string } } }
        - { name: path, in: query, schema: { type: string } }
        - { name: guess, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: tag, in: query, schema: { type: array, items: { type: string } } }
        - { name: encoding, in: query, schema: { type: string } }
        - { name: update, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: restore, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: cover_bytes, in: query, schema: { type: integer, minimum: 0, maximum: 67108864 } }
        - { name: lyrics_bytes, in: query, schema: { type: integer, minimum: 0, maximum: 262144 } }
        - { name: clear, in: query, schema: { type: array, items: { type: string, enum: [cover, lyrics] } } }
        - { name: image, in: query, schema: { type: string } }
        - { name: start, in: query, schema: { type: integer, minimum: 0 } }
        - { name: end, in: query, schema: { type: integer, minimum: 0 } }
        - { name: match, in: query, schema: { type: string, enum: [copy, recording, exact] } }
        - { name: previous, in: query, schema: { type: array, maxItems: 64, items: { type: string } } }
        - { name: upgrade, in: query, schema: { type: string, enum: ["0", "1"] } }
        - { name: artist_picture_bytes, in: query, description: A picture of this length lies between the cover and the lyrics., schema: { type: integer, minimum: 0, maximum: 67108864 } }
      requestBody:
        content: { application/octet-stream: { schema: { type: string, contentEncoding: binary } } }
      responses:
        "200": { description: The song existed., content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        "201": { description: Stored., content: { application/json: { schema: { $ref: "#/components/schemas/Uploaded" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/check:
    post:
      summary: Whether songs are still stored; reads no audio that is on this node
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, properties: { songs: { type: array, maxItems: 1000, items: { $ref: "#/components/schemas/Id" } }, full: { type: boolean, description: Answer with the song instead of true. } } } } }
      responses:
        "200": { description: "In order; false for an unknown, removed or lost song.", content: { application/json: { schema: { type: object, required: [songs], properties: { songs: { type: array, items: { anyOf: [{ type: boolean }, { $ref: "#/components/schemas/Song" }] } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/images:
    post:
      summary: Keep an album image on this node while its tracks are uploaded
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, contentEncoding: binary } } }
      responses:
        "201": { description: Kept for an hour unless others evict it., content: { application/json: { schema: { type: object, required: [image], properties: { image: { $ref: "#/components/schemas/Id" } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/images/{id}:
    delete:
      summary: Release an album image
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: It is gone. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists:
    get:
      summary: Own and shared playlists
      responses:
        "200": { description: "By name.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/PlaylistInfo" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a playlist
      description: With `rules` instead of `songs` it is a smart playlist.
      parameters:
        - { $ref: "#/components/parameters/entries" }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [name], properties: { name: { type: string }, comment: { type: string }, visibility: { $ref: "#/components/schemas/Visibility" }, songs: { type: array, items: { $ref: "#/components/schemas/Id" } }, rules: { $ref: "#/components/schemas/SmartRules" } } }
      responses:
        "201": { description: "The playlist.", content: { "application/json": { schema: { $ref: "#/components/schemas/Playlist" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/import:
    post:
      summary: Create a playlist from an M3U file
      parameters:
        - { name: name, in: query, description: "Default: the #PLAYLIST line of the file.", schema: { type: string } }
        - { name: visibility, in: query, description: "Default: private.", schema: { $ref: "#/components/schemas/Visibility" } }
        - { name: encoding, in: query, description: "Of a file that is not Unicode. Default: detect.", schema: { type: string } }
        - { name: source, in: query, description: "The path of the file. If PUT has imported it under this name, that playlist is refilled.", schema: { type: string } }
      requestBody:
        required: true
        content:
          audio/x-mpegurl:
            schema: { type: string, contentEncoding: binary }
      responses:
        "201": { description: "The playlist, and the lines that match no song.", content: { "application/json": { schema: { type: object, required: [playlist, matched, encoding, unmatched], properties: { playlist: { $ref: "#/components/schemas/PlaylistInfo" }, matched: { type: integer, minimum: 0 }, encoding: { type: string }, unmatched: { type: array, items: { type: object, required: [line, text], properties: { line: { type: integer, minimum: 0 }, text: { type: string } } } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Import an M3U or .nsp file as a playlist, or update the one imported from it
      parameters:
        - { name: encoding, in: query, description: "Of a file that is not Unicode. Default: detect.", schema: { type: string } }
        - { name: source, in: query, required: true, description: "The path of the file, which also names the playlist. Its extension tells an .nsp file from M3U.", schema: { type: string } }
      requestBody:
        required: true
        content:
          audio/x-mpegurl:
            schema: { type: string, contentEncoding: binary }
      responses:
        "200": { description: "The playlist, and the lines that match no song.", content: { "application/json": { schema: { type: object, required: [playlist, matched, encoding, unmatched], properties: { playlist: { $ref: "#/components/schemas/PlaylistInfo" }, matched: { type: integer, minimum: 0 }, change: { type: string, enum: [created, updated, unchanged] }, encoding: { type: string }, unmatched: { type: array, items: { type: object, required: [line, text], properties: { line: { type: integer, minimum: 0 }, text: { type: string } } } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/nsp:
    post:
      summary: Create a smart playlist from an .nsp file
      description: If the caller has a smart playlist of that name with other rules, the answer is 409 unless `replace` is 1.
      parameters:
        - { name: name, in: query, description: "Default: the name in the file, or else that of the file.", schema: { type: string } }
        - { name: visibility, in: query, description: "Default: shared if the file says public, else private.", schema: { $ref: "#/components/schemas/Visibility" } }
        - { name: source, in: query, description: "The path of the file.", schema: { type: string } }
        - { name: replace, in: query, schema: { type: integer, minimum: 0, maximum: 1 } }
      requestBody:
        required: true
        description: Up to 100 KiB of JSON, which may have comments.
        content:
          application/octet-stream:
            schema: { type: string, contentEncoding: binary }
      responses:
        "200": { description: "The playlist existed.", content: { "application/json": { schema: { $ref: "#/components/schemas/ImportedNsp" } } } }
        "201": { description: "The new playlist.", content: { "application/json": { schema: { $ref: "#/components/schemas/ImportedNsp" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/preview:
    post:
      summary: The songs that a smart playlist with these rules would hold
      description: Stores nothing.
      parameters:
        - { name: limit, in: query, description: "Of the entries. `song_count` and `duration_ms` cover all.", schema: { type: integer, minimum: 1, maximum: 500, default: 50 } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [rules], properties: { rules: { $ref: "#/components/schemas/SmartRules" } } }
      responses:
        "200": { description: "The first songs.", content: { "application/json": { schema: { type: object, required: [song_count, duration_ms, rules, matched, entries], properties: { song_count: { type: integer, minimum: 0 }, duration_ms: { type: integer, minimum: 0 }, rules: { $ref: "#/components/schemas/SmartRules" }, matched: { type: integer, minimum: 0, description: "Before limit and offset." }, entries: { type: array, items: { type: object, required: [id, song], properties: { id: { type: string }, song: { $ref: "#/components/schemas/Song" } } } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}:
    get:
      summary: A playlist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/entries" }
        - { name: limit, in: query, description: "Only the first entries. `song_count` and `duration_ms` still cover all.", schema: { type: integer, minimum: 1 } }
      responses:
        "200": { description: "Another user's private playlist is 404.", content: { "application/json": { schema: { $ref: "#/components/schemas/Playlist" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Edit a playlist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/entries" }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PlaylistEdit" }
      responses:
        "200": { description: "The edited playlist.", content: { "application/json": { schema: { $ref: "#/components/schemas/Playlist" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a playlist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/nsp:
    get:
      summary: The rules of a smart playlist as an .nsp file
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
      responses:
        "200": { description: "400 for an ordinary playlist.", content: { "application/json": { schema: { type: object } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/removals:
    get:
      summary: Entries removed in the last 30 days
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: "The newest 1,000 removals whose songs are still missing. The owner sees all, others their own.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/PlaylistRemoval" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/restore:
    post:
      summary: Restore a deleted playlist
      description: For its owner. An admin may restore one that an admin deleted.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/entries" }
      responses:
        "200": { description: "The playlist, under a new id. Repeating the request gives the same one.", content: { "application/json": { schema: { $ref: "#/components/schemas/Playlist" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/deleted-playlists:
    get:
      summary: Own playlists deleted in the last 30 days
      responses:
        "200": { description: "Newest first; `changed` is the time of the deletion.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/PlaylistInfo" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/cover:
    get:
      summary: A collage of the covers of a playlist's first four albums
      description: Two or three covers are repeated diagonally, and a single one is sent as it is. 404 if no song has a cover.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
        - { name: size, in: query, description: "Pixels at most in width and height. A collage has at most 1,280, and 600 for 0.", schema: { type: integer, minimum: 0, maximum: 4096, default: 0 } }
        - { name: v, in: query, description: Any text that changes with the playlist. It makes a browser load the picture again., schema: { type: string } }
      responses:
        "200": { description: A picture., content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
        "304": { description: Unchanged. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/m3u:
    get:
      summary: A playlist as M3U8
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/access_token" }
      responses:
        "200": { description: "UTF-8.", content: { "audio/x-mpegurl": { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/star:
    put:
      summary: Star a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Unstar a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/rating:
    put:
      summary: Rate a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Rating" }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/{id}/similar:
    get:
      summary: Songs similar to a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/heard" }
      responses:
        "200": { description: "A radio by sound, tags and taste, in playing order. Empty only if no other song is eligible.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/songs:
    get:
      summary: Own starred, rated or played songs
      parameters:
        - { name: order, in: query, description: "Selects and sorts.", schema: { enum: [starred, rated, frequent, recent], default: starred } }
        - { $ref: "#/components/parameters/offset" }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/grouped" }
      responses:
        "200": { description: "Newest or highest first.", content: { "application/json": { schema: { type: object, required: [items, more], properties: { items: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Song" }, { type: object, required: [annotation], properties: { annotation: { $ref: "#/components/schemas/Annotation" } } }] } }, removed: { type: array, description: "The removed songs without another copy that this page has skipped, at most `limit`.", items: { $ref: "#/components/schemas/Song" } }, more: { type: boolean } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/star:
    put:
      summary: Star an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Unstar an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/rating:
    put:
      summary: Rate an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Rating" }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/similar:
    get:
      summary: Songs similar to an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/heard" }
      responses:
        "200": { description: "A radio by sound, tags and taste, in playing order. Empty only if no other song is eligible.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/albums:
    get:
      summary: Own starred, rated or played albums
      parameters:
        - { name: order, in: query, description: "Selects and sorts.", schema: { enum: [starred, rated, frequent, recent], default: starred } }
        - { $ref: "#/components/parameters/offset" }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/grouped" }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: "Newest or highest first.", content: { "application/json": { schema: { type: object, required: [items, more], properties: { items: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Album" }, { type: object, required: [annotation], properties: { annotation: { $ref: "#/components/schemas/Annotation" } } }] } }, more: { type: boolean } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/star:
    put:
      summary: Star an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Unstar an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/rating:
    put:
      summary: Rate an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Rating" }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/similar:
    get:
      summary: Songs similar to an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/heard" }
      responses:
        "200": { description: "A radio by sound, tags and taste, in playing order. Empty only if no other song is eligible.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/artists:
    get:
      summary: Own starred, rated or played artists
      parameters:
        - { name: order, in: query, description: "Selects and sorts.", schema: { enum: [starred, rated, frequent, recent], default: starred } }
        - { $ref: "#/components/parameters/offset" }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/grouped" }
      responses:
        "200": { description: "Newest or highest first.", content: { "application/json": { schema: { type: object, required: [items, more], properties: { items: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Artist" }, { type: object, required: [annotation], properties: { annotation: { $ref: "#/components/schemas/Annotation" } } }] } }, more: { type: boolean } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/playlists/{id}/similar:
    get:
      summary: Songs similar to a playlist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
        - { $ref: "#/components/parameters/heard" }
      responses:
        "200": { description: "A radio by sound, tags and taste, in playing order. Empty only if no other song is eligible.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/albums/{id}/similar-albums:
    get:
      summary: Albums that sound like an album
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
      responses:
        "200": { description: "Best first.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Album" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/similar-artists:
    get:
      summary: Similar artists
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
      responses:
        "200": { description: "Best first.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Artist" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/unplayed-albums:
    get:
      summary: Albums of other users that the caller has never played
      parameters:
        - { $ref: "#/components/parameters/limit" }
      responses:
        "200": { description: "A random choice.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Album" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/artists/{id}/top:
    get:
      summary: Top songs of an artist
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/limit" }
        - { name: played, in: query, description: "Only songs that the caller played, starred or rated.", schema: { type: boolean, default: false } }
        - { $ref: "#/components/parameters/shown" }
      responses:
        "200": { description: "By own plays, stars and ratings.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/annotations:
    get:
      summary: All own stars, ratings and play counts
      parameters:
        - { name: played, in: query, schema: { type: integer, minimum: 0 }, description: "Leaves out items without a star or rating, except this many most played and this many last played of each kind." }
        - { $ref: "#/components/parameters/grouped" }
      responses:
        "200": { description: "By id.", content: { "application/json": { schema: { type: object, required: [songs, albums, artists], properties: { songs: { type: object, additionalProperties: { $ref: "#/components/schemas/Annotation" } }, albums: { type: object, additionalProperties: { $ref: "#/components/schemas/Annotation" } }, artists: { type: object, additionalProperties: { $ref: "#/components/schemas/Annotation" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/plays:
    get:
      summary: Own play history
      parameters:
        - { $ref: "#/components/parameters/offset" }
        - { $ref: "#/components/parameters/limit" }
      responses:
        "200": { description: "Newest first. Plays of removed songs count for the offset but are not listed.", content: { "application/json": { schema: { type: object, required: [items, more, total], properties: { items: { type: array, items: { type: object, required: [time, song], properties: { time: { type: string, format: date-time }, song: { $ref: "#/components/schemas/Song" } } } }, more: { type: boolean }, total: { type: integer, minimum: 0 } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Record plays
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [plays], properties: { plays: { type: array, items: { type: object, required: [song], properties: { song: { $ref: "#/components/schemas/Id" }, time: { type: [string, integer], description: RFC 3339 or milliseconds since 1970. } } } } } }
      responses:
        "204": { description: "A play with the same song and time counts once." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/shuffle:
    get:
      summary: Random songs for Shuffle all
      parameters:
        - { $ref: "#/components/parameters/limit" }
      responses:
        "200": { description: "A new draw of grouped songs, without spoken word and the caller's skipped genres.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/mixes:
    get:
      summary: The caller's daily mixes
      responses:
        "200": { description: "The same on all devices for one UTC day, without the songs that cannot be played now.", content: { "application/json": { schema: { type: object, required: [day, items], properties: { day: { type: string, format: date }, items: { type: array, items: { $ref: "#/components/schemas/Mix" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/profile:
    get:
      summary: The caller's display name and library settings
      responses:
        "200": { description: "The profile.", content: { "application/json": { schema: { $ref: "#/components/schemas/Profile" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Change the caller's display name or library settings
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/ProfileEdit" } } } }
      responses:
        "200": { description: "The whole profile.", content: { "application/json": { schema: { $ref: "#/components/schemas/Profile" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/hidden:
    get:
      summary: Whose music the caller hides
      description: Radio, mixes, shuffle and other suggestions leave it out, and so do lists with `shown=true`.
      responses:
        "200": { description: "All three members.", content: { "application/json": { schema: { $ref: "#/components/schemas/HiddenMusic" } } } }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Change whose music the caller hides
      description: A member replaces its value. The people and folders may take 1,000 bytes, which is about 80.
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/HiddenMusic" } } } }
      responses:
        "200": { description: "All three members.", content: { "application/json": { schema: { $ref: "#/components/schemas/HiddenMusic" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/people:
    get:
      summary: The people who share music
      responses:
        "200": { description: "The caller, and everybody who added music or has a browsable folder or a shared playlist.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Person" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/people/{user}:
    get:
      summary: One person's albums, compared with the caller's
      parameters:
        - { name: user, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: "Their uploads and browsable folders. An unknown user gives 404.", content: { "application/json": { schema: { $ref: "#/components/schemas/PersonDetail" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/privacy:
    get:
      summary: Whether others see what the caller plays
      responses:
        "200": { description: "The setting.", content: { "application/json": { schema: { $ref: "#/components/schemas/Privacy" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Show or hide what the caller plays
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Privacy" } } } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/now-playing:
    get:
      summary: What all users are playing
      responses:
        "200": { description: "Newest first.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { type: object, required: [song, position_ms, user, client, paused, reported], properties: { song: { $ref: "#/components/schemas/Song" }, position_ms: { type: integer, minimum: 0 }, user: { type: string }, name: { type: string, description: "The display name, or else the user name." }, client: { type: string }, paused: { type: boolean }, reported: { type: string, format: date-time } } } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/now-playing:
    put:
      summary: Report what a client is playing
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [song], properties: { song: { $ref: "#/components/schemas/Id" }, client: { type: string }, position_ms: { type: integer, minimum: 0 }, paused: { type: boolean } } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Report that a client has stopped
      parameters:
        - { name: client, in: query, description: "As reported before.", schema: { type: string } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/queue:
    get:
      summary: The saved play queue
      responses:
        "200": { description: "No songs if none is saved.", content: { "application/json": { schema: { type: object, required: [songs, current, position_ms, client, changed], properties: { songs: { type: array, items: { $ref: "#/components/schemas/Song" } }, current: { type: integer, minimum: 0 }, position_ms: { type: integer, minimum: 0 }, client: { type: string }, changed: { type: [string, "null"], format: date-time } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Save the play queue
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [songs], properties: { songs: { type: array, items: { $ref: "#/components/schemas/Id" } }, current: { type: integer, minimum: 0 }, position_ms: { type: integer, minimum: 0 }, client: { type: string } } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/events:
    get:
      summary: Wait for changes to devices, listening sessions, playlists and what others play
      description: >-
        A long poll. It also lists the device, until about 15 s after its last poll has returned. A new poll makes the
        device's waiting poll on that node return. 429 beyond 32 devices of a user or 2,000 on a node.
      parameters:
        - { name: device, in: query, required: true, schema: { $ref: "#/components/schemas/DeviceId" } }
        - { name: name, in: query, description: "The device's name, at most 64 bytes.", schema: { type: string } }
        - { name: sequence, in: query, description: "Grows with each request, so that the latest report wins across nodes.", schema: { type: integer, minimum: 0 } }
        - { name: following, in: query, description: "The host of the session that the device follows. Absent while it has its own queue.", schema: { type: string } }
        - { name: song, in: query, description: The current song of its own queue., schema: { $ref: "#/components/schemas/Id" } }
        - { name: playing, in: query, schema: { type: integer, enum: [0, 1] } }
        - { name: blocked, in: query, description: It needs a tap before it may play., schema: { type: integer, enum: [0, 1] } }
        - { name: volume, in: query, schema: { type: integer, minimum: 0, maximum: 100 } }
        - { name: playlist, in: query, description: Playlists to watch., schema: { type: array, maxItems: 8, items: { type: string } } }
        - { name: now_playing, in: query, description: Watch /api/v1/now-playing., schema: { type: integer, enum: [0, 1] } }
        - { name: version, in: query, description: "Of the last reply, from any node. Without it the node does not wait for a change.", schema: { type: string } }
        - { $ref: "#/components/parameters/queue_version" }
        - { name: wait, in: query, description: Seconds., schema: { type: integer, minimum: 0, maximum: 25, default: 25 } }
      responses:
        "200": { description: "The whole state, changed or not.", content: { application/json: { schema: { $ref: "#/components/schemas/Events" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/devices/{id}:
    delete:
      summary: Unlist a device that closes
      description: Pauses the user's session if this device played it and no guest listens.
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/DeviceId" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/listening/{user}:
    get:
      summary: The listening session that a user hosts
      description: Other users get 404 unless it is open, and 403 after the host has removed them.
      parameters:
        - { name: user, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: The session., content: { application/json: { schema: { $ref: "#/components/schemas/ListeningSession" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/listening/{user}/commands:
    post:
      summary: Control a listening session
      parameters:
        - { name: user, in: path, required: true, schema: { type: string } }
        - { $ref: "#/components/parameters/queue_version" }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SessionCommand" }
      responses:
        "200": { description: The session after the command., content: { application/json: { schema: { $ref: "#/components/schemas/ListeningSession" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/songs/lookup:
    post:
      summary: Songs by id
      description: Changes nothing, and is safe to repeat.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [songs], properties: { songs: { type: array, maxItems: 1000, items: { $ref: "#/components/schemas/Id" } } } }
      responses:
        "200": { description: Unknown songs are left out., content: { application/json: { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/bookmarks:
    get:
      summary: Own bookmarks
      responses:
        "200": { description: "Last changed first.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { type: object, required: [song, position_ms, comment, created, changed], properties: { song: { $ref: "#/components/schemas/Song" }, position_ms: { type: integer, minimum: 0 }, comment: { type: string }, created: { type: string, format: date-time }, changed: { type: string, format: date-time } } } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/bookmarks/{id}:
    put:
      summary: Bookmark a position in a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { position_ms: { type: integer, minimum: 0 }, comment: { type: string } } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove the bookmark of a song
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/export:
    get:
      summary: Export own personal data
      parameters:
        - { $ref: "#/components/parameters/access_token" }
      responses:
        "200": { description: "See docs/reference/formats/personal-data.md.", content: { "application/json": { schema: { type: object } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/me/import:
    post:
      summary: Import personal data from Kadenza, iTunes, Spotify, ListenBrainz or a CSV file
      parameters:
        - { name: dry_run, in: query, description: "Change nothing. Nodes before version 0.5 ignore it, but refuse a body that is compressed with gzip.", schema: { type: boolean, default: false } }
        - { name: restore, in: query, description: "Also add what the user removed after an earlier import.", schema: { type: boolean, default: false } }
        - { name: accept, in: query, description: "Up to 500 `codes` of uncertain matches, separated by commas. `all` takes the first candidate of the rest.", schema: { type: string } }
        - { name: refuse, in: query, description: "Codes of candidates not to offer again, or `all`.", schema: { type: string } }
        - { name: name, in: query, description: "The file's name, which names the playlist of a CSV file.", schema: { type: string } }
      requestBody:
        required: true
        description: At most 64 MiB, recognised by content. See docs/guides/importing.md.
        content:
          application/json:
            schema: { type: object }
          application/octet-stream:
            schema: { type: string, format: binary }
      responses:
        "200": { description: "What was added, and what was not found.", content: { "application/json": { schema: { $ref: "#/components/schemas/ImportReport" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/users/{name}/import:
    post:
      summary: Import personal data for a user (administrators)
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: dry_run, in: query, description: "Change nothing. Nodes before version 0.5 ignore it, but refuse a body that is compressed with gzip.", schema: { type: boolean, default: false } }
        - { name: restore, in: query, description: "Also add what the user removed after an earlier import.", schema: { type: boolean, default: false } }
        - { name: accept, in: query, description: "Up to 500 `codes` of uncertain matches, separated by commas. `all` takes the first candidate of the rest.", schema: { type: string } }
        - { name: refuse, in: query, description: "Codes of candidates not to offer again, or `all`.", schema: { type: string } }
      requestBody:
        required: true
        description: At most 64 MiB, recognised by content. See docs/guides/importing.md.
        content:
          application/json:
            schema: { type: object }
          application/octet-stream:
            schema: { type: string, format: binary }
      responses:
        "200": { description: "What was added, and what was not found.", content: { "application/json": { schema: { $ref: "#/components/schemas/ImportReport" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shares:
    get:
      summary: Own share links
      responses:
        "200": { description: "Newest first, expired ones included.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Share" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a share link
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/SharedItem" } }, description: { type: string }, expires: { type: [string, integer, "null"], description: RFC 3339 or milliseconds since 1970; null = never. A new share defaults to 30 days. } } }
      responses:
        "201": { description: "The share.", content: { "application/json": { schema: { $ref: "#/components/schemas/Share" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/share-policy:
    get:
      summary: Limits on public links
      responses:
        "200": { description: "The limits.", content: { "application/json": { schema: { $ref: "#/components/schemas/SharePolicy" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Limit public links, also existing ones (administrators)
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/SharePolicy" } } } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/users/{name}/shares:
    get:
      summary: The public links of an enabled user (administrators)
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: "Newest first.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/Share" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/users/{name}/shares/{id}:
    delete:
      summary: Revoke a user's public link (administrators)
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shares/{id}:
    patch:
      summary: Edit a share link
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, properties: { description: { type: string }, expires: { type: [string, integer, "null"], description: RFC 3339 or milliseconds since 1970; null = never. A new share defaults to 30 days. } } }
      responses:
        "200": { description: "The share.", content: { "application/json": { schema: { $ref: "#/components/schemas/Share" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Revoke a share link
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared:
    get:
      summary: Open a share link
      security: []
      parameters:
        - { $ref: "#/components/parameters/token" }
      responses:
        "200": { description: "An unknown, expired or revoked link is 404.", content: { "application/json": { schema: { type: object, required: [title, description, owner, expires, songs], properties: { title: { type: string }, description: { type: string }, owner: { type: string }, owner_name: { type: string, description: "The display name, or else the user name." }, expires: { type: [string, "null"], format: date-time }, songs: { type: array, items: { $ref: "#/components/schemas/Song" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared/songs/{id}/audio:
    get:
      summary: The audio of a shared song
      security: []
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/token" }
        - { name: download, in: query, description: "1 = as a download.", schema: { type: string } }
        - { name: v, in: query, description: "The hash of the audio or cover; makes the answer cacheable.", schema: { type: string } }
        - { $ref: "#/components/parameters/at_ms" }
        - { $ref: "#/components/parameters/at_byte" }
      responses:
        "200": { description: "As /api/v1/songs/{id}/audio, with ranges.", content: *audio_or_segment }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared/songs/{id}/cover:
    get:
      summary: The cover of a shared song
      security: []
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/token" }
        - { name: size, in: query, description: "Largest width and height.", schema: { type: integer, minimum: 0 } }
        - { name: v, in: query, description: "The hash of the audio or cover; makes the answer cacheable.", schema: { type: string } }
      responses:
        "200": { description: "As /api/v1/songs/{id}/cover.", content: { "image/*": { schema: { type: string, contentEncoding: binary } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared/songs/{id}/waveform:
    get:
      summary: Loudness and overview of a shared song
      security: []
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/token" }
      responses:
        "200": { description: "As /api/v1/songs/{id}/waveform.", content: { application/json: { schema: { $ref: "#/components/schemas/Waveform" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared/songs/{id}/lyrics:
    get:
      summary: The lyrics of a shared song
      security: []
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/token" }
      responses:
        "200": { description: "As /api/v1/songs/{id}/lyrics.", content: { application/json: { schema: { $ref: "#/components/schemas/Lyrics" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/shared/songs/{id}/transcode:
    get:
      summary: A shared song in another format
      security: []
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { $ref: "#/components/parameters/token" }
        - { name: format, in: query, description: "The target format.", schema: { type: string } }
        - { name: bitrate, in: query, description: "In kbit/s.", schema: { type: integer, minimum: 0 } }
        - { name: offset_ms, in: query, description: "Where to start.", schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: "As /api/v1/songs/{id}/transcode.", content: { "audio/*": { schema: { type: string, contentEncoding: binary } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/scrobbling:
    get:
      summary: The caller's connections to ListenBrainz and Last.fm
      responses:
        "200": { description: "One item for each service.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/ScrobbleStatus" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/scrobbling/{service}:
    put:
      summary: Connect a service
      description: "The node checks the token with the service. 400 if the service refuses it or Last.fm access is not approved yet; 409 if the service is unreachable or not configured, or if `url` differs."
      parameters:
        - { name: service, in: path, required: true, schema: { enum: [listenbrainz, lastfm] } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [token], properties: { token: { type: string, maxLength: 128, description: "A ListenBrainz user token, or the token of an approval." }, url: { type: string, description: "The URL that the user expects the token to go to." } } }
      responses:
        "200": { description: "Connected.", content: { "application/json": { schema: { $ref: "#/components/schemas/ScrobbleStatus" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Disconnect a service and discard the waiting plays
      parameters:
        - { name: service, in: path, required: true, schema: { enum: [listenbrainz, lastfm] } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/scrobbling/{service}/approval:
    post:
      summary: Start connecting Last.fm
      parameters:
        - { name: service, in: path, required: true, schema: { enum: [listenbrainz, lastfm] } }
      responses:
        "200": { description: "Open `url`, allow access, then connect with `token`.", content: { "application/json": { schema: { $ref: "#/components/schemas/ScrobbleApproval" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/scrobbling-services:
    get:
      summary: Settings of the scrobbling services (admin)
      responses:
        "200": { description: "Without secrets.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/ScrobbleSettings" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/scrobbling-services/{service}:
    patch:
      summary: Change the settings of a scrobbling service (admin)
      description: Tokens that were given for another URL or API key are no longer used.
      parameters:
        - { name: service, in: path, required: true, schema: { enum: [listenbrainz, lastfm] } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ScrobbleSettingsChange" }
      responses:
        "200": { description: "The settings.", content: { "application/json": { schema: { $ref: "#/components/schemas/ScrobbleSettings" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/radio-stations:
    get:
      summary: Internet radio stations
      responses:
        "200": { description: "By name.", content: { "application/json": { schema: { type: object, required: [items], properties: { items: { type: array, items: { $ref: "#/components/schemas/RadioStation" } } } } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Add a radio station (admin)
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [name, stream_url], properties: { name: { type: string }, stream_url: { type: string }, homepage_url: { type: string } } }
      responses:
        "201": { description: "The station.", content: { "application/json": { schema: { $ref: "#/components/schemas/RadioStation" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/radio-stations/{id}:
    put:
      summary: Change a radio station (admin)
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [name, stream_url], properties: { name: { type: string }, stream_url: { type: string }, homepage_url: { type: string } } }
      responses:
        "200": { description: "The station.", content: { "application/json": { schema: { $ref: "#/components/schemas/RadioStation" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a radio station (admin)
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "204": { description: "Done." }
        default: { $ref: "#/components/responses/Problem" }
components:
  securitySchemes:
    bearer: { type: http, scheme: bearer }
  parameters:
    at_ms: { name: at_ms, in: query, description: "Returns a segment (reference/segments.md) that starts at or just before this time. 404 if the song has no seek table.", schema: { type: integer, minimum: 0 } }
    at_byte: { name: at_byte, in: query, description: "Returns the segment that follows the one whose `next` this is.", schema: { type: integer, minimum: 0 } }
    limit: { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 500, default: 50 } }
    cursor: { name: cursor, in: query, description: "`next` of the page before.", schema: { type: string } }
    start: { name: start, in: query, description: "Begin at the first item that does not sort before this text, ignoring case and accents; up to 64 bytes. Alphabetical orders only. A cursor overrides it.", schema: { type: string, maxLength: 64 } }
    seed: { name: seed, in: query, description: "For order=random: the same seed gives the same order.", schema: { type: integer, minimum: 0 } }
    genre: { name: genre, in: query, description: Only of this genre., schema: { type: string } }
    from: { name: from, in: query, description: "First year; 0 = open. Albums take it with order=year only, and come in descending order when from > to.", schema: { type: integer, minimum: 0, maximum: 9999 } }
    to: { name: to, in: query, description: Last year; 0 = open., schema: { type: integer, minimum: 0, maximum: 9999 } }
    access_token: { name: access_token, in: query, description: The log-in where header fields cannot be set (RFC 6750 section 2.3)., schema: { type: string } }
    shown: { name: shown, in: query, description: "Leave out the music that the caller hides (`/api/v1/me/hidden`), and count only the rest, each group once. Asking for a hidden artist, or for a hidden person with `added_by`, gives all of their music.", schema: { type: boolean, default: false } }
    grouped: { name: grouped, in: query, description: "Show the versions of an album, the copies of a track and the spellings of an artist as one, and read stars and plays across them. Edits, removals and shares never follow a group. A grouped search also finds a composer's albums, and may repeat an item on a later page.", schema: { type: boolean, default: false } }
    heard: { name: heard, in: query, description: "Up to 50 song ids from the end of the queue, separated by commas, the last song last. They, their versions and the last song's artist are avoided unless nothing else is eligible.", schema: { type: string } }
    offset: { name: offset, in: query, description: "Items to skip.", schema: { type: integer, minimum: 0 } }
    entries: { name: entries, in: query, description: "0 = leave the entries out of the answer.", schema: { type: string } }
    queue_version: { name: queue_version, in: query, description: "Leave out the session's entries if this is their version.", schema: { type: string } }
    token: { name: token, in: query, required: true, description: The secret of a share link., schema: { type: string } }
  responses:
    Problem:
      description: What was wrong and what to do.
      content:
        application/problem+json:
          schema: { $ref: "#/components/schemas/Problem" }
  schemas:
    Health:
      type: object
      required: [songs, replicas, copies, under_replicated, lost, unavailable, nodes]
      properties:
        songs: { type: integer, description: Removed songs are left out. }
        replicas: { type: integer, description: Copies that each song should have. }
        copies:
          type: array
          description: Songs by their number of readable copies on online nodes, from 0.
          items: { type: object, required: [copies, songs], properties: { copies: { type: integer }, songs: { type: integer } } }
        under_replicated: { type: integer, description: "Songs with a copy, but fewer than `replicas`." }
        lost: { $ref: "#/components/schemas/SongSet", description: "Songs without a copy, when every node was counted." }
        unavailable: { $ref: "#/components/schemas/SongSet", description: "Songs without a readable copy, while a node or disk that may have one is down." }
        lost_files: { $ref: "#/components/schemas/HeldFileSet", description: "Like `lost`, for alternates and files of library folders that no listed song plays." }
        scrub:
          type: object
          description: This node's check of its files for corruption.
          required: [progress, skipped]
          properties:
            progress: { type: number, minimum: 0, maximum: 1, description: Of the current pass. }
            skipped: { type: integer, description: Files that the last pass could not read. }
            verified_since: { type: string, format: date-time, description: The start of the last pass that read every file. }
        unavailable_files: { $ref: "#/components/schemas/HeldFileSet", description: "Like `unavailable`, for those files." }
        nodes:
          type: array
          items:
            type: object
            required: [name, status]
            properties:
              id: { $ref: "#/components/schemas/Id" }
              name: { type: string }
              status: { enum: [online, offline] }
              disk: { enum: [working, full, read_only, missing, not_responding] }
              free_bytes: { type: integer, description: "For songs: without the reserve, and within its capacity." }
              songs: { type: integer, description: Absent if the node was not counted. }
              only_here: { $ref: "#/components/schemas/SongSet" }
              files_only_here: { type: integer, description: "Alternates, files of library folders and files in the trash that no other node can read, besides those of `only_here`." }
    HeldFileSet:
      type: object
      required: [count, bytes, files]
      properties:
        count: { type: integer }
        bytes: { type: integer }
        files:
          type: array
          description: At most 10,000, each with the id of the song or the folder that holds it.
          items: { type: object, required: [hash], properties: { hash: { $ref: "#/components/schemas/Id" }, song: { $ref: "#/components/schemas/Id" }, folder: { type: string } } }
    SongSet:
      type: object
      required: [count, bytes, songs]
      properties:
        count: { type: integer }
        bytes: { type: integer }
        songs:
          type: array
          description: At most 10,000; in `only_here`, 100.
          items: { type: object, required: [id, title, artist, album], properties: { id: { $ref: "#/components/schemas/Id" }, title: { type: string }, artist: { type: string }, album: { type: string } } }
    DomainStatus:
      type: object
      required: [domain, setup, warnings]
      properties:
        untrusted: { type: boolean, description: "There is no domain, and listeners reach this node at an address that browsers do not trust." }
        domain:
          type: [object, "null"]
          required: [name, provider, url, reachable, addresses, certificate, nodes]
          properties:
            name: { type: string }
            provider: { type: string, enum: [desec, duckdns, cloudflare] }
            url: { type: string }
            reachable: { type: boolean, description: The name leads to a node that answers. }
            addresses: { type: array, items: { type: string }, description: What the name points to. }
            links: { type: array, description: "Base URLs for this node's links, the best first.", items: { type: object, required: [url, works], properties: { url: { type: string }, works: { enum: [anywhere, outside, ipv6, untested, home, home_untrusted] } } } }
            certificate: { type: [object, "null"], required: [expires, expires_ms], properties: { expires: { type: string }, expires_ms: { type: integer } } }
            nodes: { type: array, items: { type: object, required: [name, reachable, urls], properties: { name: { type: string }, reachable: { type: boolean, description: As the node last reported. }, urls: { type: array, items: { type: string } } } } }
        setup:
          type: [object, "null"]
          description: The last setup on this node since its start.
          required: [name, running, steps, error]
          properties:
            name: { type: string }
            running: { type: boolean }
            steps: { type: array, items: { $ref: "#/components/schemas/Message" } }
            error: { oneOf: [{ type: "null" }, { $ref: "#/components/schemas/Message" }] }
        warnings: { type: array, items: { $ref: "#/components/schemas/Message" } }
    FileCount:
      type: object
      required: [files, bytes]
      properties: { files: { type: integer }, bytes: { type: integer } }
    NamedFiles:
      type: object
      required: [count, files]
      properties:
        count: { type: integer }
        bytes: { type: integer, description: "For changed files, the space that accepting them would free." }
        files:
          type: array
          maxItems: 20
          items:
            type: object
            required: [path, reason]
            properties: { path: { type: string }, reason: { $ref: "#/components/schemas/Message" } }
    Folder:
      type: object
      required: [id, path, owner, source, state, watching, warnings, requested, completed, scan, coverage, backup, duplicate_bytes]
      properties:
        id: { type: string }
        path: { type: string }
        owner: { type: string }
        source: { enum: [command, config] }
        state: { enum: [idle, scanning, offline, waiting] }
        problem: { $ref: "#/components/schemas/Message", description: Why it is offline or waiting. }
        warnings: { type: array, maxItems: 20, items: { $ref: "#/components/schemas/Message" } }
        verdict: { enum: [backed_up, in_progress, stuck] }
        causes:
          type: array
          description: What needs attention, with the remedy. Every kind but `damaged` and `restore_test` makes the backup stuck.
          items:
            allOf:
              - { $ref: "#/components/schemas/Message" }
              - type: object
                required: [kind]
                properties:
                  kind: { enum: [offline, waiting, no_other_node, nodes_offline, no_space, stalled, paused, unreadable, damaged, restoring, restore_test, unknown] }
        notices:
          type: array
          description: What the owner should know, although nothing has failed.
          items:
            allOf:
              - { $ref: "#/components/schemas/Message" }
              - { type: object, required: [kind], properties: { kind: { enum: [changed, vanished, corrupt, disc_images, paused, uplink, restoring, dropping_old_tags, tags_removed, ignored, same_disk, forgotten, no_notifications] } } }
        suspect: { $ref: "#/components/schemas/NamedFiles", description: Files that seem damaged. }
        changed: { $ref: "#/components/schemas/NamedFiles", description: Files whose new audio has not been accepted. }
        corrupt: { $ref: "#/components/schemas/NamedFiles", description: Files that were damaged before their first scan. }
        ignored: { $ref: "#/components/schemas/NamedFiles", description: "The number of audio files that ignore files leave out, and their directories." }
        replaced: { type: integer, description: Deleted files that another encoding has replaced. }
        restore_test: { $ref: "#/components/schemas/RestoreTest" }
        all_files: { type: boolean, description: Every file is backed up. }
        browsable: { type: boolean, description: Every user can see its directories. }
        label: { type: string, description: The name of its root for them; empty for the default. }
        companions: { type: boolean, description: "False if only songs are backed up, as in a folder that was added before 0.6.0." }
        watching: { type: boolean, description: False if only periodic scans find changes. }
        requested: { type: integer, description: Scans requested since the node started. }
        completed: { type: integer, description: How many of those have ended. }
        last_scan_ms: { type: integer, description: "When the last scan ended, since 1970." }
        scan:
          type: object
          description: The running or last scan. `files` counts those that had to be read.
          required: [files, files_done, bytes, bytes_done, added, existing, updated, moved, deleted, refused, unsettled, released_bytes]
          additionalProperties: { type: integer }
          properties: { files: { type: integer }, files_done: { type: integer } }
        coverage:
          type: object
          required: [exact, pending, other_rip, not_covered, unknown, deleted, missing]
          properties:
            exact: { $ref: "#/components/schemas/FileCount", description: "Another node has these bytes and their path." }
            pending: { $ref: "#/components/schemas/FileCount", description: "No other node stores the file yet." }
            other_rip: { $ref: "#/components/schemas/FileCount", description: "Only another file of the same song is stored." }
            not_covered: { $ref: "#/components/schemas/FileCount", description: "Left out by rule, unreadable or too large." }
            unknown: { $ref: "#/components/schemas/FileCount", description: "A node that may store the file is offline." }
            deleted: { $ref: "#/components/schemas/FileCount", description: "Gone from the folder, and restorable." }
            missing: { $ref: "#/components/schemas/FileCount", description: "Gone from the folder, without a copy." }
        backup:
          type: object
          required: [possible, bytes_left, bytes_per_second, seconds_left]
          properties:
            possible: { type: boolean, description: False if no other node stores songs. }
            bytes_needed: { type: integer, description: "The size of one whole backup, without earlier versions." }
            bytes_left: { type: integer, description: Until every file has a copy on another node. }
            bytes_per_second: { type: integer }
            seconds_left: { type: [integer, "null"] }
        duplicate_bytes: { type: integer, description: Of files that this node also has in its own store. }
    Finding:
      type: object
      description: A finding that is not `ok` is a problem, and has the fields from `id` on.
      required: [check, severity, detail]
      properties:
        check: { enum: [reachability, path, membership, version, issuer, metadata, replication, zones, folder, certificate, domain, clock, disk, file_system, sandbox, notify] }
        severity: { enum: [error, warning, ok] }
        detail: { type: string, description: What was found and what to do. }
        message_id: { $ref: "#/components/schemas/MessageId" }
        message_args: { $ref: "#/components/schemas/MessageArgs" }
        id: { type: string, examples: [files_damaged/k3vq7a2m], description: "Its kind and, after a slash, the id of what it concerns. Stable while the problem lasts." }
        subject: { type: string, description: "The name of that node, or the path of that folder or disk. May be empty." }
        since: { type: string, format: date-time, description: When this node first noticed it. }
        alert: { type: boolean, description: It has lasted long enough for a message and the banner. }
        title: { $ref: "#/components/schemas/Message", description: A few words. Absent for minor problems. }
        risk: { $ref: "#/components/schemas/Message", description: What is at risk. Present with `title`. }
        remedy: { $ref: "#/components/schemas/Message", description: The one thing to do. Absent if only `detail` says it. }
        files: { type: integer, description: "How many files it concerns, if they are counted." }
        albums: { type: array, maxItems: 10, description: The directories or names of the albums that it concerns., items: { type: string } }
        albums_partial: { type: boolean, description: It may concern other albums too. }
        command: { type: string, description: "The next step, as it is typed on the node's host." }
    Findings:
      type: object
      required: [findings]
      properties:
        findings: { type: array, items: { $ref: "#/components/schemas/Finding" } }
    Safety:
      type: object
      required: [verdict, findings, nodes, folders]
      properties:
        verdict:
          allOf:
            - { $ref: "#/components/schemas/Message" }
            - { type: object, required: [state], properties: { state: { enum: [at_risk, attention, unprotected, waiting, copying, safe] } } }
        findings: { type: array, items: { $ref: "#/components/schemas/Finding" } }
        nodes: { type: array, items: { $ref: "#/components/schemas/NodeCard" } }
        songs_in_one_zone: { type: integer, description: "Songs whose copies are all in one zone, although a node in another stores songs. It includes those that an offline node may have." }
        folders: { type: array, description: Those of every node., items: { $ref: "#/components/schemas/FolderCard" } }
    NodeCard:
      type: object
      required: [name, self, online, stores]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        name: { type: string }
        self: { type: boolean }
        operator: { type: string, description: The user whose node it is. }
        online: { type: boolean }
        offline_since: { type: string, format: date-time, description: Only for a node that stores songs. }
        stores: { type: boolean, description: False with --no-replicas. }
        disk: { enum: [working, full, read_only, missing, not_responding], description: Only while it is online. }
        used_bytes: { type: integer, description: Of the songs that it stores. Absent if it has not said so since this node started. }
        free_bytes: { type: integer, description: For more songs. Only while it is online. }
        capacity_bytes: { type: integer }
        zone: { type: string, description: "Equal for the nodes of one place: its --zone, a public address, or the name of its first node. Absent until the node has published it." }
        often_off: { type: boolean, description: It has exceeded the grace period three times in 21 days. }
    FolderCard:
      type: object
      description: The fields from `updated` on are absent if the folder's node has published no summary yet.
      required: [id, path, node, owner, local, online]
      properties:
        id: { type: string }
        path: { type: string }
        node: { type: string, description: The name of its node. }
        owner: { type: string }
        local: { type: boolean, description: This node reads it. }
        online: { type: boolean, description: Whether its node is. }
        removed: { type: boolean, description: Its node no longer reads it. }
        restore_command: { type: string, description: "Writes its missing files back, on its node's host." }
        updated: { type: string, format: date-time, description: When the following was true. }
        restorable_since: { type: string, format: date-time, description: The earliest time that `kadenza folder restore --at` reaches. Absent if unknown. }
        verdict: { enum: [backed_up, in_progress, stuck] }
        causes: { type: array, description: The kinds of Folder's `causes`., items: { type: string } }
        notices: { type: array, description: Likewise for its `notices`., items: { type: string } }
        files: { type: integer }
        bytes: { type: integer, description: The size of one whole backup. }
        bytes_left: { type: integer, description: Too high while a node that may have copies is offline. }
        seconds_left: { type: integer }
        backed_up_on: { type: array, description: The names of the nodes that had copies when they last answered., items: { type: string } }
        files_in_one_zone: { type: integer, description: Its files whose known copies are all in one zone although the cluster has another. Absent if there are none. }
        damaged: { type: integer }
        changed: { type: integer }
        deleted: { type: integer }
        restore_test: { $ref: "#/components/schemas/RestoreTest" }
    RestoreTest:
      type: object
      properties:
        passed: { type: string, format: date-time, description: When a test last passed. }
        failed: { type: string, format: date-time, description: "When the last test failed, if it did." }
    FolderControls:
      type: object
      required: [can_change, browsable, testing]
      properties:
        can_change: { type: boolean, description: "The caller owns the folder, or its owner is no admin." }
        browsable: { type: boolean, description: Every user can see the names of its directories and song files. }
        paused: { type: boolean, description: "As `kadenza uplink pause` sets it, for the whole node. Absent on a standalone node." }
        testing: { type: boolean, description: A requested restore test is running. }
        test:
          type: object
          description: The result of the last requested test, until the node restarts.
          required: [result]
          properties:
            result: { enum: [passed, incomplete, failed, not_tested] }
            reason: { $ref: "#/components/schemas/Message", description: For `failed` and `not_tested`. }
            listed: { type: integer, description: The files in the other nodes' list. }
            restored: { type: integer, description: The files that were downloaded and checked. }
            restored_bytes: { type: integer }
            pending: { type: integer, description: The files that are not backed up yet. }
    FolderChanges:
      type: object
      required: [can_accept, damaged, changed, deleted]
      properties:
        can_accept: { type: boolean, description: The caller owns the folder. }
        damaged: { $ref: "#/components/schemas/FilesByAlbum" }
        changed: { $ref: "#/components/schemas/FilesByAlbum" }
        deleted: { $ref: "#/components/schemas/FilesByAlbum" }
    FilesByAlbum:
      type: object
      required: [count, albums]
      properties:
        count: { type: integer, description: "Of all such files, also those that are not named." }
        albums:
          type: array
          items:
            type: object
            required: [directory, command, files]
            properties:
              directory: { type: string, description: Relative to the folder; empty for its root. }
              command: { type: string, description: "Brings the earlier versions back, as it is typed on the node's host." }
              files:
                type: array
                items:
                  type: object
                  required: [name, path_base32]
                  properties:
                    name: { type: string, description: Relative to `directory`. }
                    path_base32: { type: string, description: The exact bytes of its path in the folder. }
                    version: { type: string, description: Of a changed file. It differs once the audio has changed again. }
                    reason: { $ref: "#/components/schemas/Message" }
    MessageId: { type: string, examples: [song_not_found], description: "The stable id of `detail`, if it has one. po/es.po lists the ids with their texts." }
    MessageArgs:
      type: array
      description: The values of the message's {} placeholders, in order.
      items: { oneOf: [{ type: string }, { $ref: "#/components/schemas/Message" }] }
    Message:
      type: object
      required: [detail]
      properties:
        detail: { type: string }
        message_id: { $ref: "#/components/schemas/MessageId" }
        message_args: { $ref: "#/components/schemas/MessageArgs" }
    Id: { type: string, pattern: "^[a-z2-7]{52}$", description: "256 bits in lower-case base32." }
    Problem:
      type: object
      required: [type, title, status, detail, code]
      properties:
        type: { type: string, examples: ["urn:kadenza:problem:missing_tags"] }
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        message_id: { $ref: "#/components/schemas/MessageId" }
        message_args: { $ref: "#/components/schemas/MessageArgs" }
        code:
          type: string
          description: What went wrong, for programs. A later version may know further ones; the status says enough then.
          oneOf:
            - { const: invalid_argument, description: "400: the request itself is wrong, and will be the next time." }
            - { const: missing_tags, description: "422: an upload without title or artist." }
            - { const: unsupported_media, description: "415: not one of the audio formats that Kadenza knows." }
            - { const: damaged_media, description: "422: a known format whose content is cut or broken." }
            - { const: too_large, description: "413: over a limit of this node; another one may have a higher limit." }
            - { const: not_found, description: "404: there is nothing with this id, or at this address." }
            - { const: unauthenticated, description: "401: no log-in, or one that is not valid any more." }
            - { const: forbidden, description: "403: logged in, but not allowed." }
            - { const: conflict, description: "409: it collides with what is there, or with what somebody else does at this moment." }
            - { const: no_space, description: "507: the node's disk, or the space given to it, is full." }
            - { const: too_many_requests, description: "429: come back after Retry-After. With 503 another node may have a place for the upload." }
            - { const: unavailable, description: "503: too few nodes, too busy, or not computed yet; worth trying again, here or at another node." }
            - { const: deadline_exceeded, description: "504: no answer in time; worth trying again." }
            - { const: cancelled, description: "503: the node is stopping; worth trying at another one." }
            - { const: corrupted, description: "500: stored bytes are not what they were. Of a song, an upload of the same file heals them." }
            - { const: internal, description: "500: a fault of the program or of its machine; the node's log says more." }
            - { const: malformed_request, description: "400: not HTTP as it should be." }
            - { const: method_not_allowed, description: "405: the address does not take this method; Allow names those that it takes." }
            - { const: request_timeout, description: "408: the request came too slowly, or not to its end." }
            - { const: precondition_failed, description: "412: the song's audio is not the one that If-Match or If-Unmodified-Since names." }
            - { const: uri_too_long, description: "414: the address has more than 8 KiB." }
            - { const: range_not_satisfiable, description: "416: the range lies outside of the song; Content-Range has its size." }
            - { const: expectation_failed, description: "417: an expectation other than 100-continue." }
            - { const: https_needed, description: "426: plain HTTP is only for loopback and trusted proxies; `detail` names the https address or the setting. Browsers that use no proxy are redirected (308)." }
            - { const: header_too_large, description: "431: the request's head has more than 16 KiB." }
            - { const: method_unknown, description: "501: no method that Kadenza knows." }
            - { const: encoding_unknown, description: "501: a Transfer-Encoding other than chunked." }
            - { const: version_not_supported, description: "505: neither HTTP/1.1 nor 1.0." }
        missing: { type: array, items: { type: string, enum: [title, artist] }, description: Only with missing_tags. }
        guess:
          type: object
          description: What `path` tells of the song, for people to confirm. Only with missing_tags, when the upload named the path.
          required: [title, artist, album]
          properties: { title: { type: string }, artist: { type: string }, album: { type: string } }
    NetworkContact:
      type: object
      required: [id, endpoint, capacity_class, state, round_trip_ms, heard_ago_ms]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        endpoint: { type: string, examples: ["192.0.2.1:4748", "[2001:db8::1]:4748"] }
        capacity_class: { type: integer, minimum: 0, maximum: 16, description: "Powers of two of space: 1 below 2 GiB, 16 from 32 TiB on." }
        state: { type: string, enum: [live, suspected, dead, candidate], description: "Answered; did not answer once; twice or more; not met or not needed yet." }
        shared_bits: { type: integer, description: "Leading bits shared with this node's id; in a lookup, with its target." }
        round_trip_ms: { type: [number, "null"] }
        heard_ago_ms: { type: [number, "null"], description: Null when it did not answer the last time. }
    SongSources:
      type: object
      required: [local, waiting, sources]
      properties:
        local: { type: boolean, description: "This node stores the song, or reads it from its library folder." }
        corrupt: { type: boolean, description: "Within the last 30 s, a read of the song failed because every copy is corrupt." }
        waiting: { type: boolean, description: "Other nodes deliver the song more slowly than it plays, and its readers here have to wait for them." }
        sources:
          type: array
          maxItems: 64
          items:
            type: object
            required: [node, replica, bytes, bytes_per_second]
            properties:
              node: { $ref: "#/components/schemas/Id" }
              replica: { type: boolean, description: "False for another listener's node, which serves the song from its cache." }
              bytes: { type: integer, description: "Of this song, since this node began to read it." }
              bytes_per_second: { type: integer, description: "Of this song, over the last seconds." }
    Holders:
      type: object
      required: [holders]
      properties:
        holders:
          type: array
          items:
            type: object
            required: [node, state, self]
            properties:
              node: { $ref: "#/components/schemas/Id" }
              name: { type: string }
              state: { type: string, enum: [live] }
              self: { type: boolean, description: It is the node asked. }
    Member:
      type: object
      required: [id, name, http, self, healthy, state, leaving, round_trip_ms, stored_bytes, capacity_bytes]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        name: { type: string }
        http: { type: array, items: { type: string, format: uri }, description: Where listeners reach it. }
        self: { type: boolean }
        healthy: { type: boolean, description: It answers calls. }
        state: { type: string, enum: [live, dead] }
        leaving: { type: boolean, description: It hands its songs over before it leaves (kadenza node drain). }
        round_trip_ms: { type: [number, "null"] }
        stored_bytes: { type: [integer, "null"], description: Null until it was heard. }
        search_shards: { type: [integer, "null"], description: Search shards that it has indexed. Null until it was heard. }
        capacity_bytes: { type: integer, description: Configured. }
        reachability: { type: string, enum: [unknown, reachable, unreachable], description: "Whether it accepts connections, as it publishes." }
        path: { type: [string, "null"], enum: [direct, relayed, null], description: Of this node's latest connection to it; null before the first and after a failed attempt. }
        relay: { type: [string, "null"], description: "The relay's id, if the path is relayed." }
        path_error: { type: [string, "null"], description: Why the latest attempt to connect failed. }
    Network:
      type: object
      required: [self, endpoint, estimated_nodes, joined, link_suspected, settings, nodes, buckets, traffic, refused, repair, round_trips]
      properties:
        self: { $ref: "#/components/schemas/Id" }
        endpoint: { type: string }
        estimated_nodes: { type: integer, description: This one included. }
        joined: { type: boolean, description: Somebody answered and the own neighbourhood is known. }
        link_suspected: { type: boolean, description: "Nobody answers: this node's own link may be down." }
        settings:
          type: object
          description: What all members agree on since the cluster was created.
          required: [replicas, write_quorum, candidates, partitions]
          properties:
            replicas: { type: integer, description: Nodes that hold each song. }
            write_quorum: { type: integer, description: Nodes that store a song before its upload is acknowledged. }
            candidates: { type: integer, description: Nodes nearest to a song among which its holders are. }
            partitions: { type: integer, description: Parts into which songs fall. }
        search:
          type: object
          description: This node's part of the search index, and its searches since the start.
          required: [shards, indexed, assigned, building, songs, bytes, budget, local, distributed, partial, requests, hedged, served]
          properties:
            shards: { type: integer, description: Of the whole library. }
            indexed: { type: integer, description: Shards that it can search now. }
            assigned: { type: integer, description: Shards that it should index. }
            building: { type: boolean, description: "The index is catching up, or gaining or dropping shards." }
            songs: { type: integer, description: In the indexed shards. }
            bytes: { type: integer, description: On disk. }
            budget: { type: integer, description: "`serve.search-index`, in bytes." }
            local: { type: integer, description: Searches answered from its own index. }
            distributed: { type: integer, description: Searches that needed other nodes. }
            partial: { type: integer, description: Searches with partial results. }
            requests: { type: integer, description: Sent to other nodes. }
            hedged: { type: integer, description: Requests sent because another was slow. }
            served: { type: integer, description: Requests of other nodes. }
        connectivity:
          type: object
          description: How other members reach this node.
          required: [reachability, addresses, relays, port_mapping, relayed_connections, relayed_bytes]
          properties:
            reachability: { type: string, enum: [unknown, reachable, unreachable] }
            addresses: { type: array, items: { type: string }, description: "As published, HOST:PORT." }
            relays: { type: array, items: { $ref: "#/components/schemas/Id" }, description: Connected now. }
            port_mapping:
              type: object
              required: [state, protocol, address, error]
              properties:
                state: { type: string, enum: ["off", searching, mapped, failed] }
                protocol: { type: [string, "null"], description: NAT-PMP or UPnP. }
                address: { type: [string, "null"], description: The router's external address and port. }
                error: { type: [string, "null"] }
            relayed_connections: { type: integer, description: Forwarded for other members now. }
            relayed_bytes: { type: integer, description: Since the start. }
        nodes: { type: array, description: The members of the cluster., items: { $ref: "#/components/schemas/Member" } }
        buckets:
          type: array
          items:
            type: object
            required: [shared_bits, contacts, candidates]
            properties:
              shared_bits: { type: integer, description: Leading bits shared with this node's id; in the last bucket these or more. }
              or_more: { type: boolean, description: "True for the last bucket, which covers this node's own id and splits when it overflows." }
              contacts: { type: array, items: { $ref: "#/components/schemas/NetworkContact" } }
              candidates: { type: array, items: { $ref: "#/components/schemas/NetworkContact" } }
        traffic: { type: object, additionalProperties: { type: integer }, description: "Counters since the start; dropped_… are datagrams and messages that were dropped, by reason." }
        refused: { type: object, additionalProperties: { type: integer }, description: "Connections between nodes that were refused since the start, by reason." }
        repair:
          type: object
          description: How this node keeps the library whole; counters are since the start.
          required: [songs, under_replicated, bytes_to_move, time_left_ms, songs_copied, bytes_copied, copies_failed, surplus, handed_over, scrubbed_bytes, scrub_passes, scrub_progress, rotten, healed, documents, departure]
          properties:
            songs: { type: integer, description: Songs that the node holds. }
            under_replicated: { type: integer, description: "Songs of which fewer holders than wanted have a copy now, of those that this node looks after." }
            bytes_to_move: { type: integer, description: Of songs that the node has yet to copy. }
            time_left_ms: { type: [number, "null"], description: "At the measured rate; null when nothing is left, or before there is a measurement." }
            songs_copied: { type: integer }
            bytes_copied: { type: integer }
            copies_failed: { type: integer, description: They are tried again. }
            surplus: { type: integer, description: Songs held that other nodes shall hold. }
            handed_over: { type: integer, description: Copies dropped once enough holders had promised to keep them. }
            scrubbed_bytes: { type: integer, description: Read from the disk and found right. }
            scrub_passes: { type: integer, description: Over all songs. }
            scrub_progress: { type: number, minimum: 0, maximum: 1, description: Of the present pass. }
            rotten: { type: integer, description: Songs of which the disk had lost bytes. }
            healed: { type: integer, description: Those of them that were copied again. }
            documents:
              type: object
              description: This node's part in keeping listeners' documents.
              required: [held, merged, surplus, handed_over]
              properties:
                held: { type: integer, description: Copies. }
                merged: { type: integer, description: Brought up to date from other holders. }
                surplus: { type: integer, description: Held that other nodes shall hold. }
                handed_over: { type: integer, description: Dropped once enough holders had promised to keep them. }
            departure:
              type: [object, "null"]
              description: How far the node is with emptying itself (kadenza node drain); null when it stays.
              required: [songs, bytes, safe_songs, safe_bytes, homeless_songs, documents_left, done]
              properties:
                songs: { type: integer }
                bytes: { type: integer }
                safe_songs: { type: integer, description: Those that enough others have promised to keep. }
                safe_bytes: { type: integer }
                homeless_songs: { type: integer, description: "Those that too few others can take: they have no room, or are too few." }
                documents_left: { type: integer, description: Documents that too few others keep yet. }
                done: { type: boolean }
        round_trips:
          type: object
          required: [count, total_ms, at_most]
          properties:
            count: { type: integer }
            total_ms: { type: number }
            at_most: { type: array, items: { type: object, required: [ms, count], properties: { ms: { type: number }, count: { type: integer } } } }
    Lookup:
      type: object
      required: [key, took_ms, nearest, nearer_than_self, hops]
      properties:
        key: { $ref: "#/components/schemas/Id" }
        target: { $ref: "#/components/schemas/Id", description: "What was looked up: the key, or the partition key of a song." }
        song: { $ref: "#/components/schemas/SongPlacement" }
        took_ms: { type: number }
        nearest: { type: array, maxItems: 20, description: "Those that answered, nearest first, without the node asked.", items: { $ref: "#/components/schemas/NetworkContact" } }
        nearer_than_self: { type: integer, description: How many of them are nearer to the target than the node asked. }
        hops:
          type: array
          description: In the order of asking.
          items:
            type: object
            required: [id, endpoint, hop, told_by, shared_bits, state, asked_after_ms, took_ms]
            properties:
              id: { $ref: "#/components/schemas/Id" }
              endpoint: { type: string }
              hop: { type: integer, description: 1 = from the own table. }
              told_by: { type: [string, "null"], description: Who named it; null = the own table. }
              shared_bits: { type: integer, description: With the target. }
              state: { type: string, enum: [answered, late, failed, not_needed] }
              asked_after_ms: { type: number }
              took_ms: { type: [number, "null"] }
    SongPlacement:
      type: object
      description: Where a song belongs, and where it is.
      required: [names, partition, preference_list]
      properties:
        names:
          type: [object, "null"]
          description: The normalized names whose hash is the id. Null if the song no longer has them.
          required: [title, artist, album]
          properties: { title: { type: string }, artist: { type: string }, album: { type: string } }
        partition:
          type: object
          required: [number, bits, key]
          properties:
            number: { type: integer, description: "The first `bits` bits of the id." }
            bits: { type: integer }
            key: { $ref: "#/components/schemas/Id", description: "Those bits, padded with zeros." }
        preference_list:
          type: array
          description: The storing nodes nearest to the partition key, ranked by weighted rendezvous hashing. Draining nodes come last.
          items:
            type: object
            required: [node, name, self, role, online, has_copy]
            properties:
              node: { $ref: "#/components/schemas/Id" }
              name: { type: string }
              self: { type: boolean }
              role: { type: string, enum: [replica, fallback, leaving, extra], description: "An extra replica is in another zone, or on a node that stays on." }
              online: { type: boolean }
              has_copy: { type: [boolean, "null"], description: "As it answers now, without its cache. Null if it did not answer." }
    LogIn:
      type: object
      description: Name and password, or a one-time code.
      properties: { user: { type: string }, password: { type: string }, code: { type: string } }
    Session:
      type: object
      required: [user, role]
      properties: { user: { type: string }, role: { type: string, enum: [listener, uploader, admin] }, renamed_from: { type: string, description: "The name that the account was created with, if another account keeps it." } }
    NewSession:
      type: object
      required: [token, user, role, expires]
      properties:
        token: { type: string }
        user: { type: string }
        renamed_from: { type: string, description: "The name that the account was created with, if another account keeps it." }
        role: { type: string, enum: [listener, uploader, admin] }
        expires: { type: string, format: date-time }
    Code:
      type: object
      required: [code, expires_in_s]
      properties: { code: { type: string }, url: { type: string, description: A link that signs in with the code. }, expires_in_s: { type: integer } }
    UploadForm:
      type: object
      required: [file]
      properties:
        file: { type: string, contentEncoding: binary }
        title: { type: string }
        artist: { type: string }
        album: { type: string }
        album_artist: { type: string }
        track: { type: integer }
        disc: { type: integer }
        year: { type: integer }
        genre: { type: array, items: { type: string } }
        path: { type: string }
        guess: { type: string, enum: ["0", "1"] }
    Uploaded:
      type: object
      required: [song, added, same_audio, searchable, guessed]
      properties:
        song: { $ref: "#/components/schemas/Song" }
        added: { type: boolean, description: "false: it was there already." }
        same_audio: { type: boolean, description: "false: it was there with other audio, which stays." }
        searchable: { type: boolean, description: "false: search will find it only later." }
        differences: { type: array, items: { type: string }, description: "The fields in which a file with the same audio has changed; `audio` if an update would replace lossy audio." }
        updated: { type: boolean, description: "true: the song was updated, restored or replaced." }
        removed: { type: boolean, description: "true: the song was removed and stays so." }
        warnings: { type: array, items: { type: string }, description: "About the file, such as a cover that was left out." }
        warning_messages: { type: array, items: { $ref: "#/components/schemas/Message" }, description: The same with message ids. }
        source: { type: string, description: "What the node read of the file, for the parameter `previous` of a later upload." }
        guessed: { type: boolean, description: "true: its title or artist was taken from `path`." }
    Found:
      type: object
      required: [song]
      properties: { song: { anyOf: [{ $ref: "#/components/schemas/Song" }, { type: "null" }] } }
    Song:
      type: object
      required: [id, title, artist, album, album_artist, album_id, artist_id, track, track_total, disc, disc_total, year, genres, composers, bpm, isrc, musicbrainz_recording, compilation, duration_ms, format, content_type, bit_rate, sample_rate, channels, bits_per_sample, size, audio_hash, cover_hash, first_stored]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        copies: { type: array, items: { $ref: "#/components/schemas/Id" }, description: "In a playlist that is read, a grouped album and /me/songs: the other ids of its track, removed ones too." }
        title: { type: string }
        artist: { type: string }
        album: { type: string }
        album_artist: { type: string }
        album_id: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
        artist_id: { $ref: "#/components/schemas/Id" }
        track: { type: [integer, "null"] }
        track_total: { type: [integer, "null"] }
        disc: { type: [integer, "null"] }
        disc_total: { type: [integer, "null"] }
        year: { type: [integer, "null"] }
        genres: { type: array, items: { type: string } }
        composers: { type: array, items: { type: string } }
        conductors: { type: array, items: { type: string } }
        performers: { type: array, items: { type: string } }
        release_types: { type: array, description: "As tagged, such as album and live.", items: { type: string } }
        work: { type: string }
        comment: { type: string }
        original_date: { type: string, description: "Of the first release: YYYY, YYYY-MM, YYYY-MM-DD or empty." }
        album_version: { type: string }
        album_artists: { type: array, description: Empty if `album_artist` names one artist., items: { $ref: "#/components/schemas/ArtistLink" } }
        bpm: { type: [integer, "null"] }
        isrc: { type: string }
        musicbrainz_recording: { type: string }
        compilation: { type: boolean }
        duration_ms: { type: integer }
        format: { type: string, enum: [mp3, flac, vorbis, opus, aac, alac, wav, aiff, wavpack, ape, wma, musepack, dsf, mp2, adts, oggflac, webm, matroska, mp4flac, mp4opus, mp4, unknown] }
        content_type: { type: string }
        bit_rate: { type: [integer, "null"] }
        sample_rate: { type: [integer, "null"] }
        channels: { type: [integer, "null"] }
        bits_per_sample: { type: [integer, "null"] }
        size: { type: integer }
        audio_hash: { $ref: "#/components/schemas/Id" }
        cover_hash: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
        artists: { type: array, items: { type: object, required: [id, name], properties: { id: { $ref: "#/components/schemas/Id" }, name: { type: string } } } }
        title_sort: { type: string }
        artist_sort: { type: string }
        album_sort: { type: string }
        album_artist_sort: { type: string }
        disc_subtitle: { type: string }
        musicbrainz_release: { type: string }
        musicbrainz_artist: { type: string, description: "Several ids are separated by semicolons." }
        musicbrainz_album_artist: { type: string }
        title_qualifier: { type: string }
        album_qualifier: { type: string }
        track_gain_db: { type: [number, "null"] }
        track_peak: { type: [number, "null"] }
        album_gain_db: { type: [number, "null"] }
        album_peak: { type: [number, "null"] }
        lyrics_hash: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
        owner: { type: string, description: "The first uploader; empty if only admins may change the song." }
        generation: { type: integer, description: How often the audio was replaced. }
        removed: { type: [string, "null"], format: date-time }
        missing: { type: boolean, description: "Only sent when true: the song's file was deleted from its library folder, and no node has a copy." }
        corrected: { type: array, items: { type: string }, description: "The fields that users have changed." }
        first_stored: { type: string, format: date-time }
        date_added: { type: string, format: date-time, description: "Only sent when an import has dated the song before `first_stored`. It gives the order `newest`." }
    ArtistLink: { type: object, required: [id, name], properties: { id: { $ref: "#/components/schemas/Id" }, name: { type: string } } }
    Album:
      type: object
      required: [id, title, artist, artist_id, year, genres, song_count, duration_ms, cover_song, newest]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        title: { type: string }
        artist: { type: string }
        artist_id: { $ref: "#/components/schemas/Id" }
        year: { type: [integer, "null"] }
        genres: { type: array, items: { type: string } }
        song_count: { type: integer }
        duration_ms: { type: integer }
        cover_song: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
        newest: { type: string, format: date-time, description: The latest date added of its songs. }
        compilation: { type: boolean }
        sort_title: { type: string }
        artists: { type: array, description: The artists whose pages list it., items: { $ref: "#/components/schemas/ArtistLink" } }
        original_date: { type: string, description: The latest of its songs' original dates; may be empty. }
        version: { type: string }
        release_type: { enum: [album, single, ep, compilation, live], description: "From its songs' tags, or else from its title." }
        added_by: { type: string, description: The user who added its first song; empty if unknown. }
        musicbrainz_release: { type: string }
        cover_hash: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
    Artist:
      type: object
      required: [id, name, album_count, song_count, cover_song]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        name: { type: string }
        album_count: { type: integer }
        sort_name: { type: string }
        picture_hash: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
        song_count: { type: integer }
        cover_song: { anyOf: [{ $ref: "#/components/schemas/Id" }, { type: "null" }] }
    Genre:
      type: object
      required: [name, song_count, album_count]
      properties: { name: { type: string }, song_count: { type: integer }, album_count: { type: integer } }
    DirectoryName:
      type: object
      required: [id, name]
      properties:
        id: { type: string, description: "The same on every node, until the directory is renamed." }
        name: { type: string }
    Directory:
      allOf:
        - { $ref: "#/components/schemas/DirectoryName" }
        - type: object
          required: [song_count, duration_ms]
          properties:
            song_count: { type: integer, description: With those of its subdirectories. }
            duration_ms: { type: integer }
            cover_song: { $ref: "#/components/schemas/Id" }
            cover_hash: { $ref: "#/components/schemas/Id" }
            album_id: { type: string, description: If all its songs are on this album. }
    DirectoryWithPath:
      allOf:
        - { $ref: "#/components/schemas/Directory" }
        - type: object
          required: [path]
          properties: { path: { type: array, description: From the root to this directory., items: { $ref: "#/components/schemas/DirectoryName" } } }
    DirectoryEntry:
      type: object
      description: Has `directory`, or `song` and `file`.
      properties:
        directory: { $ref: "#/components/schemas/Directory" }
        song: { $ref: "#/components/schemas/Song" }
        file: { type: string, description: The file's name. }
        cue_track: { type: integer, description: The song's position in a CUE image. }
    DirectoryPage:
      allOf:
        - { $ref: "#/components/schemas/DirectoryWithPath" }
        - { $ref: "#/components/schemas/Page" }
        - type: object
          required: [items]
          properties: { items: { type: array, items: { $ref: "#/components/schemas/DirectoryEntry" } } }
    AlbumDetail:
      allOf:
        - { $ref: "#/components/schemas/Album" }
        - type: object
          required: [songs, partial]
          properties:
            songs: { type: array, items: { $ref: "#/components/schemas/Song" } }
            versions: { type: array, description: "Only with `grouped=true`, where `songs` has each track of these versions once.", items: { $ref: "#/components/schemas/AlbumVersion" } }
            partial: { type: boolean }
            partial_reason: { $ref: "#/components/schemas/PartialReason" }
    AlbumVersion:
      allOf:
        - { $ref: "#/components/schemas/Album" }
        - type: object
          required: [formats, owners]
          properties:
            formats: { type: array, items: { type: string } }
            owners: { type: array, description: The users who are known to have it., items: { type: string } }
    ArtistDetail:
      allOf:
        - { $ref: "#/components/schemas/Artist" }
        - type: object
          required: [albums, appears_on, partial]
          properties:
            albums: { type: array, items: { $ref: "#/components/schemas/Album" } }
            appears_on: { type: array, items: { $ref: "#/components/schemas/Album" } }
            partial: { type: boolean }
            partial_reason: { $ref: "#/components/schemas/PartialReason" }
    Page:
      type: object
      required: [items, next, partial]
      properties: { next: { type: [string, "null"] }, partial: { type: boolean } }
    Songs: { allOf: [{ $ref: "#/components/schemas/Page" }, { properties: { items: { type: array, items: { $ref: "#/components/schemas/Song" } } } }] }
    Albums: { allOf: [{ $ref: "#/components/schemas/Page" }, { properties: { items: { type: array, items: { $ref: "#/components/schemas/Album" } } } }] }
    Artists: { allOf: [{ $ref: "#/components/schemas/Page" }, { properties: { items: { type: array, items: { $ref: "#/components/schemas/Artist" } } } }] }
    Genres: { allOf: [{ $ref: "#/components/schemas/Page" }, { properties: { items: { type: array, items: { $ref: "#/components/schemas/Genre" } } } }] }
    Match:
      type: object
      required: [score, highlights]
      properties:
        score: { type: integer }
        line: { type: string, description: "The part of the lyrics that matched, at most 512 bytes. Lines are joined by \" / \"." }
        highlights:
          type: array
          items:
            type: object
            required: [field, offset, length]
            properties:
              field: { type: string, enum: [title, artist, album, line] }
              offset: { type: integer, description: In Unicode code points. }
              length: { type: integer, description: In Unicode code points. }
    SearchResults:
      type: object
      required: [songs, albums, artists, next, partial]
      properties:
        songs: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Song" }, { $ref: "#/components/schemas/Match" }] } }
        albums: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Album" }, { $ref: "#/components/schemas/Match" }] } }
        artists: { type: array, items: { allOf: [{ $ref: "#/components/schemas/Artist" }, { $ref: "#/components/schemas/Match" }] } }
        hidden:
          description: "With `shown=true`, if the caller hides something: the best of the hits that were left out. `songs` above may then have up to 200, even if fewer were asked for."
          $ref: "#/components/schemas/SearchResults"
        next: { type: [string, "null"], description: Cursor of the next songs. }
        partial: { type: boolean }
        partial_reason: { $ref: "#/components/schemas/PartialReason" }
        dropped: { type: array, items: { type: string }, description: "Only if no song has all words of the query: those, as typed, that these songs were found without." }
        nodes:
          type: array
          description: The nodes that answered, and how many of the 256 shards each searched. Empty if only this node's index was needed.
          items:
            type: object
            required: [id, name, shards]
            properties: { id: { $ref: "#/components/schemas/Id" }, name: { type: string }, shards: { type: integer } }
    PartialReason:
      type: [string, "null"]
      enum: [indexing, nodes_unavailable, row_limit, null]
      description: >-
        Null unless `partial`. `indexing`: an index or the catalogue is catching up. `nodes_unavailable`: no node that indexes some of
        the songs answered in time. `row_limit`: an album or artist has more than the 10,000 rows that one response lists.
    Waveform:
      type: object
      required: [loudness, waveform, damaged]
      properties:
        loudness:
          type: [object, "null"]
          required: [integrated_lufs, true_peak, range_lu, track_gain_db]
          properties:
            integrated_lufs: { type: number, description: "Of the file's channels. On two speakers a mono song is 3 dB louder." }
            true_peak: { type: number }
            range_lu: { type: number }
            track_gain_db: { type: number }
        waveform: { type: array, items: { type: integer, minimum: 0, maximum: 255 } }
        damaged: { type: [string, "null"], description: Why the whole of the audio does not decode. }
    Totals:
      type: object
      required: [songs, albums, artists, genres, bytes, duration_ms]
      properties:
        songs: { type: integer }
        albums: { type: integer }
        artists: { type: integer }
        genres: { type: integer }
        contributors: { type: array, description: The users who have added albums., items: { type: string } }
        bytes: { type: integer }
        duration_ms: { type: integer }
    User: { type: object, required: [user, role, disabled], properties: { user: { type: string }, role: { type: string, enum: [listener, uploader, admin] }, disabled: { type: boolean }, renamed_from: { type: string, description: "The name that the account was created with, if another account keeps it." } } }
    SessionInfo: { type: object, required: [id, client, created, last_used, expires, current], properties: { id: { type: string }, client: { type: string, description: The User-Agent of the login. }, created: { type: [string, "null"], format: date-time }, last_used: { type: string, format: date-time, description: Accurate to a day. }, expires: { type: string, format: date-time }, current: { type: boolean } } }
    AppPassword: { type: object, required: [id, label, created], properties: { id: { type: string }, label: { type: string }, created: { type: string, format: date-time }, password: { type: string }, server: { type: string, description: The address to enter in the app. } } }
    Invitation: { type: object, required: [id, role, label, created_by, expires], properties: { id: { type: string }, role: { type: string, enum: [listener, uploader, admin] }, label: { type: string }, created_by: { type: [string, "null"] }, expires: { type: string, format: date-time }, code: { type: string }, url: { type: string } } }
    Alternates:
      type: object
      required: [items]
      properties:
        items:
          type: array
          items:
            type: object
            required: [hash, size, owner]
            properties:
              hash: { $ref: "#/components/schemas/Id" }
              size: { type: integer }
              owner: { type: string }
              format: { type: string }
              content_type: { type: string }
              duration_ms: { type: integer }
              bit_rate: { type: [integer, "null"] }
              sample_rate: { type: [integer, "null"] }
              channels: { type: [integer, "null"] }
              bits_per_sample: { type: [integer, "null"] }
    TrashEntry:
      type: object
      required: [id, hash, size, cause, released_by, foreign]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        hash: { $ref: "#/components/schemas/Id" }
        size: { type: integer }
        format: { type: string }
        cause: { enum: [removed, replaced, alternate_removed, overwritten, pruned, forgotten, unlisted] }
        released_by: { type: string, description: A user's name; empty if unknown. }
        released_on: { type: string, description: The name of the node that released a folder's file. }
        released: { type: string, format: date-time }
        expires: { type: string, format: date-time, description: The earliest time of deletion. An unlisted file has none. }
        song:
          type: object
          required: [id, title, artist, album]
          properties: { id: { $ref: "#/components/schemas/Id" }, title: { type: string }, artist: { type: string }, album: { type: string } }
        folder: { type: string, description: The id of the library folder that had the file. }
        path: { type: string, description: Relative to that folder. U+FFFD replaces bytes that are not UTF-8. }
        path_base32: { type: string, description: The exact bytes of the path. }
        modified_ns: { type: integer, description: The file's modification time. }
        foreign: { type: boolean, description: From another member's folder. Only that member's node can empty it. }
        forgotten_by_other: { type: boolean, description: From a folder of this node that another node has forgotten. It is emptied only with `force`. }
        last_copy: { type: boolean, description: Nothing outside the trash has its bytes or audio. A list takes that from the catalogue and reads no copy. }
    Trash:
      type: object
      required: [items, next, partial]
      properties:
        items: { type: array, items: { $ref: "#/components/schemas/TrashEntry" } }
        next: { type: [string, "null"] }
        partial: { type: boolean }
        paused: { $ref: "#/components/schemas/Message", description: Why this node deletes nothing at present. }
    TrashEmptied:
      type: object
      required: [files, bytes, skipped]
      properties:
        files: { type: integer }
        bytes: { type: integer, description: Their total size. Bytes that another song or folder keeps are not freed. }
        skipped:
          type: array
          items: { allOf: [{ $ref: "#/components/schemas/Message" }, { type: object, required: [id], properties: { id: { $ref: "#/components/schemas/Id" } } }] }
    TagEdits:
      type: object
      description: Any tags of Song, with `artists` and `album_artists` as lists of names. Null or "" clears a tag.
      minProperties: 1
    Lyrics:
      type: object
      required: [synced, lines, text]
      properties:
        synced: { type: boolean }
        lines: { type: array, items: { type: object, required: [start_ms, text], properties: { start_ms: { type: [integer, "null"] }, text: { type: string } } } }
        text: { type: string, description: As it was stored. }
    FetchedState:
      type: string
      enum: ["off", none, pending, unavailable, found, instrumental, hidden, removed]
      description: |
        - `off`: no node has `--metadata-contact`.
        - `none`: the service knows nothing, or the song has its own lyrics.
        - `pending`: the lookup is in progress. Repeat the request a few times, with a growing pause.
        - `unavailable`: the service or the fetching node is down or refuses, or there are too many lookups. Try later.
        - `found`: the response has the result.
        - `instrumental`: LRCLIB lists the song as an instrumental.
        - `hidden`: this listener has hidden the result.
        - `removed`: an administrator has removed it for everyone.
    FetchedSource:
      type: object
      description: The credit to show with a result. Its fields are plain text, partly from the service.
      required: [name, url, licence, author]
      properties:
        name: { type: string, description: "LRCLIB, Wikipedia or Wikimedia Commons." }
        url: { type: string, description: "The site, the article or the file's page." }
        licence: { type: string, description: Empty if the source names none. }
        author: { type: string, description: Empty except for pictures. }
    FetchedLyrics:
      type: object
      required: [state, synced, lines, source]
      properties:
        state: { $ref: "#/components/schemas/FetchedState" }
        synced: { type: boolean }
        lines: { type: array, description: Empty unless the state is `found`., items: { type: object, required: [start_ms, text], properties: { start_ms: { type: [integer, "null"] }, text: { type: string } } } }
        source: { anyOf: [{ $ref: "#/components/schemas/FetchedSource" }, { type: "null" }] }
    FetchedInfo:
      type: object
      required: [state, musicbrainz_id, biography, picture]
      properties:
        state: { $ref: "#/components/schemas/FetchedState" }
        musicbrainz_id: { type: string, description: Empty if the artist was not identified. }
        biography:
          type: [object, "null"]
          required: [text, language, source]
          properties:
            text: { type: string, description: Plain text. Line feeds separate the paragraphs. }
            language: { type: string, enum: [en, es], description: The other language if the requested one has no article. }
            source: { $ref: "#/components/schemas/FetchedSource" }
        picture:
          type: [object, "null"]
          description: Null if the artist has a picture in the library.
          required: [hash, source]
          properties:
            hash: { type: string, description: The `v` of `fetched-picture`. }
            source: { $ref: "#/components/schemas/FetchedSource" }
    AlbumLoudness:
      type: object
      required: [album_gain_db, album_peak, integrated_lufs]
      properties:
        album_gain_db: { type: [number, "null"] }
        album_peak: { type: [number, "null"] }
        integrated_lufs: { type: [number, "null"], description: A mono song counts as played on two speakers. }
    Inspected:
      type: object
      required: [files]
      properties:
        files: { type: array, items: { type: object, properties: { facts: { type: object, description: Opaque. }, need: { type: array, items: { type: integer }, description: "[offset, length] to add to the file's ranges." } } } }
    FolderListing:
      type: object
      required: [files]
      properties:
        files: { type: array, maxItems: 8000, items: { type: object, required: [path, size], properties: { path: { type: string }, size: { type: integer }, facts: { type: object }, vanished: { type: array, maxItems: 8, items: { $ref: "#/components/schemas/Id" }, description: "With `predict`: songs of vanished files that this one may be." }, song: { $ref: "#/components/schemas/Id", description: The song that this path became earlier. } } } }
        title: { type: string }
        artist: { type: string }
        album: { type: string }
        encoding: { type: string }
        guess: { type: boolean }
        skip: { type: integer, description: Leading path components that guessing ignores. }
        partial: { type: boolean, description: Only some audio files of the folder are listed. }
        full: { type: boolean, description: Answer with all tags of each song. }
        predict: { type: boolean, description: Answer with the stored song that each one probably is. }
        update: { type: boolean, description: Predict an upload with `update=1`. }
        earlier_albums: { type: array, items: { type: object }, description: "`albums` of earlier plans." }
    PlanError:
      type: object
      required: [code, detail]
      properties: { code: { type: string }, detail: { type: string }, message_id: { $ref: "#/components/schemas/MessageId" }, message_args: { $ref: "#/components/schemas/MessageArgs" } }
    PlannedSong:
      type: object
      required: [file, query, title, artist, album, album_artist, album_qualifier, disc, track, year, guessed, cut, warnings]
      properties:
        file: { type: integer, description: Index into the listing. }
        query: { type: string, description: For POST /api/v1/uploads/songs. }
        title: { type: string }
        artist: { type: string }
        album: { type: string }
        album_artist: { type: string }
        album_qualifier: { type: string }
        disc: { type: integer }
        track: { type: integer }
        year: { type: integer }
        tags: { type: object, additionalProperties: { type: string } }
        guessed: { type: boolean }
        cut: { type: boolean, description: A track of a CUE image. }
        cover: { type: integer, description: Index of a picture. }
        artist_picture: { type: integer, description: Index of a picture of the album artist. }
        match: { type: string, enum: [copy, recording, exact], description: For the parameter of that name. }
        duration_ms: { type: integer, description: "As its header states; 0 = unknown." }
        lossless: { type: boolean }
        channels: { type: integer }
        format: { type: string, description: The file's extension. }
        bit_rate: { type: integer, description: "Of the whole file, in bit/s." }
        print: { type: string, description: A checksum or sketch of the audio; may be empty. }
        source: { type: string, description: "The id of its names and its tags, encoded like the `source` of an upload." }
        stored: { type: object, required: [id, lossless], properties: { id: { $ref: "#/components/schemas/Id" }, lossless: { type: boolean } } }
        lyrics: { type: string }
        after: { type: integer, description: Index of the song that must be stored first. }
        warnings: { type: array, items: { type: string } }
        warning_messages: { type: array, items: { $ref: "#/components/schemas/Message" }, description: The same with message ids. }
        error: { $ref: "#/components/schemas/PlanError", description: Do not upload it. }
        expected_error: { $ref: "#/components/schemas/PlanError", description: What its upload will probably answer. }
        encodings: { type: array, description: "Candidates, if the encoding is in doubt.", items: { type: object, properties: { name: { type: string }, sample: { type: string } } } }
    FolderPlan:
      type: object
      required: [songs, used, warnings, albums]
      properties:
        songs: { type: array, items: { $ref: "#/components/schemas/PlannedSong" } }
        used: { type: array, items: { type: integer }, description: Indexes of the texts and pictures that are used. }
        warnings: { type: array, items: { type: object, properties: { file: { type: integer }, detail: { type: string }, message_id: { $ref: "#/components/schemas/MessageId" }, message_args: { $ref: "#/components/schemas/MessageArgs" } } } }
        albums: { type: array, items: { type: object }, description: Opaque except for `name`. }
    Visibility: { enum: [private, shared, collaborative] }
    PlaylistInfo:
      type: object
      required: [id, name, comment, owner, visibility, owned, editable, song_count, duration_ms, cover_song, created, changed]
      properties:
        id: { $ref: "#/components/schemas/Id" }
        name: { type: string }
        comment: { type: string }
        owner: { type: string }
        visibility: { $ref: "#/components/schemas/Visibility" }
        owned: { type: boolean, description: By the caller. }
        editable: { type: boolean, description: The caller may change its songs. }
        smart: { type: boolean, description: "Rules choose its songs. In a list, its totals are those of its last reading." }
        song_count: { type: integer, minimum: 0 }
        duration_ms: { type: integer, minimum: 0 }
        cover_song: { type: [string, "null"] }
        created: { type: string, format: date-time }
        changed: { type: string, format: date-time }
    Playlist: { allOf: [{ $ref: "#/components/schemas/PlaylistInfo" }, { type: object, properties: { rules: { $ref: "#/components/schemas/SmartRules" }, matched: { type: integer, minimum: 0, description: "Songs that meet the rules, before limit and offset." }, removal: { type: string, description: "After an edit that removed entries: the value of `restore` that undoes it." }, entries: { type: array, items: { $ref: "#/components/schemas/PlaylistEntry" } }, removed_entries: { type: array, description: "Entries whose song was removed and has no other copy. No index counts them; each stands before the entry at its own `index`.", items: { allOf: [{ $ref: "#/components/schemas/PlaylistEntry" }, { type: object, required: [index], properties: { index: { type: integer, minimum: 0 } } }] } } } }] }
    PlaylistEntry: { type: object, required: [id, song], description: "While the entry's song is removed, missing or offline, `song` is another copy of its track.", properties: { id: { type: string }, added_by: { type: string }, song: { $ref: "#/components/schemas/Song" } } }
    SmartRules:
      type: object
      description: Navidrome's .nsp format, with exactly one of `all` and `any`. See docs/reference/smart-playlist-rules.md. Responses have it in canonical form.
      properties:
        all: { type: array, items: { type: object } }
        any: { type: array, items: { type: object } }
        sort: { type: string }
        order: { enum: [asc, desc] }
        limit: { type: integer, minimum: 0 }
        limitPercent: { type: integer, minimum: 0, maximum: 100 }
        offset: { type: integer, minimum: 0 }
        refreshDelay: { type: string }
    ImportedNsp:
      type: object
      required: [playlist, matched, encoding, unmatched, change]
      properties:
        playlist: { $ref: "#/components/schemas/PlaylistInfo" }
        matched: { type: integer, minimum: 0 }
        encoding: { type: string }
        unmatched: { type: array, items: { type: object }, description: Always empty. }
        change: { enum: [created, updated, unchanged] }
    PlaylistEdit:
      type: object
      description: Applied atomically in this order. Only the owner sets name, comment, visibility and rules. A smart playlist takes no songs, and an ordinary one no rules. Unknown entry ids are ignored.
      properties:
        name: { type: string }
        comment: { type: string }
        visibility: { $ref: "#/components/schemas/Visibility" }
        rules: { $ref: "#/components/schemas/SmartRules" }
        songs: { type: array, items: { $ref: "#/components/schemas/Id" }, description: Replaces all songs. }
        remove: { type: array, items: { type: string }, description: Entry ids. }
        move: { type: array, items: { type: object, required: [entry, index], properties: { entry: { type: string }, index: { type: integer, minimum: 0 } } } }
        add: { type: array, items: { $ref: "#/components/schemas/Id" } }
        at: { type: integer, minimum: 0, description: Where to add; the end by default. }
        restore: { type: string, description: The id of a removal whose entries go back to their places. }
    PlaylistRemoval:
      type: object
      required: [id, user, time, song_count, songs]
      properties:
        id: { type: string }
        user: { type: string }
        time: { type: string, format: date-time }
        song_count: { type: integer, minimum: 1 }
        songs: { type: array, maxItems: 3, items: { $ref: "#/components/schemas/Song" } }
    Profile:
      type: object
      required: [name, grouped, skipped_genres]
      properties:
        name: { type: string, description: The display name; empty if there is none. }
        grouped: { type: boolean, description: Subsonic apps get grouped lists. }
        skipped_genres: { type: array, description: "Left out of radio, mixes and Shuffle all, as spoken word always is.", items: { type: string } }
    HiddenMusic:
      type: object
      properties:
        only_mine: { type: boolean, description: "Hides everybody else, whatever `people` says." }
        people: { type: array, description: User names., items: { type: string } }
        folders: { type: array, description: "The ids of browsable folders, from `/api/v1/directories`.", items: { type: string } }
    ProfileEdit:
      type: object
      properties:
        name: { type: string, description: At most 64 bytes. }
        grouped: { type: boolean }
        skipped_genres: { type: [array, "null"], description: At most 500 bytes in all. Null restores the default., items: { type: string } }
    Mix:
      type: object
      required: [id, kind, songs]
      properties:
        id: { type: string }
        kind: { enum: [around, friend, forgotten, discover], description: "Near an artist that the caller plays; a friend's unplayed songs; favourites not heard for long; or a start for a new listener." }
        artist: { type: string, description: "The seed's artist, for `around` and `discover`." }
        user: { type: string, description: "The friend, for `friend`." }
        songs: { type: array, maxItems: 30, items: { $ref: "#/components/schemas/Song" } }
    Person:
      type: object
      required: [user, name]
      properties:
        user: { type: string }
        name: { type: string, description: "The display name, or else the user name." }
    PersonDetail:
      allOf:
        - { $ref: "#/components/schemas/Person" }
        - type: object
          required: [recent, only_theirs, shared]
          properties:
            recent: { type: array, items: { $ref: "#/components/schemas/Album" } }
            only_theirs: { $ref: "#/components/schemas/CountedAlbums" }
            shared: { $ref: "#/components/schemas/CountedAlbums" }
    CountedAlbums:
      type: object
      required: [total, items]
      properties:
        total: { type: integer, minimum: 0 }
        items: { type: array, maxItems: 200, items: { $ref: "#/components/schemas/Album" } }
    Privacy: { type: object, required: [show_playing], properties: { show_playing: { type: boolean } } }
    SharePolicy:
      type: object
      required: [enabled]
      properties:
        enabled: { type: boolean }
        max_days: { type: integer, minimum: 0, maximum: 3650, description: From a link's creation; 0 = no limit. }
    Rating:
      type: object
      required: [rating]
      properties:
        rating: { type: integer, minimum: 0, maximum: 5, description: 0 removes it. }
    Annotation:
      type: object
      required: [starred, rating, plays, last_played]
      properties:
        starred: { type: [string, "null"], format: date-time }
        rating: { type: integer, minimum: 0, maximum: 5 }
        plays: { type: integer, minimum: 0 }
        last_played: { type: [string, "null"], format: date-time }
    SharedItem:
      type: object
      required: [type, id]
      properties:
        type: { enum: [song, album, playlist] }
        id: { $ref: "#/components/schemas/Id" }
    Share:
      type: object
      required: [id, token, path, description, items, created, expires, visits, last_visited]
      properties:
        id: { type: string }
        token: { type: string }
        owner: { type: string }
        title: { type: string, description: Of its only item; in the administrators' list. }
        path: { type: string, description: Of the public page on any node. }
        url: { type: string, description: The link to pass on. }
        description: { type: string }
        items: { type: array, items: { $ref: "#/components/schemas/SharedItem" } }
        created: { type: string, format: date-time }
        expires: { type: [string, "null"], format: date-time }
        visits: { type: integer, minimum: 0 }
        last_visited: { type: [string, "null"], format: date-time }
    ScrobbleStatus:
      type: object
      description: "`waiting`, `discarded`, `last_sent` and `retry_at` are those of the answering node."
      required: [service, name, url, state, user, waiting, discarded, last_sent, retry_at, problem]
      properties:
        service: { enum: [listenbrainz, lastfm] }
        name: { type: string }
        url: { type: string }
        state: { enum: [unavailable, disconnected, connected, needs_reconnect] }
        user: { type: string, description: "The name at the service; may be empty." }
        waiting: { type: integer }
        discarded: { type: integer, description: "Plays that the service refused or the queue dropped, since the node started." }
        set_aside: { type: integer, description: "Plays that keep failing and are retried hourly. Not in `waiting`." }
        failures: { type: array, description: "Up to ten of those, and the last refused play.", items: { $ref: "#/components/schemas/Message" } }
        last_sent: { type: [string, "null"], format: date-time }
        retry_at: { type: [string, "null"], format: date-time }
        problem: { oneOf: [{ $ref: "#/components/schemas/Message" }, { type: "null" }] }
    ScrobbleApproval:
      type: object
      required: [url, token]
      properties:
        url: { type: string }
        token: { type: string }
    ScrobbleSettings:
      type: object
      required: [service, name, url]
      properties:
        service: { enum: [listenbrainz, lastfm] }
        name: { type: string }
        url: { type: string }
        approval_url: { type: string, description: Last.fm only. }
        contact: { type: string, description: ListenBrainz only. }
        has_api_key: { type: boolean, description: Last.fm only. }
    ScrobbleSettingsChange:
      type: object
      description: An absent member stays; an empty one is reset. ListenBrainz has only `url` and `contact`. Key and secret go together.
      properties:
        url: { type: string, maxLength: 256 }
        approval_url: { type: string, maxLength: 256 }
        api_key: { type: string, maxLength: 128 }
        api_secret: { type: string, maxLength: 128 }
        contact: { type: string, maxLength: 128 }
    ImportReport:
      type: object
      description: The numbers from `playlists` on count what was added, or would be. Each list has at most 50,000 items.
      required: [playlists, stars, ratings, plays, bookmarks, radio_stations, unmatched]
      properties:
        source: { type: string, enum: [kadenza, navidrome, subsonic, itunes, spotify, exportify, listenbrainz], description: "`exportify` is any CSV file." }
        on_behalf: { type: boolean, description: "The import is for another user, so it is reported as if their account were empty." }
        dry_run: { type: boolean }
        tracks: { type: integer, minimum: 0 }
        matched: { type: integer, minimum: 0 }
        playlists: { type: integer, minimum: 0 }
        smart_playlists: { type: integer, minimum: 0 }
        stars: { type: integer, minimum: 0 }
        ratings: { type: integer, minimum: 0 }
        plays: { type: integer, minimum: 0 }
        play_counts: { type: integer, minimum: 0 }
        dates_added: { type: integer, minimum: 0 }
        bookmarks: { type: integer, minimum: 0 }
        radio_stations: { type: integer, minimum: 0 }
        unmatched: { type: array, items: { type: string } }
        ambiguous: { type: array, items: { type: object, required: [name, candidates], properties: { name: { type: string }, candidates: { type: array, items: { type: string } }, codes: { type: array, description: "One for each candidate.", items: { type: string } } } } }
        unmatched_count: { type: integer, minimum: 0 }
        ambiguous_count: { type: integer, minimum: 0 }
        unknown_codes: { type: array, description: "Those of `accept` and `refuse` that no candidate has.", items: { type: string } }
        skipped: { type: array, description: "Parts that a limit or a rule refused.", items: { type: object, required: [name, reason], properties: { name: { type: string }, name_id: { type: string }, reason: { type: string }, detail: { type: string }, message_id: { type: string }, message_args: { type: array, items: {} } } } }
        hash_wanted: { type: array, description: "Only in a dry run, and not limited. Positions of the songs whose file hash could decide their match.", items: { type: integer, minimum: 0 } }
    RadioStation:
      type: object
      required: [id, name, stream_url, homepage_url]
      properties:
        id: { type: string }
        name: { type: string }
        stream_url: { type: string }
        homepage_url: { type: string }
    DeviceId: { type: string, pattern: "^[A-Za-z0-9_-]{1,64}$", description: Chosen by the device. }
    Device:
      type: object
      description: An open player, as its latest poll describes it.
      required: [id, name, following, song_id, playing, blocked, volume]
      properties:
        id: { $ref: "#/components/schemas/DeviceId" }
        name: { type: string }
        following: { type: [string, "null"] }
        song_id: { type: [string, "null"] }
        playing: { type: boolean }
        blocked: { type: boolean }
        volume: { type: integer, minimum: 0, maximum: 100 }
    Participant:
      type: object
      required: [user, device, chosen_by, volume, online]
      properties:
        user: { type: string }
        name: { type: string, description: "The display name, if there is one." }
        device: { type: [string, "null"], description: "The user's output: the one device that plays. The others are remote controls." }
        chosen_by: { type: integer, minimum: 0, description: The id of the command that chose the output. }
        volume: { type: [integer, "null"], minimum: 0, maximum: 100, description: Null until it is set for this output. }
        online: { type: boolean, description: One of the user's devices follows the session. }
        sleep_at_ms: { type: integer, description: When the output pauses. A time in the past has no effect. }
        sleep_after_song: { type: boolean }
    SessionEntry:
      type: object
      required: [id, song_id, duration_ms, added_by, up_next]
      properties:
        id: { type: integer, minimum: 1, description: "The id of the command that added it, plus the song's index in that command." }
        song_id: { $ref: "#/components/schemas/Id" }
        duration_ms: { type: integer, minimum: 0 }
        added_by: { type: string }
        up_next: { type: boolean }
    Timeline:
      type: object
      description: >-
        The entry at `index` was at `position_ms` at `time_ms` on the session clock. Unless it is paused, add the time
        since then and step through the entries by their durations, as `repeat` says. An index equal to the number of
        entries means that the queue has run out; a song that is added then plays at once.
      required: [index, position_ms, time_ms, paused, repeat]
      properties:
        index: { type: integer, minimum: 0 }
        position_ms: { type: integer, minimum: 0 }
        time_ms: { type: integer }
        paused: { type: boolean }
        repeat: { type: string, enum: ["off", all, one] }
    ListeningSession:
      type: object
      description: "`timeline` is as the last command left it; `current` is advanced to the time of the reply."
      required: [host, open, add_only, from_app, revision, queue_version, participants, timeline, current]
      properties:
        host: { type: string }
        open: { type: boolean, description: All users may join. }
        add_only: { type: boolean, description: Guests may only add songs. }
        from_app: { type: boolean, description: "The queue was last replaced by `set`. Apps address it by index, so players must not extend or release it." }
        revision: { type: string, pattern: "^[0-9a-f]{16}$", description: "Orders a command's reply against a concurrent poll. Ignore a lower one for a few seconds only." }
        queue_version: { type: string }
        participants: { type: array, maxItems: 32, description: The host is first., items: { $ref: "#/components/schemas/Participant" } }
        timeline: { $ref: "#/components/schemas/Timeline" }
        current: { $ref: "#/components/schemas/Timeline" }
        entries: { type: array, maxItems: 1000, description: Absent if the request has this `queue_version`., items: { $ref: "#/components/schemas/SessionEntry" } }
        unshuffled: { type: array, maxItems: 1000, description: "With `entries`, while Shuffle is on: the order to return to. It may lack entries, and name some that are gone.", items: { type: integer } }
    SessionCommand:
      type: object
      description: |
        "Control" means the host, and guests who have joined unless the session is add-only. Others get 403.

        | action | members | who | effect |
        |---|---|---|---|
        | load | songs, index, position_ms, paused, repeat, up_next, unshuffled, device | control | Replaces the queue and drops unknown songs. `device` becomes the caller's output. Unplayed Up next entries stay; with `device`, only in an open session. |
        | set | songs | control | Replaces the queue. The current song plays on if it is among them. |
        | add | songs, place | participants | Drops played entries to make room, or answers 413. In an open session, users take turns in `up_next`. For add-only guests `next` means `up_next`. |
        | remove | entries | control | Add-only guests may remove their own unplayed entries. |
        | move | entry, before | control | To the end without `before`. |
        | arrange | entries, up_next_entries, unshuffled | control | Puts `entries` in this order and says which are Up next. Others stay behind their predecessors. Without `unshuffled`, Shuffle is off. |
        | shuffle | | control | Shuffles what follows the current entry and Up next. |
        | play, pause | | control | `play` after the end restarts the queue. |
        | seek | entry, position_ms | control | Ignored unless `entry` is current. |
        | skip | entry, from, position_ms, paused | control | Plays `entry`, or ends the queue without one. Ignored if `from` is no longer current. 409 if `entry` is gone. |
        | repeat | repeat | control | |
        | output | device | anybody, if open | Chooses the caller's output, or none. A guest joins with it; 413 if the session is full. |
        | volume | volume | participants | Of the caller's output. |
        | sleep | sleep_at_ms, sleep_after_song | participants | Sets the caller's sleep timer, or clears it. The output carries it out. |
        | leave | | guests | Also removes the guest's entries that are yet to play. |
        | open | add_only | host | Opens it to all users until no participant's device has polled with `playing` for 25 to 30 min, or until 24 h after the last command. |
        | remove_guest | user | host | As `leave`, and bars the user until the session is ended. |
        | end | | host | Closes it to guests. The host plays on. |
        | attach | device | host | Asks the device to `load` its own queue, and waits for that. 409 after 8 s, or if that would replace the queue of an open session in use. |
        | release | device | host | Empties a session that is not open, unless another device is the output. |
      required: [action]
      properties:
        action: { type: string, enum: [load, set, add, remove, move, shuffle, play, pause, seek, skip, repeat, output, volume, leave, open, remove_guest, end, attach, release, arrange, sleep] }
        id: { type: integer, minimum: 1, maximum: 4503599627370496, description: "Random. A retry with the same id, on any node, has no further effect." }
        at_ms: { type: integer, description: "When the user acted, on the session clock. Clamped to the last 5 s." }
        songs: { type: array, maxItems: 1000, items: { $ref: "#/components/schemas/Id" } }
        index: { type: integer, minimum: 0 }
        up_next: { type: integer, minimum: 0, description: How many songs after `index` are Up next. }
        place: { type: string, enum: [next, up_next, end], default: up_next }
        entries: { type: array, maxItems: 1000, items: { type: integer } }
        up_next_entries: { type: array, maxItems: 1000, items: { type: integer } }
        unshuffled: { type: array, maxItems: 1000, items: { type: integer } }
        sleep_at_ms: { type: integer, description: On the session clock. }
        sleep_after_song: { type: boolean }
        entry: { type: integer }
        from: { type: integer }
        before: { type: integer }
        position_ms: { type: integer, minimum: 0 }
        paused: { type: boolean }
        repeat: { type: string, enum: ["off", all, one] }
        device: { $ref: "#/components/schemas/DeviceId" }
        volume: { type: integer, minimum: 0, maximum: 100 }
        add_only: { type: boolean }
        user: { type: string }
    Events:
      type: object
      required: [version, received_ms, sent_ms, devices, open_sessions, session, session_error, attach, playlists, now_playing]
      properties:
        version: { type: string, description: "A hash of the state, valid on every node." }
        received_ms: { type: integer, description: "When the request arrived, on the session clock. With `sent_ms` it gives the clock offset, as in NTP." }
        sent_ms: { type: integer }
        devices: { type: array, description: "The caller's, including this one.", items: { $ref: "#/components/schemas/Device" } }
        open_sessions: { type: array, maxItems: 100, description: Those that a device follows., items: { type: object, required: [host, participants], properties: { host: { type: string }, host_name: { type: string, description: "The display name, if there is one." }, participants: { type: integer, minimum: 0 } } } }
        session: { description: "The one that the device follows, or else the caller's.", oneOf: [{ $ref: "#/components/schemas/ListeningSession" }, { type: "null" }] }
        session_error: { type: [string, "null"], enum: [ended, removed, unavailable, null], description: "Why `session` is null. `unavailable` is transient: play on." }
        attach: { type: [integer, "null"], description: "Asks this device to send `load` with itself as `device`, once for each number." }
        playlists: { type: object, description: "A hash of each watched playlist, once it has been read. Fetch the playlist when it changes.", additionalProperties: { type: string } }
        now_playing: { type: [string, "null"], description: Likewise for /api/v1/now-playing. }
