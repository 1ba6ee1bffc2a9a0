// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/listenbrainz.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <utility>

#include "core/json_getters.hpp"
#include "core/json_input.hpp"

namespace kadenza::rules::importing {
namespace {

std::string uuid_in(const boost::json::object& object, std::string_view name) {
  constexpr std::size_t kUuidLength = 36;
  return core::JsonInput().text(object, name).value_or("").substr(0, kUuidLength);
}

/// The export writes "1700000000.000000".
std::optional<core::WallTime> unix_time_in(const boost::json::object& object, std::string_view name) {
  const auto* value = core::JsonInput::member(object, name);
  const double seconds = value != nullptr && value->is_number() ? value->to_number<double>() : 0;
  if (seconds <= 0 || seconds > UINT32_MAX) return std::nullopt;
  return core::WallTime(std::chrono::seconds(static_cast<std::int64_t>(seconds)));
}

}  // namespace

bool ListenBrainzReader::is_json_head(std::string_view head) {
  return head.contains(R"("listened_at")") ||
         (head.contains(R"("recording_msid")") && head.contains(R"("score")"));
}

core::Result<bool> ListenBrainzReader::read(const boost::json::value& record) {
  const auto* object = record.if_object();
  if (object == nullptr) return false;
  core::JsonInput input;
  if (loved_.size() + by_id_.size() > 3 * kEntriesMax) return too_much_history();
  const auto& metadata = core::json_object(core::json_member(*object, "track_metadata"));
  const auto& info = core::json_object(core::json_member(metadata, "additional_info"));
  const auto& mapping = core::json_object(core::json_member(metadata, "mbid_mapping"));
  // Where the ids are depends on the export's age, and on whether it came from the API.
  const std::array holders{object, &metadata, &info, &mapping};
  const auto first_id = [&](std::string_view name) {
    std::string id;
    for (const auto* holder : holders) {
      if (id.empty()) id = uuid_in(*holder, name);
    }
    return id;
  };
  const bool is_loved = input.number(*object, "score", 1) == 1U;
  if (is_loved)
    loved_.push_back(
        {first_id("recording_mbid"), first_id("recording_msid"), unix_time_in(*object, "created")});
  const auto time = unix_time_in(*object, "listened_at");
  Entry song;
  song.title = input.text(metadata, "track_name").value_or("");
  if (song.title.empty() || (!time && !is_loved)) return is_loved;
  song.artist = input.text(metadata, "artist_name").value_or("");
  song.album = input.text(metadata, "release_name").value_or("");
  song.isrc = input.text(info, "isrc").value_or("");
  song.duration = input.duration(info, "duration_ms");
  // Not the id in mbid_mapping, which is ListenBrainz's guess from the names.
  song.musicbrainz_recording = uuid_in(info, "recording_mbid");
  KADENZA_TRY(const auto index, entries_.add(std::move(song)));
  for (const auto* holder : holders) {
    for (const std::string_view name : {"recording_mbid", "recording_msid"}) {
      if (auto id = uuid_in(*holder, name); !id.empty()) by_id_.try_emplace(std::move(id), index);
    }
  }
  if (time) KADENZA_TRY_VOID(entries_.history().add_play(index, *time));
  return true;
}

core::Result<void> ListenBrainzReader::finish() {
  History& history = entries_.history();
  for (const Loved& loved : loved_) {
    auto known = by_id_.find(loved.msid);
    if (known == by_id_.end()) known = by_id_.find(loved.mbid);
    EntryIndex index = 0;
    if (known != by_id_.end()) {
      index = known->second;
    } else {
      Entry song;
      song.musicbrainz_recording = loved.mbid;
      song.title = loved.mbid.empty() ? loved.msid : loved.mbid;  // for the report
      KADENZA_TRY(index, entries_.add(std::move(song)));
    }
    history[index].starred = true;
    history[index].starred_at = loved.time;
  }
  return {};
}

}  // namespace kadenza::rules::importing
