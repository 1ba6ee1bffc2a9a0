// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/annotation_cache.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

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

std::string head_name(const core::Principal& who) {
  return user_document("annotations", who);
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
  if (!fresh) (void)co_await refresh(who, *user, std::min<core::Deadline>(deadline, now + kRefreshTimeout));
  co_return snapshot_of(*user);
}

Task<Result<AnnotationCache::Snapshot>> AnnotationCache::current(core::Principal who, bool complete,
                                                                 core::Deadline deadline) {
  const auto user = user_of(who);
  const auto refreshed = co_await refresh(who, *user, deadline);
  if (!refreshed) {
    const std::lock_guard lock(user->mutex);
    if (complete || !user->known) co_return std::unexpected(refreshed.error());
  } else if (complete && !*refreshed) {
    co_return core::fail(
        core::Errc::kUnavailable,
        core::message("personal_data_unavailable",
                      "Too few nodes are online to read all of your data. Try again later."));
  }
  co_return snapshot_of(*user);
}

Task<Result<bool>> AnnotationCache::refresh(core::Principal who, User& user, core::Deadline deadline) {
  const auto began = clock_.now();
  const auto head = co_await store_.read(head_name(who), deadline);
  std::vector<std::pair<std::string, crdt::Stamp>> stale;
  if (head) {
    const std::lock_guard lock(user.mutex);
    for (const auto& [name, entry] : head->document.fields.entries()) {
      const auto loaded = user.parts.find(name);
      if (loaded == user.parts.end() || loaded->second.version != entry.stamp ||
          began - loaded->second.at > kReloadAfter) {
        stale.emplace_back(name, entry.stamp);
      }
    }
  }
  bool complete = head && head->complete;
  IndexedJob load = [&](std::size_t index) -> Task<Result<void>> {
    const auto& part = stale[index];
    KADENZA_CO_TRY(auto read, co_await store_.read(user_document(part.first, who), deadline));
    complete &= read.complete;
    std::optional<crdt::Stamp> version;
    if (read.complete) version = part.second;
    co_return co_await install(user, part.first, std::move(read), version, began, deadline);
  };
  auto loaded = co_await in_parallel(stale.size(), std::move(load));
  if (!head) loaded = std::unexpected(head.error());

  const std::lock_guard lock(user.mutex);
  user.extended = false;
  user.fresh_until = loaded && complete ? began + kFreshFor : clock_.now() + kRetryAfter;
  if (!loaded) co_return std::unexpected(loaded.error());
  user.known = true;
  co_return complete;
}

Task<Result<void>> AnnotationCache::install(User& user, std::string name, Store::Read read,
                                            std::optional<crdt::Stamp> version, core::Instant began,
                                            core::Deadline deadline) {
  KADENZA_CO_TRY(auto part, co_await decode_part(name, read.document, library_, deadline));
  const auto newest = read.document.newest();
  const std::lock_guard lock(user.mutex);
  auto& loaded = user.parts[name];
  const bool may_be_older = !read.complete || began <= loaded.at;
  if (loaded.part && may_be_older && newest < loaded.newest) co_return Result<void>();
  loaded = {std::make_shared<const Part>(std::move(part)), newest, version, clock_.now()};
  user.snapshot = nullptr;
  if (is_play_part(name)) user.play_totals = nullptr;
  co_return Result<void>();
}

AnnotationCache::Snapshot AnnotationCache::snapshot_of(User& user) {
  const std::lock_guard lock(user.mutex);
  if (user.snapshot) return user.snapshot;
  Parts parts;
  for (const auto& [name, loaded] : user.parts) parts.emplace(name, loaded.part);
  if (!user.play_totals) user.play_totals = play_totals(parts);
  user.snapshot = make_snapshot(parts, user.play_totals);
  return user.snapshot;
}

Task<Result<void>> AnnotationCache::edit(core::Principal who, Changes changes, core::Deadline deadline) {
  const auto user = user_of(who);
  const std::vector<std::pair<std::string, Store::Change>> edits(changes.begin(), changes.end());
  std::vector<std::string> changed;
  IndexedJob write = [&](std::size_t index) -> Task<Result<void>> {
    const auto& part = edits[index];
    const auto began = clock_.now();
    Store::Read result;
    KADENZA_CO_TRY(result.document,
                   co_await store_.edit(user_document(part.first, who), part.second, deadline));
    changed.push_back(part.first);
    co_return co_await install(*user, part.first, std::move(result), std::nullopt, began, deadline);
  };
  const auto written = co_await in_parallel(edits.size(), std::move(write));
  if (changed.empty()) co_return written;
  Store::Change stamp = [&](Document& head, const NextStamp& next) -> Result<void> {
    for (const auto& name : changed) head.fields.put(name, {}, next());
    return {};
  };
  KADENZA_CO_TRY_VOID(co_await store_.edit(head_name(who), std::move(stamp), deadline));
  co_return written;
}

}  // namespace kadenza::services::listeners
