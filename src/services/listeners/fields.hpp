// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners/common.hpp"
#include "services/listeners/store.hpp"

/// How personal data is named and encoded in documents (docs/reference/formats/personal-data.md). Pure.
namespace kadenza::services::listeners {

inline constexpr std::string_view kNowPlaying = "now-playing";
inline constexpr std::string_view kPlaylistPrefix = "playlist/";

/// The name of one of a user's documents. The user comes last, since only that part may contain a slash.
std::string user_document(std::string_view subject, const core::Principal& who);

template <class Tag>
std::string raw(const core::Id<Tag>& id) {
  return {id.bytes.begin(), id.bytes.end()};
}
template <class IdType>
std::optional<IdType> id_from(std::string_view bytes) {
  return IdType::from_bytes({reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()});
}
std::string raw(const core::ItemRef& item);
std::optional<core::ItemRef> item_from(std::string_view bytes);

/// Big-endian milliseconds, so that keys sort by time.
inline constexpr std::size_t kTimeBytes = 6;
std::string raw(core::WallTime time);
core::WallTime time_from(std::string_view bytes);

inline std::int64_t milliseconds_of(core::WallTime time) {
  return time.time_since_epoch().count();
}
inline core::WallTime time_of(std::int64_t milliseconds) {
  return core::WallTime(std::chrono::milliseconds(milliseconds));
}

/// A stored date. Older releases stored none (0), but kept their stamps within a minute of the clock.
inline core::WallTime date_of(std::int64_t stored, const crdt::Stamp& stamp) {
  return stored != 0 ? time_of(stored) : stamp.wall();
}

/// Parses a field as a protobuf message. None if the field is missing or malformed.
template <class Message>
std::optional<Message> parsed(const Document& document, std::string_view field) {
  const auto* bytes = document.fields.find(field);
  Message message;
  if (bytes == nullptr || !message.ParseFromString(*bytes)) return std::nullopt;
  return message;
}

/// Counts the fields with this prefix that are not removed.
std::size_t count_fields(const Document& document, std::string_view prefix = {});
/// Leaves a tombstone even for a field that is not there: this node may have missed its write.
void remove_field(Document& document, std::string_view field, const NextStamp& next);

/// kInvalidArgument unless it is UTF-8 of at most `bytes_max`. `what` starts the message: "The comment".
core::Result<void> check_text(std::string_view what, std::string_view text, std::size_t bytes_max);
/// As check_text(), and also rejects a blank name.
core::Result<void> check_name(std::string_view name);
/// kTooLarge: "The limit is 5 `what`."
std::unexpected<core::Error> over_limit(std::size_t limit, std::string_view what);

}  // namespace kadenza::services::listeners
