// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/json_answers.hpp"

#include "core/json_getters.hpp"
#include "core/message_json.hpp"

namespace kadenza::middleware {

namespace json = boost::json;

std::string text(const json::object& object, std::string_view key) {
  return core::json_text(object, key);
}

std::uint64_t whole_number(const json::object& object, std::string_view key) {
  return core::json_number(object, key);
}

bool flag(const json::object& object, std::string_view key, bool otherwise) {
  return core::json_flag(object, key, otherwise);
}

std::span<const json::value> items(const json::object& object, std::string_view key) {
  return core::json_items(object, key);
}

std::vector<std::string> texts(const json::object& object, std::string_view key) {
  return core::json_texts(object, key);
}

std::vector<core::Message> messages(const json::object& object, std::string_view key) {
  std::vector<core::Message> found;
  for (const json::value& item : items(object, key)) found.push_back(core::message_in(item));
  return found;
}

bool is_removed(const SongInfo& song) {
  const json::value* removed = song.json.if_contains("removed");
  return removed != nullptr && !removed->is_null();
}

namespace {

template <class Read>
void for_each_object(const json::object& object, std::string_view key, Read read) {
  const json::value* value = object.if_contains(key);
  if (value == nullptr || !value->is_array()) return;
  for (const json::value& item : value->get_array()) {
    if (item.is_object()) read(item.get_object());
  }
}

std::optional<double> real(const json::object& object, std::string_view key) {
  return core::json_number_as<double>(core::json_member(object, key));
}

std::vector<NetworkContactInfo> contacts(const json::object& object, std::string_view key) {
  std::vector<NetworkContactInfo> found;
  for_each_object(object, key, [&](const json::object& item) {
    found.push_back({text(item, "id"), text(item, "endpoint"), text(item, "state"),
                     whole_number(item, "capacity_class"), real(item, "round_trip_ms"),
                     real(item, "heard_ago_ms")});
  });
  return found;
}

std::vector<HighlightInfo> highlights(const json::object& object) {
  std::vector<HighlightInfo> found;
  for_each_object(object, "highlights", [&](const json::object& item) {
    found.push_back({text(item, "field"), whole_number(item, "offset"), whole_number(item, "length")});
  });
  return found;
}

std::optional<DepartureInfo> departure(const json::object& repair) {
  const json::value* departure = repair.if_contains("departure");
  if (departure == nullptr || !departure->is_object()) return std::nullopt;
  const auto& of = departure->get_object();
  return DepartureInfo{whole_number(of, "songs"), whole_number(of, "safe_songs"),
                       whole_number(of, "homeless_songs")};
}

}  // namespace

core::Result<SongInfo> read_song(const json::object& object) {
  SongInfo song{.id = text(object, "id"),
                .title = text(object, "title"),
                .artist = text(object, "artist"),
                .album = text(object, "album"),
                .format = text(object, "format"),
                .audio_hash = text(object, "audio_hash"),
                .size = whole_number(object, "size"),
                .duration = std::chrono::milliseconds(whole_number(object, "duration_ms")),
                .json = object};
  if (song.id.empty())
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("response_song_id_missing", "The server sent a song without an id."));
  return song;
}

core::Result<SearchAnswer> read_search(json::object object) {
  SearchAnswer answer;
  bool complete = true;
  for_each_object(object, "songs", [&](const json::object& item) {
    auto song = read_song(item);
    complete = complete && song.has_value();
    if (song) answer.songs.push_back({std::move(*song), highlights(item)});
  });
  if (!complete)
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("response_song_id_missing", "The server sent a song without an id."));
  for_each_object(object, "albums", [&](const json::object& item) {
    answer.albums.push_back({text(item, "id"), text(item, "title"), text(item, "artist"),
                             whole_number(item, "year"), whole_number(item, "song_count"), highlights(item)});
  });
  for_each_object(object, "artists", [&](const json::object& item) {
    answer.artists.push_back(
        {text(item, "id"), text(item, "name"), whole_number(item, "song_count"), highlights(item)});
  });
  answer.partial = flag(object, "partial", false);
  answer.partial_reason = text(object, "partial_reason");
  answer.json = std::move(object);
  return answer;
}

