// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/annotation_cache.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/planted_bugs.hpp"
#include "services/documents/codec.hpp"
#include "services/listeners/fields.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::listeners {
namespace {

using core::Result;
using core::Task;

constexpr auto kFreshFor = std::chrono::seconds(1);
constexpr auto kRetryAfter = std::chrono::seconds(10);
/// A list waits no longer for its annotations.
constexpr auto kRefreshTimeout = std::chrono::seconds(3);
/// Picks up changes whose writer failed before stamping the head, and songs that moved to other albums.
constexpr auto kReloadAfter = std::chrono::minutes(10);
/// The same for a user's own lists.
constexpr auto kReloadCurrentAfter = std::chrono::seconds(30);
constexpr auto kReloadUnsettledAfter = std::chrono::seconds(5);
constexpr auto kUnsettledFor = std::chrono::minutes(5);
/// An edit has stamped the head by then, or never will.
constexpr auto kEditTimeMax = std::chrono::minutes(1);

std::string head_name(const core::Principal& who) {
  return user_document("annotations", who);
}

/// Whether a write that `before` lacked may have lost against `stamp`.
bool may_hide_a_write(const crdt::Stamp& stamp, const Document& before, const Document& after) {
  return std::ranges::any_of(after.writes.times(), [&](const auto& last) {
    const crdt::Writer writer = last.first;
    return writer != stamp.writer && !before.writes.covers({last.second, writer}) &&
           !before.writes.covers({stamp.time, writer});
  });
}

}  // namespace

std::shared_ptr<AnnotationCache::User> AnnotationCache::user_of(const core::Principal& who) {
  const auto key = head_name(who);
  const std::lock_guard lock(creation_mutex_);
  if (auto user = users_.get(key)) return std::move(*user);
  auto user = std::make_shared<User>();
  users_.put(key, user);
  return user;
}

Task<AnnotationCache::Snapshot> AnnotationCache::recent(core::Principal who, core::Deadline deadline) {
  const auto user = user_of(who);
  const auto now = clock_.now();
  bool fresh = false;
  {
    const std::lock_guard lock(user->mutex);
    fresh = now < user->fresh_until;
    // Under steady load, one request checks and the others go on.
    if (!fresh && !user->extended && now - kFreshFor < user->fresh_until) {
      user->fresh_until += kFreshFor;
      user->extended = true;
    }
  }
  const auto by = std::min<core::Deadline>(deadline, now + kRefreshTimeout);
  if (!fresh) (void)co_await refresh(who, *user, kReloadAfter, by);
  co_return snapshot_of(*user);
}

Task<Result<AnnotationCache::Current>> AnnotationCache::current(core::Principal who, bool complete,
                                                                core::Deadline deadline) {
  const auto user = user_of(who);
  const core::Duration age_max = complete ? core::Duration::zero() : kReloadCurrentAfter;
  const auto refreshed = co_await refresh(who, *user, age_max, deadline);
  Current found{snapshot_of(*user), refreshed.value_or(false)};
  if (found.complete) co_return found;
  const auto marks = found.snapshot->mark_count();
  const bool empty = marks.stars + marks.ratings + marks.base_counts + found.snapshot->play_count() == 0;
  const std::lock_guard lock(user->mutex);
  if (complete || empty || !user->known)
    co_return refreshed ? unproven() : std::unexpected(refreshed.error());
  who.receipt.note_stale();
  co_return found;
}

