// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/removal_risks.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace kadenza::distributed::enrolment {
namespace {

constexpr std::size_t kExamplesMax = 5;

using Risk = std::optional<core::Message>;

std::string examples(std::vector<std::string> names, std::uint64_t total) {
  names.resize(std::min(names.size(), kExamplesMax));
  if (names.size() < total) names.emplace_back("…");
  return fmt::format("{}", fmt::join(names, ", "));
}

Risk song_risk(const RemovalFacts& facts) {
  if (!facts.songs) {
    return core::message("removal_songs_unknown", "The songs that only it stores could not be counted ({}).",
                         facts.songs.error().detail);
  }
  if (facts.songs->count == 0) return std::nullopt;
  std::vector<std::string> titles;
  for (const auto& song : facts.songs->names) titles.push_back("“" + song.title + "”");
  return core::message(
      "removal_loses_songs",
      "Songs that no other online node is known to store: {} ({}). To keep them, run “kadenza "
      "node drain” on that node first.",
      facts.songs->count, examples(std::move(titles), facts.songs->count));
}

Risk held_file_risk(const RemovalFacts& facts) {
  if (facts.held_files == 0) return std::nullopt;
  return core::message("removal_loses_files",
                       "Alternates, files of library folders and files in the trash that no other online "
                       "node can read: {}. To keep them, run “kadenza node drain” on that node first.",
                       facts.held_files);
}

Risk document_risk(const RemovalFacts& facts) {
  const auto found = facts.online.find(facts.member.id);
  if (found == facts.online.end() || found->second == 0) return std::nullopt;
  return core::message("removal_loses_documents",
                       "Playlists and other personal data that no other node has yet: {}. To keep them, wait "
                       "or run “kadenza node drain” on that node.",
                       found->second);
}

/// Two sides of a partition could remove each other; only one of them can have a majority.
Risk partition_risk(const RemovalFacts& facts) {
  std::size_t storing = 0;
  std::vector<std::string> offline;
  for (const Member& member : facts.members) {
    if (!member.stores) continue;
    ++storing;
    if (!facts.online.contains(member.id)) offline.push_back(member.name);
  }
  if (offline.empty() || 2 * offline.size() < storing) return std::nullopt;
  return core::message("removal_without_majority",
                       "No majority of the {} storing nodes is online (offline: {}). Check that this node is "
                       "not the one that is cut off.",
                       storing, examples(offline, offline.size()));
}

Risk web_authority_risk(const RemovalFacts& facts) {
  const Member* owner = web_authority_owner(facts.members);
  std::optional<core::Digest> installed = facts.web_root;
  if (owner != nullptr && owner->id == facts.member.id) installed = owner->web_authority;
  std::vector<Member> others = facts.members;
  std::erase_if(others, [&](const Member& member) { return member.id == facts.member.id; });
  const Member* heir = web_authority_owner(others);
  if (!installed || (heir != nullptr && heir->web_authority == installed)) return std::nullopt;
  return core::message(
      "removal_changes_web_authority",
      "The other nodes have not copied its web authority, so every device would have to install "
      "a new certificate (kadenza cluster ca). To avoid that, first run all nodes with this "
      "release.");
}

}  // namespace

core::Result<void> check_removal(const RemovalFacts& facts) {
  Risk all;
  for (const Risk& risk : {song_risk(facts), held_file_risk(facts), document_risk(facts),
                           partition_risk(facts), web_authority_risk(facts)}) {
    if (risk) all = all ? core::message("removal_risks", "{} {}", *all, *risk) : *risk;
  }
  if (!all) return {};
  return core::fail(core::Errc::kConflict,
                    core::message("removal_unconfirmed",
                                  "{} was not removed. {} Removal is final; to remove it anyway, add --yes.",
                                  facts.member.name, *all));
}

}  // namespace kadenza::distributed::enrolment
