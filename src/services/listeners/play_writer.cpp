// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/play_writer.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "services/listeners/fields.hpp"

namespace kadenza::services::listeners {

/// One month's part of a write.
struct PlayWriter::Month {
  std::vector<core::Play> pending;
  std::size_t segment = 0;
  std::size_t before = 0;  ///< plays in the segments before it
  Times full;              ///< set by store_in() if the segment is full

  std::string part() const { return play_part(pending.front().time, segment); }

  void pass(const std::vector<core::WallTime>& times) {
    before += times.size();
    ++segment;
  }

  /// Takes from `pending` what belongs in this segment, and declines if that is nothing.
  core::Result<void> store_in(Document& document, const NextStamp& next) {
    const auto& fields = document.fields.entries();
    const auto size = count_fields(document);
    if (size < kSegmentPlays) {
      for (const auto& play : std::exchange(pending, {})) document.fields.put(play_field(play), {}, next());
      const auto grown = count_fields(document);
      if (grown == size || before + grown <= core::kPlaysPerMonthMax) return {};
      return over_limit(core::kPlaysPerMonthMax, "plays per user and month");
    }
    std::vector<core::WallTime> times;
    times.reserve(size);
    for (const auto& field : fields) {
      if (field.second.value) times.push_back(time_from(field.first));
    }
    full = std::make_shared<const std::vector<core::WallTime>>(std::move(times));
    // A play that is here is written again: the first attempt may have missed the quorum or the head.
    const auto is_here = [&](const core::Play& play) { return fields.contains(play_field(play)); };
    if (std::erase_if(pending, is_here) > 0) return {};
    return core::fail(core::Errc::kConflict, "the segment is full");
  }
};

void PlayWriter::skip_full_segments(Month& month, const core::Principal& who) {
  while (const auto times = full_.get(user_document(month.part(), who))) {
    const auto may_have = [&](const core::Play& play) {
      return std::ranges::binary_search(**times, play.time);
    };
    if (std::ranges::any_of(month.pending, may_have)) return;
    month.pass(**times);
  }
}

core::Task<core::Result<void>> PlayWriter::write(core::Principal who, std::vector<core::Play> plays,
                                                 core::Deadline deadline) {
  std::map<std::string, Month> months;
  for (const auto& play : plays) months[play_part(play.time)].pending.push_back(play);
  while (!months.empty()) {
    std::map<std::string, Month*> by_part;
    AnnotationCache::Changes changes;
    for (auto& entry : months) {
      auto& month = entry.second;
      skip_full_segments(month, who);
      by_part[month.part()] = &month;
      changes[month.part()] = [&month](Document& document, const NextStamp& next) {
        return month.store_in(document, next);
      };
    }
    KADENZA_CO_TRY_VOID(co_await annotations_.edit(who, std::move(changes), deadline));
    for (const auto& [part, month] : by_part) {
      const auto times = std::exchange(month->full, nullptr);
      if (!times) continue;
      full_.put(user_document(part, who), times, times->size());
      month->pass(*times);
    }
    std::erase_if(months, [](const auto& entry) { return entry.second.pending.empty(); });
  }
  co_return core::Result<void>();
}

}  // namespace kadenza::services::listeners
