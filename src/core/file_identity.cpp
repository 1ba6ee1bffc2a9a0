// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/file_identity.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/identity.hpp"
#include "core/sha256.hpp"

namespace kadenza::core {
namespace {

constexpr std::size_t kPrintNameBytes = 3, kPrintValueBytes = 4;
constexpr std::size_t kPrintEntryBytes = kPrintNameBytes + kPrintValueBytes;

std::string short_hash(std::string_view text, std::size_t length) {
  static thread_local Sha256 hash;
  const Digest digest = hash.update(text).finish();
  return {digest.bytes.begin(), digest.bytes.begin() + static_cast<std::ptrdiff_t>(length)};
}

/// Empty if the field had no value.
std::string_view printed_value(std::string_view print, std::string_view name) {
  for (; print.size() >= kPrintEntryBytes; print.remove_prefix(kPrintEntryBytes)) {
    if (print.starts_with(name)) return print.substr(kPrintNameBytes, kPrintValueBytes);
  }
  return {};
}

}  // namespace

TagPrint TagPrint::of(const Tags& tags, const std::optional<Digest>& cover,
                      const std::optional<Digest>& lyrics) {
  TagPrint print;
  const auto add = [&print](std::string_view field, const std::string& value) {
    if (!value.empty())
      print.bytes += short_hash(field, kPrintNameBytes) + short_hash(value, kPrintValueBytes);
  };
  for (const TagField& field : tag_fields()) {
    if (!field.name.ends_with("_qualifier")) add(field.name, field.get(tags));
  }
  if (cover) add(kCoverField, cover->text());
  if (lyrics) add(kLyricsField, lyrics->text());
  return print;
}

bool TagPrint::has(std::string_view field, std::string_view value) const {
  const auto printed = printed_value(bytes, short_hash(field, kPrintNameBytes));
  return value.empty() ? printed.empty() : printed == short_hash(value, kPrintValueBytes);
}

std::size_t TagPrint::shared_with(const TagPrint& other) const {
  std::size_t shared = 0;
  for (std::string_view rest = bytes; rest.size() >= kPrintEntryBytes; rest.remove_prefix(kPrintEntryBytes))
    shared += other.bytes.contains(rest.substr(0, kPrintEntryBytes)) ? 1U : 0U;
  return shared;
}

bool is_lossless(const AudioProperties& properties) {
  return properties.bits_per_sample > 0;
}

bool is_other_recording(const Tags& a, std::chrono::milliseconds a_duration, const Tags& b,
                        std::chrono::milliseconds b_duration) {
  for (const auto field : {&Tags::musicbrainz_release, &Tags::musicbrainz_recording, &Tags::album_version}) {
    if (!(a.*field).empty() && !(b.*field).empty() && normalise(a.*field) != normalise(b.*field)) return true;
  }
  // On an album, the year qualifies the album instead.
  if (a.album.empty() && a.year != 0 && b.year != 0 && a.year != b.year) return true;
  return a_duration.count() > 0 && b_duration.count() > 0 &&
         std::chrono::abs(a_duration - b_duration) > kDurationTolerance;
}

std::string next_title_qualifier(const Tags& tags) {
  if (!tags.title_qualifier.empty()) return tags.title_qualifier + ", 2";
  if (tags.track == 0) return fmt::format("disc {}", std::max<int>(tags.disc, 1));
  if (tags.disc <= 1) return fmt::format("track {}", tags.track);
  return fmt::format("disc {}, track {}", tags.disc, tags.track);
}

}  // namespace kadenza::core
