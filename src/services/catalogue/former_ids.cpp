// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/catalogue/former_ids.hpp"

#include <algorithm>
#include <sstream>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/row_version.hpp"

namespace kadenza::services::catalogue {
namespace {

constexpr std::string_view kFormerIdsPrefix = "ids.";
constexpr std::size_t kFormerIdsMax = 32;

std::vector<const core::Amendment*> former_id_entries(const core::Song& row) {
  std::vector<const core::Amendment*> entries;
  for (const auto& amendment : core::amendments_of(row)) {
    if (amendment.field.starts_with(kFormerIdsPrefix) &&
        core::find_amendment(row, amendment.field) == &amendment)
      entries.push_back(&amendment);
  }
  return entries;
}

}  // namespace

GroupIds group_ids(const core::Tags& tags) {
  const auto album = core::album_id(tags.listed_artist(), tags.qualified_album());
  GroupIds ids{tags.album.empty() ? 0 : short_hash({album.bytes}),
               short_hash({core::artist_id(tags.listed_artist()).bytes})};
  for (const auto& name : tags.credited_artists()) ids.push_back(short_hash({core::artist_id(name).bytes}));
  return ids;
}

std::vector<GroupIds> former_ids(const core::Song& row) {
  std::vector<GroupIds> all;
  for (const auto* entry : former_id_entries(row)) {
    auto& ids = all.emplace_back();
    std::istringstream words(entry->value);
    for (std::uint64_t id = 0; words >> std::hex >> id;) ids.push_back(id);
  }
  return all;
}

std::optional<core::Amendment> former_ids_amendment(const core::Song& row, const core::Tags& tags,
                                                    core::WallTime now) {
  const auto ids = group_ids(tags);
  const auto known = former_ids(row);
  if (ids == group_ids(core::as_stored(row).tags) || std::ranges::contains(known, ids)) return std::nullopt;
  const auto value = fmt::format("{:x}", fmt::join(ids, " "));
  const auto entries = former_id_entries(row);
  const auto field = entries.size() < kFormerIdsMax
                         ? fmt::format("{}{:x}", kFormerIdsPrefix, short_hash(core::sha256(value)))
                         : std::ranges::min(entries, {}, &core::Amendment::stamp)->field;
  return core::next_amendment(row, field, value, now);
}

}  // namespace kadenza::services::catalogue
