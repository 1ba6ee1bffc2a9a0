// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/fields.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <unicode/ustring.h>

#include "core/identity.hpp"

namespace kadenza::services::listeners {

std::string user_document(std::string_view subject, const core::Principal& who) {
  return fmt::format("{}/{}/{}", subject, who.account_id, who.user);
}

std::string raw(const core::ItemRef& item) {
  return static_cast<char>(item.kind) + raw(item.id);
}

std::optional<core::ItemRef> item_from(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto id = id_from<core::Digest>(bytes.substr(1));
  const auto kind = static_cast<core::ItemKind>(bytes[0]);
  if (!id || kind < core::ItemKind::kSong || kind > core::ItemKind::kPlaylist) return std::nullopt;
  return core::ItemRef{kind, *id};
}

std::string raw(core::WallTime time) {
  auto value = static_cast<std::uint64_t>(milliseconds_of(time));
  std::string bytes(kTimeBytes, '\0');
  for (std::size_t i = kTimeBytes; i-- > 0; value >>= 8U) bytes[i] = static_cast<char>(value & 0xffU);
  return bytes;
}

core::WallTime time_from(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(0, kTimeBytes)) value = value << 8U | static_cast<std::uint8_t>(byte);
  return time_of(static_cast<std::int64_t>(value));
}

std::size_t count_fields(const Document& document, std::string_view prefix) {
  return static_cast<std::size_t>(std::ranges::count_if(document.fields.entries(), [&](const auto& field) {
    return field.second.value && field.first.starts_with(prefix);
  }));
}

void remove_field(Document& document, std::string_view field, const NextStamp& next) {
  document.fields.remove(field, next());
}

core::Result<void> check_text(std::string_view what, std::string_view text, std::size_t bytes_max) {
  if (text.size() > bytes_max) {
    return core::fail(core::Errc::kInvalidArgument,
                      fmt::format("{} is longer than {} bytes. Shorten it.", what, bytes_max));
  }
  UErrorCode status = U_ZERO_ERROR;
  u_strFromUTF8(nullptr, 0, nullptr, text.data(), static_cast<std::int32_t>(text.size()), &status);
  if (status == U_INVALID_CHAR_FOUND)
    return core::fail(core::Errc::kInvalidArgument, fmt::format("{} is not valid UTF-8.", what));
  return {};
}

core::Result<void> check_name(std::string_view name) {
  KADENZA_TRY_VOID(check_text("The name", name, core::kNameBytesMax));
  if (core::normalise(name).empty())
    return core::fail(core::Errc::kInvalidArgument, core::message("name_required", "A name is required."));
  return {};
}

std::unexpected<core::Error> over_limit(std::size_t limit, std::string_view what) {
  return core::fail(core::Errc::kTooLarge, fmt::format("The limit is {} {}.", limit, what));
}

}  // namespace kadenza::services::listeners
