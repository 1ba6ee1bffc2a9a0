// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/playlist_targets.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "rules/importing/navidrome_ids.hpp"
#include "rules/ingest/playlist_files.hpp"
#include "rules/ingest/playlist_mark.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::importing {
namespace {

Journal::Key target_key(const std::string& label, std::size_t ordinal) {
  return journal_key(fmt::format("{} {}", label, ordinal));
}

std::string with_slashes(std::string path) {
  std::ranges::replace(path, '\\', '/');
  return path;
}

std::string file_name_key(const std::string& path) {
  return ingest::path_key(std::string(ingest::name_of(with_slashes(path))));
}

}  // namespace

PlaylistTargets::PlaylistTargets(MergeRun& run) : run_(run) {
  std::set<Labels> all;
  for (const auto& saved : run.history.playlists()) {
    if (const auto id = exported_id(saved)) reserved_.insert(*id);
    all.insert(labels_of(saved, saved.name, false));
    if (!saved.rules.empty()) all.insert(labels_of(saved, saved.name, true));
    ++file_names_[file_name_key(saved.file)];
  }
  for (const auto& labels : all) {
    for (std::size_t ordinal = 0; const auto id = earlier_target(labels, ordinal); ++ordinal)
      reserved_.insert(*id);
  }
}

void PlaylistTargets::set_playlists(std::vector<core::PlaylistInfo> playlists) {
  unclaimed_ = std::move(playlists);
  std::erase_if(unclaimed_, [](const auto& info) { return !info.owned; });
  // Playlists of one name were created in the order of the file.
  std::ranges::stable_sort(unclaimed_, {}, &core::PlaylistInfo::created);
  for (const auto& info : unclaimed_) owned_.emplace(info.id, info.smart);
  std::erase_if(unclaimed_, [this](const auto& info) { return reserved_.contains(info.id); });
}

std::optional<core::PlaylistId> PlaylistTargets::exported_id(const SavedPlaylist& saved) const {
  return run_.source == Source::kKadenza ? core::PlaylistId::parse(saved.key) : std::nullopt;
}

/// A playlist is known by its id if the source has ids, in every form that Navidrome may give that id.
PlaylistTargets::Labels PlaylistTargets::labels_of(const SavedPlaylist& saved, const std::string& name,
                                                   bool smart) const {
  const auto prefix = fmt::format("{} {}", smart ? "smart" : "playlist", to_string(run_.source));
  if (saved.key.empty()) return {prefix + " name " + name};
  Labels labels{prefix + " id " + saved.key};
  const auto id = saved.key.substr(0, saved.key.find(' '));  // a server's address may follow
  for (const auto& form : navidrome_id_forms(id))
    labels.push_back(fmt::format("{} id {}{}", prefix, form, saved.key.substr(id.size())));
  return labels;
}

std::optional<core::PlaylistId> PlaylistTargets::earlier_target(const Labels& labels,
                                                                std::size_t ordinal) const {
  for (const auto& label : labels) {
    const auto known = run_.earlier.targets.find(target_key(label, ordinal));
    if (known != run_.earlier.targets.end()) return core::PlaylistId{known->second.bytes};
  }
  return std::nullopt;
}

/// Every album may have its "playlist.m3u", so without the path a file name must be unique on both sides.
std::vector<core::PlaylistInfo>::iterator PlaylistTargets::made_of_file(const SavedPlaylist& saved) {
  if (saved.file.empty()) return unclaimed_.end();
  const auto path = with_slashes(saved.file), name = file_name_key(path);
  std::vector<std::vector<core::PlaylistInfo>::iterator> at_path, of_name;
  for (auto info = unclaimed_.begin(); info != unclaimed_.end(); ++info) {
    const auto mark = ingest::PlaylistMark::parse(info->comment);
    if (!mark || info->smart == saved.rules.empty() || file_name_key(mark->file) != name) continue;
    of_name.push_back(info);
    if (mark->may_be_at(path)) at_path.push_back(info);
  }
  if (at_path.size() == 1) return at_path.front();
  return of_name.size() == 1 && file_names_[name] == 1 ? of_name.front() : unclaimed_.end();
}

PlaylistTargets::Target PlaylistTargets::claim(const SavedPlaylist& saved, const std::string& name) {
  const bool has_rules = !saved.rules.empty();
  const auto labels = labels_of(saved, name, has_rules);
  const auto ordinal = namesakes_[labels.front()]++;
  Target target{.former = earlier_target(labels, ordinal)};
  for (const auto& label : labels) target.keys.push_back(target_key(label, ordinal));
  if (const auto id = exported_id(saved); id && ordinal == 0 && (!target.former || owned_.contains(*id)))
    target.former = id;
  const auto own = target.former ? owned_.find(*target.former) : owned_.end();
  const bool exists = own != owned_.end() && own->second == has_rules;
  if (target.former && (exists || (!run_.restore && run_.source != Source::kKadenza))) {
    target.id = target.former;
    target.removed = !exists;
    run_.left_removed += target.removed ? 1U : 0U;
    playlist_ids_.emplace(saved.key, *target.id);
    for (const auto key : target.keys) {
      if (!run_.earlier.targets.contains(key))
        run_.noted.targets.emplace(key, core::Digest{target.id->bytes});
    }
    return target;
  }
  const bool keep_private = run_.source != Source::kKadenza && saved.visibility == core::Visibility::kPrivate;
  const auto is_namesake = [&](const core::PlaylistInfo& info) {
    if (keep_private && info.visibility != core::Visibility::kPrivate) return false;
    // Sources without ids come a file at a time, so the playlist that has the claim may be in another.
    if (saved.key.empty() && run_.earlier.items.contains(claim_key(info.id))) return false;
    return info.name == name && info.smart == has_rules;
  };
  auto same = made_of_file(saved);
  if (same == unclaimed_.end()) same = std::ranges::find_if(unclaimed_, is_namesake);
  if (same == unclaimed_.end()) return target;
  if (run_.source != Source::kKadenza && ingest::PlaylistMark::parse(same->comment))
    target.from_folder = *same;
  target.id = same->id;
  note(saved, target, same->id);
  unclaimed_.erase(same);
  return target;
}

Journal::Key PlaylistTargets::claim_key(const core::PlaylistId& id) const {
  return journal_key(fmt::format("claim {} {}", to_string(run_.source), id.text()));
}

void PlaylistTargets::note(const SavedPlaylist& saved, const Target& target, const core::PlaylistId& id) {
  playlist_ids_.emplace(saved.key, id);
  if (target.former && !owned_.contains(*target.former)) recreated_.emplace(target.former->text(), id);
  reserved_.insert(id);
  for (const auto key : target.keys) run_.noted.targets.emplace(key, core::Digest{id.bytes});
  if (saved.key.empty()) run_.noted.items.insert(claim_key(id));
}

}  // namespace kadenza::rules::importing