NetworkAnswer read_network(json::object object) {
  NetworkAnswer answer;
  answer.self = text(object, "self");
  answer.endpoint = text(object, "endpoint");
  answer.estimated_nodes = whole_number(object, "estimated_nodes");
  answer.joined = flag(object, "joined", false);
  answer.link_suspected = flag(object, "link_suspected", false);
  for_each_object(object, "nodes", [&](const json::object& node) {
    if (flag(node, "leaving", false)) answer.leaving.push_back(text(node, "name"));
  });
  for_each_object(object, "buckets", [&](const json::object& item) {
    answer.buckets.push_back(
        {whole_number(item, "shared_bits"), contacts(item, "contacts"), contacts(item, "candidates")});
  });
  if (const json::value* traffic = object.if_contains("traffic");
      traffic != nullptr && traffic->is_object()) {
    for (const auto& [name, unused] : traffic->get_object())
      answer.traffic.emplace_back(name, whole_number(traffic->get_object(), name));
  }
  if (const json::value* settings = object.if_contains("settings");
      settings != nullptr && settings->is_object()) {
    const auto& of = settings->get_object();
    answer.settings = NetworkSettingsInfo{.replicas = whole_number(of, "replicas"),
                                          .write_quorum = whole_number(of, "write_quorum"),
                                          .candidates = whole_number(of, "candidates"),
                                          .partitions = whole_number(of, "partitions")};
  }
  if (const json::value* repair = object.if_contains("repair"); repair != nullptr && repair->is_object()) {
    const auto& of = repair->get_object();
    answer.repair = RepairInfo{.songs = whole_number(of, "songs"),
                               .under_replicated = whole_number(of, "under_replicated"),
                               .bytes_to_move = whole_number(of, "bytes_to_move"),
                               .time_left_ms = real(of, "time_left_ms"),
                               .songs_copied = whole_number(of, "songs_copied"),
                               .bytes_copied = whole_number(of, "bytes_copied"),
                               .copies_failed = whole_number(of, "copies_failed"),
                               .surplus = whole_number(of, "surplus"),
                               .handed_over = whole_number(of, "handed_over"),
                               .scrub_progress = real(of, "scrub_progress").value_or(0),
                               .scrub_passes = whole_number(of, "scrub_passes"),
                               .rotten = whole_number(of, "rotten"),
                               .healed = whole_number(of, "healed"),
                               .departure = departure(of)};
    if (const json::value* documents = of.if_contains("documents");
        documents != nullptr && documents->is_object()) {
      answer.repair->documents = whole_number(documents->get_object(), "held");
      answer.repair->documents_merged = whole_number(documents->get_object(), "merged");
      answer.repair->documents_handed_over = whole_number(documents->get_object(), "handed_over");
    }
  }
  answer.json = std::move(object);
  return answer;
}

std::vector<std::string> read_node_urls(const json::object& network) {
  std::vector<std::string> urls;
  for_each_object(network, "nodes", [&](const json::object& node) {
    const json::value* list = node.if_contains("http");
    if (list == nullptr || !list->is_array()) return;
    for (const json::value& url : list->get_array()) {
      if (url.is_string()) urls.emplace_back(url.get_string());
    }
  });
  return urls;
}

LookupAnswer read_lookup(json::object object) {
  LookupAnswer answer;
  answer.key = text(object, "key");
  answer.took_ms = real(object, "took_ms").value_or(0);
  answer.nearest = contacts(object, "nearest");
  answer.nearer_than_self = whole_number(object, "nearer_than_self");
  for_each_object(object, "hops", [&](const json::object& item) {
    answer.hops.push_back({text(item, "id"), text(item, "endpoint"), text(item, "told_by"),
                           text(item, "state"), whole_number(item, "hop"), whole_number(item, "shared_bits"),
                           real(item, "asked_after_ms").value_or(0), real(item, "took_ms")});
  });
  answer.json = std::move(object);
  return answer;
}

core::Result<UploadAnswer> read_upload(const json::object& object) {
  const json::value* song = object.if_contains("song");
  if (song == nullptr || !song->is_object()) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("upload_response_invalid", "The server's upload response contains no song."));
  }
  UploadAnswer answer;
  KADENZA_TRY(answer.song, read_song(song->get_object()));
  answer.added = flag(object, "added", false);
  answer.same_audio = flag(object, "same_audio", true);
  answer.searchable = flag(object, "searchable", true);
  answer.guessed = flag(object, "guessed", false);
  answer.updated = flag(object, "updated", false);
  answer.removed = is_removed(answer.song);
  answer.source = text(object, "source");
  answer.differences = texts(object, "differences");
  answer.warnings = messages(object, "warning_messages");
  return answer;
}

core::Result<LogIn> read_log_in(const json::object& object) {
  LogIn log_in{.token = text(object, "token"), .user = text(object, "user"), .role = text(object, "role")};
  if (log_in.token.empty()) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("login_response_invalid", "The server's login response contains no token."));
  }
  return log_in;
}

}  // namespace kadenza::middleware