std::vector<AnnotationCache::Stale> AnnotationCache::take_head(User& user, Store::Read& head,
                                                               core::Duration age_max, core::Instant now) {
  if (!head.complete && user.head) {
    head.document.merge(*user.head);
    head.partial = false;
  }
  std::vector<Stale> stale;
  for (const auto& [name, entry] : head.document.fields.entries()) {
    const auto found = user.parts.find(name);
    if (found != user.parts.end()) {
      auto& loaded = found->second;
      if (user.head && may_hide_a_write(entry.stamp, *user.head, head.document)) loaded.version.reset();
      if (loaded.version != entry.stamp) loaded.unsettled_until = now + kUnsettledFor;
      const bool unsettled = loaded.at < loaded.unsettled_until;
      const auto age = now - loaded.at;
      const bool old = age >= age_max || (unsettled && age >= kReloadUnsettledAfter);
      // Without a complete head, reading every part again would only wait for the same nodes.
      if (loaded.version == entry.stamp && (!head.complete || (loaded.complete && !old))) continue;
    }
    stale.push_back({name, entry.stamp});
  }
  // No other node shows a part whose edit failed before it reached the head.
  const auto is_orphan = [&](const auto& part) {
    if (head.document.removed) return true;  // the account has been erased
    return head.document.fields.find(part.first) == nullptr && now - part.second.at > kEditTimeMax;
  };
  if (head.complete && std::erase_if(user.parts, is_orphan) > 0) {
    user.snapshot = nullptr;
    user.play_totals = nullptr;
  }
  if (!head.partial) user.head = head.document;
  return stale;
}

Task<Result<bool>> AnnotationCache::refresh(core::Principal who, User& user, core::Duration age_max,
                                            core::Deadline deadline) {
  const auto began = clock_.now();
  auto head = co_await store_.read(head_name(who), deadline);
  std::vector<Stale> stale;
  if (head) {
    const std::lock_guard lock(user.mutex);
    stale = take_head(user, *head, age_max, began);
  }
  bool complete = head && head->complete;
  IndexedJob load = [&](std::size_t index) -> Task<Result<void>> {
    const auto& part = stale[index];
    KADENZA_CO_TRY(auto read, co_await store_.read(user_document(part.name, who), deadline));
    complete &= read.complete;
    // A part is written before the head lists it, so a replica without it knows no earlier state either.
    read.partial |= !read.complete && read.document == Document();
    co_return co_await install(user, part.name, std::move(read), part.version, began, deadline);
  };
  auto loaded = co_await in_parallel(stale.size(), std::move(load));
  if (!head) loaded = std::unexpected(head.error());

  const std::lock_guard lock(user.mutex);
  user.extended = false;
  user.fresh_until = loaded && complete ? began + kFreshFor : clock_.now() + kRetryAfter;
  if (!loaded) co_return std::unexpected(loaded.error());
  const auto is_partial = [](const auto& part) { return part.second.partial; };
  user.known |= !head->partial && std::ranges::none_of(user.parts, is_partial);
  co_return complete;
}

Task<Result<void>> AnnotationCache::decode(Loaded& loaded, std::string name, const Document& document,
                                           core::Deadline deadline) {
  auto earlier = loaded.part;
  if (is_tally_part(name) && (!earlier || clock_.now() - loaded.credited >= kReloadAfter)) {
    const auto totals = co_await library_.totals(deadline);
    const std::uint64_t version = totals ? totals->version : 0;
    if (version == 0 || version != loaded.library_version) earlier = nullptr;
    loaded.library_version = version;
    loaded.credited = clock_.now();
  }
  auto state = documents::encode(document);
  if (earlier && *loaded.state == state) co_return Result<void>();
  KADENZA_CO_TRY(auto part, co_await decode_part(name, document, earlier, library_, deadline));
  loaded.part = std::make_shared<const Part>(std::move(part));
  loaded.state = std::make_shared<const std::string>(std::move(state));
  co_return Result<void>();
}

