// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/play_transfer.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "services/listeners/annotation_cache.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::listeners {
namespace {

using Successors = std::map<core::SongId, core::SongId>;

/// A play stays in its segment, so it moves atomically, and PlayWriter still finds it by its time.
core::Result<void> rename_plays(const std::vector<core::Play>& plays, const Successors& successors,
                                Document& segment, const NextStamp& next) {
  bool changed = false;
  for (const core::Play& play : plays) {
    if (segment.fields.find(play_field(play)) == nullptr) continue;
    remove_field(segment, play_field(play), next);
    segment.fields.put(play_field({successors.at(play.song), play.time}), {}, next());
    changed = true;
  }
  if (!changed) return core::fail(core::Errc::kConflict, "the plays are in other segments");
  return {};
}

void remove_base_counts(const Successors& successors, Document& part, const NextStamp& next) {
  std::vector<std::string> moved;
  for (const auto& [field, entry] : part.fields.entries()) {
    const auto count = entry.value ? count_from(field) : std::nullopt;
    if (count && successors.contains(count->song)) moved.push_back(field);
  }
  for (const std::string& field : moved) remove_field(part, field, next);
}

}  // namespace

core::Task<core::Result<void>> transfer_plays(PlayStorage storage, core::Principal who,
                                              const core::Annotations& current, const Successors& successors,
                                              core::Deadline deadline) {
  AnnotationCache::Changes changes;
  std::vector<core::BaseCount> counts;
  for (const auto& [from, to] : successors) {
    const auto count = current.base_count(from);
    if (count == core::BaseCount{from}) continue;
    counts.emplace_back(count).song = to;
    changes[count_part(from)] = [&successors](Document& part, const NextStamp& next) {
      remove_base_counts(successors, part, next);
      return core::Result<void>();
    };
  }
  if (!counts.empty())
    KADENZA_CO_TRY_VOID(co_await storage.listeners.add_base_counts(who, std::move(counts), deadline));

  std::map<std::string, std::vector<core::Play>> months;
  for (const core::Play& play : current.history(0, SIZE_MAX)) {
    if (successors.contains(play.song)) months[play_part(play.time)].push_back(play);
  }
  if (months.empty() && changes.empty()) co_return core::Result<void>();
  KADENZA_CO_TRY(const auto head, co_await storage.store.read(user_document("annotations", who), deadline));
  if (!head.complete) co_return unproven();
  for (const auto& month : months) {
    for (const auto& part : head.document.fields.entries()) {
      if (!part.first.starts_with(month.first)) continue;
      changes[part.first] = [&month, &successors](Document& segment, const NextStamp& next) {
        return rename_plays(month.second, successors, segment, next);
      };
    }
  }
  // The cache of `listeners` learns of this from the head, as it does of another node's edit.
  AnnotationCache writer(storage.store, storage.library, storage.clock);
  co_return co_await writer.edit(std::move(who), std::move(changes), deadline);
}

}  // namespace kadenza::services::listeners
