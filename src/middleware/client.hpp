// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>

#include "core/error.hpp"
#include "core/task.hpp"
#include "middleware/failover.hpp"
#include "middleware/file_body.hpp"
#include "middleware/stream.hpp"

namespace kadenza::middleware {

/// A song as the server's JSON describes it; what is shown to people is taken out, the rest stays in `json`.
struct SongInfo {
  std::string id, title, artist, album, format, audio_hash;
  std::uint64_t size = 0;
  std::chrono::milliseconds duration{0};
  boost::json::object json;
};

/// Where a result matched: `field` is "title", "artist" or "album"; offsets in code points.
struct HighlightInfo {
  std::string field;
  std::size_t offset = 0;
  std::size_t length = 0;
};

struct SongHit {
  SongInfo song;
  std::vector<HighlightInfo> highlights;
  std::string line = {};  ///< of the lyrics, if they matched
};

struct AlbumHit {
  std::string id, title, artist;
  std::uint64_t year = 0;
  std::uint64_t song_count = 0;
  std::vector<HighlightInfo> highlights;
};

struct ArtistHit {
  std::string id, name;
  std::uint64_t song_count = 0;
  std::vector<HighlightInfo> highlights;
};

struct SearchAnswer {
  std::vector<SongHit> songs;
  std::vector<AlbumHit> albums;
  std::vector<ArtistHit> artists;
  bool partial = false;
  std::string partial_reason = {};
  boost::json::object json;               ///< the whole answer as it came
  std::vector<std::string> dropped = {};  ///< words of the query that the songs were found without
};

/// Another node, as the node asked sees it. Times are absent when nothing was measured.
struct NetworkContactInfo {
  std::string id, endpoint, state;
  std::uint64_t capacity_class = 0;
  std::optional<double> round_trip_ms, heard_ago_ms;
};

/// Contacts that share so many leading bits with the node asked.
struct NetworkBucketInfo {
  std::uint64_t shared_bits = 0;
  std::vector<NetworkContactInfo> contacts, candidates;
};

/// How far a node is that hands its songs over before it leaves.
struct DepartureInfo {
  std::uint64_t songs = 0, safe_songs = 0, homeless_songs = 0;
};

/// What all nodes of the cluster agree on.
struct NetworkSettingsInfo {
  std::uint64_t replicas = 0, write_quorum = 0, candidates = 0, partitions = 0;
};

/// How the node keeps the library whole.
struct RepairInfo {
  std::uint64_t songs = 0, under_replicated = 0, bytes_to_move = 0;
  std::optional<double> time_left_ms;
  std::uint64_t songs_copied = 0, bytes_copied = 0, copies_failed = 0;
  std::uint64_t surplus = 0, handed_over = 0;
  double scrub_progress = 0;
  std::uint64_t scrub_passes = 0, rotten = 0, healed = 0;
  std::uint64_t documents = 0, documents_merged = 0, documents_handed_over = 0;
  std::optional<DepartureInfo> departure;  ///< none: the node stays
};

struct NetworkAnswer {
  std::string self, endpoint;
  std::uint64_t estimated_nodes = 0;
  bool joined = false;
  bool link_suspected = false;
  std::vector<std::string> leaving;  ///< names of the members that leave
  std::vector<NetworkBucketInfo> buckets;
  std::vector<std::pair<std::string, std::uint64_t>> traffic;
  std::optional<NetworkSettingsInfo> settings;
  std::optional<RepairInfo> repair;
  boost::json::object json;  ///< the whole answer as it came
};

/// One node asked by a lookup; `told_by` is empty when the node asked first knew it.
struct LookupHopInfo {
  std::string id, endpoint, told_by, state;
  std::uint64_t hop = 0;
  std::uint64_t shared_bits = 0;
  double asked_after_ms = 0;
  std::optional<double> took_ms;
};

struct LookupAnswer {
  std::string key;
  double took_ms = 0;
  std::vector<NetworkContactInfo> nearest;
  std::uint64_t nearer_than_self = 0;
  std::vector<LookupHopInfo> hops;
  boost::json::object json;  ///< the whole answer as it came
};

/// What is said of a file that is uploaded. Empty: as its tags say.
struct UploadDetails {
  std::string title, artist, album;
  std::string path;                      ///< for what the tags lack: "Artist/Album/07 Title.mp3"; UTF-8
  bool guess = false;                    ///< take it from there; otherwise the refusal says what it tells
  bool update = false, restore = false;  ///< if the song exists: apply the file's tags; undo its removal
  std::string replace{};                 ///< id of the song whose audio the file replaces

