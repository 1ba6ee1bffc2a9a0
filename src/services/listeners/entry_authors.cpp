// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/entry_authors.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace kadenza::services::listeners {
namespace {

constexpr std::string_view kAuthorField = "by/";
constexpr std::size_t kAuthorMarkersMax = 1'000;
constexpr std::size_t kAuthorTimeAt = kAuthorField.size() + 16;

std::string author_field(crdt::Stamp entry) {
  return fmt::format("{}{:016x}{:016x}", kAuthorField, entry.writer, entry.time);
}

/// Oldest first, so that their entries lose their author and never get a wrong one.
void drop_surplus_markers(Document& playlist, const NextStamp& next) {
  std::vector<std::pair<std::string, std::string>> by_time;
  for (const auto& [key, field] : playlist.fields.entries()) {
    if (field.value && key.starts_with(kAuthorField) && key.size() > kAuthorTimeAt)
      by_time.emplace_back(key.substr(kAuthorTimeAt), key);
  }
  std::ranges::sort(by_time);
  for (std::size_t i = 0; i + kAuthorMarkersMax < by_time.size(); ++i)
    playlist.fields.remove(by_time[i].second, next());
}

}  // namespace

std::string entry_author(const Document& playlist, crdt::Stamp entry) {
  const auto key = author_field(entry);
  auto marker = playlist.fields.entries().upper_bound(key);
  if (marker == playlist.fields.entries().begin()) return {};
  --marker;
  if (!marker->first.starts_with(std::string_view(key).substr(0, kAuthorTimeAt))) return {};
  return marker->second.value.value_or("");
}

void set_entry_authors(Document& playlist, const std::map<crdt::Stamp, std::string>& authors,
                       const NextStamp& next) {
  for (const auto& [entry, author] : authors) {
    if (entry_author(playlist, entry) != author) playlist.fields.put(author_field(entry), author, next());
  }
  drop_surplus_markers(playlist, next);
}

}  // namespace kadenza::services::listeners
