// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/formats/song_limits.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <limits>
#include <string>
#include <vector>

#include "core/amendments.hpp"
#include "core/tag_fields.hpp"

namespace kadenza::services::formats {
namespace {

/// Keeps a full message of rows below the RPC size limit.
constexpr std::size_t kUnknownBytesMax = 2048;
constexpr std::uint64_t kStampMax = std::numeric_limits<std::int64_t>::max() / 2;
constexpr std::chrono::milliseconds kDurationMax{std::numeric_limits<std::uint32_t>::max()};

struct TagFits {
  bool operator()(const std::string& text) const { return text.size() <= core::kTagTextBytesMax; }
  bool operator()(const std::vector<std::string>& list) const {
    return list.size() <= core::kTagListMax && std::ranges::all_of(list, *this);
  }
  bool operator()(const auto& /*number*/) const { return true; }
};

bool texts_fit(const core::Song& song) {
  const auto field_fits = [&](const core::TagField& field) { return field.visit(song.tags, TagFits()); };
  return !song.tags.title.empty() && !song.tags.artist.empty() && TagFits()(song.owner) &&
         std::ranges::all_of(core::tag_fields(), field_fits);
}

bool stamps_fit(const core::Song& song) {
  const auto fits = [](std::uint64_t stamp) { return stamp <= kStampMax; };
  const auto& record = core::as_stored(song);
  return fits(record.stamp) &&
         fits(static_cast<std::uint64_t>(record.first_stored.time_since_epoch().count())) &&
         std::ranges::all_of(core::amendments_of(song), fits, &core::Amendment::stamp);
}

}  // namespace

core::Result<void> check_limits(const core::Song& song) {
  using core::Errc;
  if (!texts_fit(song) || !texts_fit(core::as_stored(song)) ||
      song.unknown_fields.size() > kUnknownBytesMax) {
    return core::fail(
        Errc::kInvalidArgument,
        core::message("song_tags_out_of_range",
                      "a song's tags are missing or too long; a name with its qualifier may have {} bytes",
                      core::kTagTextBytesMax));
  }
  if (song.size > kSongBytesMax || song.properties.duration > kDurationMax) {
    return core::fail(
        Errc::kTooLarge,
        core::message("song_too_large", "a song may have at most {} bytes and last {} days; split the file",
                      kSongBytesMax, std::chrono::floor<std::chrono::days>(kDurationMax).count()));
  }
  if (song.size == 0 || song.properties.duration.count() < 0 || !stamps_fit(song))
    return core::fail(Errc::kInvalidArgument, "a song's size, duration or timestamp is out of range");
  return {};
}

}  // namespace kadenza::services::formats
