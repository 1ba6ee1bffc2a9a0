// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/merge_matches.hpp"

#include <algorithm>
#include <string>
#include <unordered_set>
#include <utility>

#include <fmt/format.h>

#include "core/sha256.hpp"
#include "core/text.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::size_t kLabelBytesMax = 200;
constexpr std::size_t kCodeLength = 10;  ///< 50 bits

std::string short_label(std::string label) {
  core::truncate_utf8(label, kLabelBytesMax);
  return label;
}

std::string match_description(Source source, const Entry& entry) {
  return fmt::format("match {} {} {} {}\n{}\n{}\n{}\n{}", to_string(source), entry.disc, entry.track,
                     entry.duration.count(), entry.title, entry.artist, entry.album, entry.path);
}

std::string code_of(Source source, const Entry& entry, const core::Digest& candidate) {
  return core::sha256(match_description(source, entry) + candidate.text()).text().substr(0, kCodeLength);
}

void apply_choices(MergeRun& run, const Choices& choices) {
  const auto chosen_before = [&run](const std::string& choice) {
    return run.earlier.items.contains(journal_key(choice));
  };
  auto unknown = choices.accepted;
  unknown.insert(choices.refused.begin(), choices.refused.end());
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    Found& found = run.found[i];
    const Entry& entry = run.history.entries()[i];
    if (found.id) continue;
    for (const core::Digest& id : std::exchange(found.candidates, {})) {
      const auto code = code_of(run.source, entry, id);
      unknown.erase(code);
      if (choices.accepted.contains(code) || chosen_before("accept " + code)) {
        found.id = id;
      } else if (choices.refused.contains(code) || choices.refused.contains(Choices::kAll)) {
        run.noted.items.insert(journal_key("refuse " + code));
      } else if (run.restore || !chosen_before("refuse " + code)) {
        found.candidates.push_back(id);
      }
    }
    if (!found.id && !found.candidates.empty() && choices.accepted.contains(Choices::kAll))
      found.id = found.candidates.front();
    if (!found.id) continue;
    found.other_release = true;
    run.noted.items.insert(journal_key("accept " + code_of(run.source, entry, *found.id)));
  }
  for (const auto& code : unknown) {
    if (code != Choices::kAll) run.report.unknown_codes.push_back(code);
  }
}

/// The entries that have personal data.
std::vector<bool> used_entries(const MergeRun& run) {
  const std::unordered_set<core::SongId> queued(run.history.queue.songs.begin(),
                                                run.history.queue.songs.end());
  std::vector<bool> used;
  for (const Entry& entry : run.history.entries())
    used.push_back(entry.is_annotated() || (entry.id && queued.contains({entry.id->bytes})));
  for (const auto& playlist : run.history.playlists()) {
    for (const EntryIndex song : playlist.songs) used[song] = true;
  }
  for (const auto& bookmark : run.history.bookmarks()) used[bookmark.song] = true;
  return used;
}

/// A track whose data went to another release of the recording stays with that song while it exists, or
/// its plays would count twice. Returns the matches that this overrides.
core::Task<core::Result<std::map<std::size_t, Found>>> keep_earlier_matches(MergeRun& run) {
  std::map<std::size_t, Found> overridden;
  const auto used = used_entries(run);
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const Entry& entry = run.history.entries()[i];
    if (!used[i] || entry.kind != core::ItemKind::kSong || run.source == Source::kKadenza) continue;
    const auto key = journal_key(match_description(run.source, entry));
    if (const auto known = run.earlier.targets.find(key); known != run.earlier.targets.end()) {
      if (run.found[i].id == known->second) continue;
      const core::SongId earlier{known->second.bytes};
      const auto song = co_await run.matcher.library().song(earlier, run.deadline());
      if (!song && song.error().code != core::Errc::kNotFound) co_return std::unexpected(song.error());
      if (song) {
        overridden.emplace(i, std::exchange(run.found[i], {.id = core::Digest{song->id.bytes}}));
        continue;
      }
    }
    const bool may_improve = run.found[i].other_release || (entry.album.empty() && !entry.is_file());
    if (run.found[i].id && may_improve) run.noted.targets.emplace(key, *run.found[i].id);
  }
  co_return overridden;
}

core::Task<core::Result<void>> report_matches(MergeRun& run) {
  const auto used = used_entries(run);
  std::vector<core::ItemRef> candidates;
  std::unordered_set<Journal::Key> listed;  // a history names a song once for each album
  for (std::size_t i = 0; i < run.found.size(); ++i) {
    const Entry& entry = run.history.entries()[i];
    const Found& found = run.found[i];
    if (found.wants_hash) run.report.hash_wanted.push_back(static_cast<EntryIndex>(i));
    // Kadenza's export lists the whole library for its dates.
    const bool missed =
        entry.kind == core::ItemKind::kSong && (run.source != Source::kKadenza || !entry.added);
    if (!found.id && !used[i] && !missed) continue;
    if (entry.kind == core::ItemKind::kSong) {
      ++run.report.tracks;
      run.report.matched += found.id ? 1U : 0U;
    }
    if (found.id) continue;
    if (found.candidates.empty()) {
      if (listed.insert(journal_key(entry.label())).second && ++run.report.unmatched_count <= kListedMax)
        run.report.unmatched.push_back(short_label(entry.label()));
    } else if (listed.insert(journal_key(match_description(run.source, entry))).second &&
               ++run.report.ambiguous_count <= kListedMax) {
      const auto name =
          entry.album.empty() ? entry.label() : fmt::format("{} ({})", entry.label(), entry.album);
      run.report.ambiguous.push_back(
          {short_label(name), std::vector<std::string>(found.candidates.size()), {}});
      for (const core::Digest& id : found.candidates) {
        candidates.push_back({entry.kind, id});
        run.report.ambiguous.back().codes.push_back(code_of(run.source, entry, id));
      }
    }
  }
  KADENZA_CO_TRY(auto labels, co_await run.matcher.labels(std::move(candidates)));
  auto label = labels.begin();
  for (auto& ambiguous : run.report.ambiguous) {
    for (auto& candidate : ambiguous.candidates) candidate = short_label(std::move(*label++));
  }
  co_return core::Result<void>();
}

}  // namespace

core::Task<core::Result<std::map<std::size_t, Found>>> settle_matches(MergeRun& run, const Choices& choices) {
  apply_choices(run, choices);
  KADENZA_CO_TRY(auto overridden, co_await keep_earlier_matches(run));
  KADENZA_CO_TRY_VOID(co_await report_matches(run));
  co_return overridden;
}

}  // namespace kadenza::rules::importing
