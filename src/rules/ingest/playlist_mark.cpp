// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/playlist_mark.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "core/sha256.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

constexpr std::size_t kMarkedPathBytesMax = 1024, kMarkPathDigits = 12, kMarkContentDigits = 8;

/// Cuts a final " #HASH" off `text`, and returns HASH. Empty if there is none.
std::string_view take_mark_field(std::string_view& text) {
  const auto at = text.rfind(" #");
  if (at == std::string_view::npos) return {};
  const auto field = text.substr(at + 2);
  if (field.find_first_not_of("abcdefghijklmnopqrstuvwxyz234567-") != std::string_view::npos) return {};
  text = text.substr(0, at);
  return field;
}

}  // namespace

PlaylistMark PlaylistMark::of(std::string folder, std::string_view path) {
  // As release 0.5 spelt the path, so that its marks give the same hash.
  auto text = utf8_name(std::string(path), "");
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' '; }, ' ');
  while (text.size() > kMarkedPathBytesMax) text.erase(0, std::min(text.find('/', 1), text.size()));
  return {std::string(name_of(text)),
          std::move(folder),
          core::sha256(text).text().substr(0, kMarkPathDigits),
          {}};
}

std::optional<PlaylistMark> PlaylistMark::parse(std::string_view comment) {
  const auto content = take_mark_field(comment);
  if (content.size() != kMarkContentDigits) return std::nullopt;
  auto place = take_mark_field(comment);
  auto mark = of({}, comment);
  mark.content = content;
  if (place.empty()) {
    const auto extension = lower_extension(comment);
    if (extension.starts_with(".m3u") || extension == ".nsp" || comment.starts_with('/')) return mark;
  }
  if (const auto dash = place.rfind('-'); dash != std::string_view::npos) {
    mark.folder = place.substr(0, dash);
    place.remove_prefix(dash + 1);
  }
  if (place.size() != kMarkPathDigits) return std::nullopt;
  mark.path = place;
  return mark;
}

std::string PlaylistMark::text() const {
  return fmt::format("{} #{}{}{} #{}", file, folder, folder.empty() ? "" : "-", path, content);
}

bool PlaylistMark::may_be_at(std::string_view source) const {
  for (;; source.remove_prefix(source.find('/') + 1)) {
    const auto other = of({}, source);
    if (other.path == path) return true;
    if (folder.empty() || other.file != file || !source.contains('/')) return false;
  }
}

}  // namespace kadenza::rules::ingest