  // From the plan of the file's folder.
  std::string query{};
  FileBody* cover = nullptr;  ///< must outlive the call
  std::string lyrics{};
  FileBody* artist_picture = nullptr;  ///< likewise
  std::string identity{};              ///< parameters that tell the node which song the file is
  bool always_send = false;            ///< even if the node has this very file
};

struct UploadAnswer {
  SongInfo song;
  bool added = false;
  bool same_audio = true;
  bool searchable = true;
  bool guessed = false;  ///< its title or artist was taken from the path
  bool sent = true;      ///< false: the song was there, so that no byte of the file had to go out
  bool updated = false;
  bool removed = false;                    ///< the song exists, but was removed
  std::vector<std::string> differences{};  ///< fields in which the file differs from the stored song
  std::vector<core::Message> warnings{};
  std::string source{};  ///< what the node read of the file; empty if it was not sent
};

struct LogIn {
  Endpoint endpoint;  ///< of the server that gave the token
  std::string token, user, role;
};

/// The bytes of a song, from whichever node has them: when one dies or stalls, reading goes on at the same
/// byte from the next. One owner, one call at a time; not beyond its Client.
class Download {
 public:
  Download(Failover& nodes, std::string target, std::uint64_t offset);

  /// 0 = the end. kCorrupted when the nodes do not agree on the file.
  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> into);
  /// Of the whole file; known once the first read() returned.
  std::optional<std::uint64_t> size() const {
    return stream_ ? std::optional(stream_->extent().size) : std::nullopt;
  }
  std::uint64_t offset() const { return stream_ ? stream_->position() : offset_; }

 private:
  core::Task<core::Result<void>> connect();

  Failover& nodes_;
  std::string target_;
  std::uint64_t offset_;
  std::optional<Stream> stream_;
};

/// What a person can ask of Kadenza, over HTTP. One executor, one thread. Errors carry the server's sentence.
class Client {
 public:
  Client(std::vector<Server> servers, HttpClient::Config config);

  /// Sends the file unless a node says that it is there already.
  core::Task<core::Result<UploadAnswer>> upload(FileBody& file, UploadDetails details = {});
  /// Stores the track of an album image that `details.query` describes.
  core::Task<core::Result<UploadAnswer>> upload_track(std::string image, UploadDetails details);
  /// As Failover::send(), but finds a ready node first for a request that is not repeatable.
  core::Task<core::Result<Response>> send(Request& request);
  /// Any request. The answer is a JSON object, or empty for 204. `body` may be null.
  core::Task<core::Result<boost::json::object>> call(boost::beast::http::verb method, std::string target,
                                                     RequestBody* body = nullptr,
                                                     std::string content_type = "application/octet-stream");
  core::Task<core::Result<boost::json::object>> call_json(boost::beast::http::verb method, std::string target,
                                                          boost::json::object body);
  /// The bytes of an answer.
  core::Task<core::Result<std::string>> fetch(std::string target);
  core::Task<core::Result<SearchAnswer>> search(std::string query, unsigned songs, unsigned others);
  core::Task<core::Result<SearchAnswer>> search_lyrics(std::string query, unsigned songs);
  core::Task<core::Result<SongInfo>> song(std::string id);
  core::Task<core::Result<NetworkAnswer>> network();
  core::Task<core::Result<LookupAnswer>> lookup(std::string key);
  /// From byte `offset` on; the first read() connects.
  Download audio(std::string_view id, std::uint64_t offset);
  core::Task<core::Result<LogIn>> log_in(std::string user, std::string password);
  core::Task<core::Result<LogIn>> redeem(std::string code);

  Failover& nodes() noexcept { return nodes_; }

 private:
  core::Task<core::Result<std::optional<SongInfo>>> find_uploaded(FileBody& file, std::string query);
  /// `audio` is null for a track of an image.
  core::Task<core::Result<UploadAnswer>> send_song(RequestBody* audio, const UploadDetails& details,
                                                   std::string image);
  core::Task<core::Result<boost::json::object>> ask(Request& request, Endpoint* answered = nullptr);
  /// `known_everywhere`: unlike a one-time code, which only the node knows that gave it.
  core::Task<core::Result<LogIn>> open_session(std::string body, bool known_everywhere);

  Failover nodes_;
};

}  // namespace kadenza::middleware
