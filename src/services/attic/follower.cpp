// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/attic/follower.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/log.hpp"
#include "services/attic/retention.hpp"
#include "services/file_lists/shards.hpp"
#include "services/folders/history/past.hpp"
#include "services/folders/scanning/skipped_files.hpp"

namespace kadenza::services::attic {
namespace {

constexpr auto kListTimeout = std::chrono::minutes(10);

/// What a revision knows.
struct Revision {
  folders::Purges purges;
  core::WallTime now;
  bool tidy = false, is_listed = false;
  std::vector<std::uint64_t> listed = {}, open = {};  ///< the keys of the list's versions, sorted
  bool is_whole = false;

  bool is_purged(const Follower::Version& version) const {
    return !std::ranges::binary_search(listed, version.key()) && purges.covers(version);
  }

  bool revise(blobs::StoreState& store, Follower::Version& version, core::WallTime lost) const {
    if (is_purged(version)) return false;
    if (!tidy) return true;
    if (is_whole && version.is_open() != std::ranges::binary_search(open, version.key()))
      version.until = version.is_open() ? now : core::WallTime();
    if (is_listed && (version.is_open() || std::ranges::binary_search(listed, version.key()))) return true;
    // A forgotten folder's versions never end. They, and those without bytes, go once a later one has left
    // the attic.
    const auto end = version.is_open() ? lost : version.until;
    if ((version.is_open() || version.size == 0) && lost <= version.until) return true;
    // An eviction is recorded by its file's lines.
    return now - end < file_lists::kVersionLifetime || has_bytes(store, version.hash) ||
           store.attic().was_evicted(version.hash);
  }
};

}  // namespace

core::Task<core::Result<void>> Follower::describe(rules::journal::About about) {
  if (about == about_) co_return core::Result<void>();
  KADENZA_CO_TRY_VOID(co_await parts_.on_disk(
      [about](blobs::StoreState& store) { return JournalFile::describe(store.path(), about); }));
  if (about.purged) versions_.clear();  // in case the folder returns
  about_ = std::move(about);
  co_return core::Result<void>();
}

core::Task<core::Result<void>> Follower::follow(bool ask) {
  if (about_.purged) co_return core::Result<void>();
  core::Result<void> repaired;
  if (ask) repaired = co_await repair_files();
  const std::string name(folders::kErasedDocument);
  const auto erased = co_await parts_.read_changed(name, versions_[name], ask);
  if (erased) purges_.merge_erased_files(*erased);
  must_purge_ |= erased.has_value();
  KADENZA_CO_TRY_VOID(co_await follow_shards(folders::purges_name(about_.id), Source::kPurges, ask));
  auto followed = co_await follow_shards(file_lists::index_name(about_.id), Source::kFiles, ask);
  if (followed)
    followed = co_await follow_shards(file_lists::versions_index(about_.id), Source::kVersions, ask);
  if (must_purge_) KADENZA_CO_TRY_VOID(co_await revise(false));
  co_return repaired ? followed : repaired;
}

/// The list restores only the versions that it still has, so lost lines limit how far back the journal
/// reaches.
core::Task<core::Result<void>> Follower::repair_files() {
  if (about_.root.empty()) co_return core::Result<void>();  // it has not been described yet
  KADENZA_CO_TRY(const bool has_lost_lines, co_await parts_.on_disk([file = file_](blobs::StoreState& store) {
    return file->take_loss(store.path());
  }));
  if (has_lost_lines) {
    core::log::warn("the journal of the folder {} has lost lines; writing them again", about_.id);
    reread_list();
    const core::WallTime now = parts_.clock.wall_now();
    const core::WallTime listed_from = now - file_lists::kVersionLifetime;
    if (const auto reach = is_listed ? listed_from : now; reach > about_.began)
      about_.lost = std::max(about_.lost, reach);
  }
  co_return co_await parts_.on_disk(
      [about = about_](blobs::StoreState& store) { return JournalFile::describe(store.path(), about); });
}

void Follower::reread_list() {
  std::erase_if(versions_, [this](const auto& entry) {
    return entry.first.starts_with(file_lists::index_name(about_.id)) ||
           entry.first.starts_with(file_lists::versions_index(about_.id));
  });
}

core::Task<core::Result<void>> Follower::follow_shards(std::string index, Source source, bool ask) {
  const auto changed = co_await parts_.read_changed(index, versions_[index], ask);
  if (changed && source == Source::kFiles) must_purge_ |= purges_.set_erased_paths(*changed);
  if (changed) shards_[index] = file_lists::shard_count(*changed);
  for (std::uint32_t number = 1; number <= shards_[index]; ++number) {
    const auto name = fmt::format("{}/{}", index, number);
    auto version = versions_[name];
    const auto shard = co_await parts_.read_changed(name, version, ask);
    if (!shard) continue;
    must_purge_ |= source == Source::kPurges || lists_purged_;
    if (source == Source::kPurges) {
      purges_.merge_shard(*shard);
    } else {
      KADENZA_CO_TRY_VOID(co_await add(lines_of(*shard, source), source == Source::kFiles));
    }
    versions_[name] = version;
  }
  co_return core::Result<void>();
}

std::vector<Follower::Version> Follower::lines_of(const listeners::Document& shard, Source source) const {
  std::vector<Version> lines;
  const auto oldest = parts_.clock.wall_now() - file_lists::kVersionLifetime;  // that revise() would keep
  for (const auto& [key, entry] : shard.fields.entries()) {
    if (!entry.value) continue;
    if (source == Source::kFiles) {
      if (const auto file = rules::ingest::decode_known_file(*entry.value))
        std::ranges::move(folders::journal_lines(key, *file, true), std::back_inserter(lines));
    } else if (const auto old = file_lists::decode_version(*entry.value); old && old->file.until > oldest) {
      std::ranges::move(folders::journal_lines(old->path, old->file, false), std::back_inserter(lines));
    }
  }
  return lines;
}

core::Task<core::Result<void>> Follower::add_guessed(std::vector<Version> lines) {
  std::erase_if(lines, [this](Version line) {
    line.since = {};
    return purges_.covers(line);
  });
  return add(std::move(lines), false);
}

core::Task<core::Result<void>> Follower::add(std::vector<Version> lines, bool are_listed) {
  const auto is_purged = [this](const Version& line) { return purges_.covers(line); };
  if (are_listed) {
    lists_purged_ |= std::ranges::any_of(lines, is_purged);
  } else {
    std::erase_if(lines, is_purged);
  }
  if (lines.empty() || about_.purged) co_return core::Result<void>();
  co_return co_await parts_.on_disk([file = file_, lines = std::move(lines)](blobs::StoreState& store) {
    return file->append(store.path(), lines);
  });
}

core::Task<core::Result<void>> Follower::revise(bool tidy) {
  Revision revision{purges_, parts_.clock.wall_now(), tidy, is_listed};
  bool lists_purged = false;
  const file_lists::FileVisitor note = [&](const std::string& key, const rules::ingest::KnownFile& file) {
    for (const Version& line : folders::journal_lines(key, file, true)) {
      revision.listed.push_back(line.key());
      if (line.is_open()) revision.open.push_back(line.key());
      lists_purged |= purges_.covers(line);
    }
  };
  if (is_listed) {
    KADENZA_CO_TRY(revision.is_whole, co_await file_lists::visit_files(parts_.documents, about_.id, note,
                                                                       parts_.clock.now() + kListTimeout));
  }
  revision.is_whole &= !revision.listed.empty();  // forgetting empties the list
  auto apply = [file = file_, known = std::move(revision),
                about = about_](blobs::StoreState& store) mutable -> core::Result<void> {
    std::ranges::sort(known.listed);
    std::ranges::sort(known.open);
    // The bytes go first, since only the lines lead to them.
    KADENZA_TRY(const auto purged, named_only_by(store, about.id, [&](const Version& one) {
                  return about.purged || known.is_purged(one);
                }));
    KADENZA_TRY_VOID(remove_files(store, purged, "purged"));
    return file->rewrite(store.path(),
                         [&](Version& one) { return !about.purged && known.revise(store, one, about.lost); });
  };
  KADENZA_CO_TRY_VOID(co_await parts_.on_disk(std::move(apply)));
  must_purge_ = false;
  lists_purged_ = lists_purged;
  if (tidy) reread_list();  // which restores damaged lines
  co_return core::Result<void>();
}

}  // namespace kadenza::services::attic