Task<Result<void>> AnnotationCache::install(User& user, std::string name, Store::Read read,
                                            std::optional<crdt::Stamp> version, core::Instant began,
                                            core::Deadline deadline) {
  const auto installed = [&] {
    const auto found = user.parts.find(name);
    return found != user.parts.end() ? found->second : Loaded();
  };
  while (true) {
    Loaded loaded;
    {
      const std::lock_guard lock(user.mutex);
      loaded = installed();
    }
    const auto before = loaded.state;
    if (before && (!read.complete || began <= loaded.at)) {
      KADENZA_CO_TRY(const auto earlier, documents::decode(*before));
      read.document.merge(earlier);
    }
    KADENZA_CO_TRY_VOID(co_await decode(loaded, name, read.document, deadline));
    const bool changed = loaded.state != before;
    const std::lock_guard lock(user.mutex);
    const auto meanwhile = installed();
    if (meanwhile.state != before) continue;
    loaded.at = clock_.now();
    loaded.unsettled_until = before ? meanwhile.unsettled_until : loaded.at + kReloadUnsettledAfter;
    // The head has arrived before its part.
    if (read.document == Document()) loaded.unsettled_until = loaded.at + kUnsettledFor;
    loaded.version = version;
    loaded.complete = read.complete;
    loaded.partial &= read.partial;
    user.parts[name] = std::move(loaded);
    if (changed) user.snapshot = nullptr;
    if (changed && is_tally_part(name) && name != user.active) {
      user.active = name;
      user.play_totals = nullptr;
    }
    co_return Result<void>();
  }
}

std::optional<Document> AnnotationCache::remembered_part(User& user, const std::string& name) {
  const std::lock_guard lock(user.mutex);
  const auto found = user.parts.find(name);
  if (found == user.parts.end()) {
    if (user.head && user.head->fields.find(name) == nullptr) return Document();
    return std::nullopt;
  }
  if (found->second.partial) return std::nullopt;
  auto document = documents::decode(*found->second.state);
  return document ? std::optional(std::move(*document)) : std::nullopt;
}

AnnotationCache::Snapshot AnnotationCache::snapshot_of(User& user) {
  const std::lock_guard lock(user.mutex);
  if (user.snapshot) return user.snapshot;
  Parts parts;
  for (const auto& [name, loaded] : user.parts) parts.emplace(name, loaded.part);
  if (!user.play_totals) user.play_totals = play_totals(parts, user.active);
  user.snapshot = make_snapshot(parts, user.play_totals, user.active);
  return user.snapshot;
}

Task<Result<void>> AnnotationCache::edit(core::Principal who, Changes changes, core::Deadline deadline) {
  const auto user = user_of(who);
  const std::vector<std::pair<std::string, Store::Change>> edits(changes.begin(), changes.end());
  std::vector<std::string> changed;
  IndexedJob write = [&](std::size_t index) -> Task<Result<void>> {
    const auto& part = edits[index];
    const auto began = clock_.now();
    Store::Fallback fallback{who.receipt, [&] { return remembered_part(*user, part.first); }};
    bool declined = false;
    Store::Change change = [&](Document& document, const NextStamp& next) {
      auto done = part.second(document, next);
      declined = !done && done.error().code == core::Errc::kConflict;
      return done;
    };
    auto result = co_await store_.edit_available(user_document(part.first, who), std::move(change),
                                                 std::move(fallback), deadline);
    if (declined) co_return Result<void>();
    if (!result) co_return std::unexpected(std::move(result).error());
    changed.push_back(part.first);
    co_return co_await install(*user, part.first, std::move(*result), std::nullopt, began, deadline);
  };
  const auto written = co_await in_parallel(edits.size(), std::move(write));
  if (changed.empty()) co_return written;
  // The remembered head is as last read, so it lacks the parts that this node has created since. A head that
  // is built on it must list them, or its readers would take their marks for absent.
  std::vector<std::string> held;
  Store::Change stamp = [&](Document& head, const NextStamp& next) -> Result<void> {
    for (const auto& name : changed) head.fields.put(name, {}, next());
    for (const auto& name : held) {
      if (head.fields.find(name) == nullptr) head.fields.put(name, {}, next());
    }
    return {};
  };
  const auto remembered_head = [&] {
    const std::lock_guard lock(user->mutex);
    for (const auto& part : user->parts) held.push_back(part.first);
    return user->head;
  };
  if (core::planted(core::PlantedBug::kHeadNotStamped) && remembered_head()) co_return written;
  Store::Fallback last_known{who.receipt, remembered_head};
  KADENZA_CO_TRY_VOID(
      co_await store_.edit_available(head_name(who), std::move(stamp), std::move(last_known), deadline));
  co_return written;
}

}  // namespace kadenza::services::listeners
