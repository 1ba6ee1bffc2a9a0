// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/watched_documents.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "services/listeners/fields.hpp"
#include "services/listeners/playlist_document.hpp"
#include "services/listening/fingerprint.hpp"

namespace kadenza::services::listening {
namespace {

using listeners::Store;

constexpr std::chrono::seconds kReadTimeout{15};
constexpr std::chrono::seconds kKeptUnused = core::kPollWaitMax + std::chrono::seconds(10);
/// How long a lost notice can go unnoticed. Most watched sessions are not in use, and are read less often.
constexpr std::chrono::seconds kSessionMaxAge{5}, kListMaxAge{30}, kUnusedSessionMaxAge{120};

/// Edits that change nothing, such as the reports of a user who hides them, keep the version.
std::uint64_t content_version(const Document& document) {
  Fingerprint version;
  for (const auto& [name, field] : document.fields.entries()) {
    if (field.value) version.add(name, *field.value);
  }
  for (const auto& [id, item] : document.items.items()) version.add(id.time, id.writer, item.position);
  return version.value();
}

}  // namespace

WatchedDocuments::Entry& WatchedDocuments::use(const std::string& name) {
  auto& entry = entries_[name];
  entry.used = clock_.now();
  return entry;
}

WatchedDocuments::Shared WatchedDocuments::watch(const std::string& name) {
  const auto& entry = use(name);
  if (!entry.snapshot && !entry.refreshing) invalidate(name);
  return entry.snapshot;
}

bool WatchedDocuments::is_read_since(const std::string& name, core::Instant since) {
  auto& entry = use(name);
  if (std::max(entry.read_began, entry.awaited) < since) {
    entry.awaited = since;
    invalidate(name);  // the read may end within this call
  }
  return entry.read_began >= since;
}

core::Task<WatchedDocuments::Shared> WatchedDocuments::read(std::string name, core::Deadline deadline) {
  use(name);
  return fetch(std::move(name), deadline);
}

core::Task<bool> WatchedDocuments::knows(std::string name, core::Deadline deadline) {
  auto snapshot = use(name).snapshot;
  if (!snapshot || snapshot->unknown) snapshot = co_await fetch(std::move(name), deadline);
  co_return !snapshot->unknown;
}

core::Task<core::Result<WatchedDocuments::Shared>> WatchedDocuments::edit(std::string name,
                                                                          Store::Change change,
                                                                          core::Receipt receipt,
                                                                          core::Deadline deadline) {
  const auto before = use(name).snapshot;
  Store::Fallback fallback;
  fallback.receipt = std::move(receipt);
  fallback.always_merge = true;
  if (before && !before->unknown && before->session.revision != 0)
    fallback.remembered = [before] { return std::optional(before->document); };
  KADENZA_CO_TRY(auto edited,
                 co_await store_.edit_available(name, std::move(change), std::move(fallback), deadline));
  co_return store(name, std::move(edited));
}

void WatchedDocuments::invalidate(const std::string& name) {
  const auto found = entries_.find(name);
  if (found == entries_.end()) return;
  found->second.invalid = true;
  if (!std::exchange(found->second.refreshing, true))
    background_.spawn([this, name] { return refresh(name); });
}

void WatchedDocuments::maintain() {
  const auto now = clock_.now();
  std::erase_if(entries_, [&](const auto& entry) {
    return !entry.second.refreshing && now - entry.second.used > kKeptUnused;
  });
  for (const auto& [name, entry] : entries_) {
    if (!entry.refreshing && entry.stale <= now) invalidate(name);
  }
}

core::Task<void> WatchedDocuments::refresh(std::string name) {
  auto& entry = entries_.at(name);
  while (std::exchange(entry.invalid, false)) {
    // Before that, the replicas may only be in the middle of a write.
    const bool is_settled = entry.stale <= clock_.now();
    const auto snapshot = co_await fetch(name, clock_.now() + kReadTimeout);
    if (!is_settled || !snapshot || !snapshot->replicas_behind) continue;
    Store::Change write_back = [&](Document& document, const NextStamp&) -> core::Result<void> {
      document.merge(snapshot->document);
      return {};
    };
    (void)co_await edit(name, std::move(write_back), core::Receipt(), clock_.now() + kReadTimeout);
  }
  entry.refreshing = false;
}

core::Task<WatchedDocuments::Shared> WatchedDocuments::fetch(std::string name, core::Deadline deadline) {
  const auto began = clock_.now();
  auto result = co_await store_.read(name, deadline);
  auto& entry = entries_[name];
  if (entry.read_began < entry.awaited) topics_.wake(name);
  entry.read_began = std::max(entry.read_began, began);
  co_return store(name, std::move(result).value_or(Store::Read{{}, false, true}));
}

WatchedDocuments::Shared WatchedDocuments::store(const std::string& name, Store::Read read) {
  auto& entry = entries_[name];
  auto old = entry.snapshot;
  auto snapshot = std::make_shared<Snapshot>();
  snapshot->complete = read.complete;
  if (name == listeners::kNowPlaying || name.starts_with(listeners::kPlaylistPrefix)) {
    entry.stale = clock_.now() + kListMaxAge;
    if (read.partial) return old;
    snapshot->version = content_version(read.document);
    snapshot->playlist = listeners::playlist_header(read.document);
  } else {
    const auto as_read = content_version(read.document);
    const bool merged = old && read.document.merge(old->document);
    if (merged) read.document.bound_history();
    snapshot->version = merged ? content_version(read.document) : as_read;
    snapshot->replicas_behind = read.complete && snapshot->version != as_read;
    snapshot->session = read_session(read.document);
    snapshot->unknown = read.partial && (!old || old->unknown) && snapshot->session.anchor.list() == 0;
    snapshot->document = std::move(read.document);
    const bool unused =
        read.complete && snapshot->session.entries.empty() && snapshot->session.opening.id() == 0;
    entry.stale = clock_.now() + (unused ? kUnusedSessionMaxAge : kSessionMaxAge);
  }
  entry.snapshot = snapshot;
  if (!old || old->version != snapshot->version || old->complete != snapshot->complete) topics_.wake(name);
  return snapshot;
}

}  // namespace kadenza::services::listening
