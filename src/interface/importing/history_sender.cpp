// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/history_sender.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "interface/listening/requests.hpp"
#include "rules/importing/own_formats.hpp"

namespace kadenza::interface {
namespace {

/// The node answers when it has written everything.
constexpr auto kImportTimeout = std::chrono::minutes(30);

bool is_local_file(const rules::importing::Entry& song) {
  const auto stamp = song.path.starts_with('/') && song.size > 0 ? file_stamp(song.path) : std::nullopt;
  return stamp && stamp->size == song.size;
}

}  // namespace

core::Task<core::Result<boost::json::value>> HistorySender::post(std::string bytes, std::string user,
                                                                 bool dry_run) {
  auto target =
      user.empty() ? "/api/v1/me/import" : "/api/v1/users/" + core::percent_encoded(user) + "/import";
  const auto add = [&target](std::string_view name, const std::string& value) {
    if (!value.empty())
      target += fmt::format("{}{}={}", target.contains('?') ? '&' : '?', name, core::percent_encoded(value));
  };
  if (dry_run) add("dry_run", "true");
  if (options_.restore) add("restore", "true");
  add("accept", fmt::format("{}", fmt::join(options_.accepted, ",")));
  add("refuse", fmt::format("{}", fmt::join(options_.refused, ",")));
  middleware::TextBody body(std::move(bytes));
  co_return co_await post_body(client_, std::move(target), body, kImportTimeout);
}

core::Task<core::Result<boost::json::value>> HistorySender::send_backup(std::string bytes) {
  co_return co_await post(std::move(bytes), "", options_.dry_run);
}

bool HistorySender::identify(rules::importing::History& history) {
  // A server's paths say nothing about this machine.
  if (history.source == rules::importing::Source::kSubsonic) return false;
  bool any_local = false;
  for (rules::importing::EntryIndex index = 0; index < history.entries().size(); ++index) {
    auto& song = history[index];
    if (!song.path.starts_with('/')) continue;
    if (!memory_) memory_.emplace();
    const auto* known = memory_->find(song.path);
    if (known != nullptr && known->songs.size() == 1) song.id = core::Digest{known->songs[0].song.bytes};
    if (const auto hash = hashes_.find(song.path); hash != hashes_.end()) song.sha256 = hash->second;
    any_local = any_local || (!song.id && is_local_file(song));
  }
  return any_local;
}

core::Task<core::Result<void>> HistorySender::hash_wanted(rules::importing::History& history) {
  KADENZA_CO_TRY(const auto report, co_await post(rules::importing::write_lines(history), "", true));
  for (const auto& wanted : core::json_items(report, "hash_wanted")) {
    boost::system::error_code other;
    const auto index = wanted.to_number<rules::importing::EntryIndex>(other);
    if (other || index >= history.entries().size() || !is_local_file(history[index])) continue;
    const auto file = middleware::FileBody::open(history[index].path, {});
    if (!file) continue;
    const auto hash = co_await (*file)->hash();
    if (!hash) continue;
    history[index].sha256 = *hash;
    hashes_.emplace(history[index].path, *hash);
  }
  co_return core::Result<void>();
}

core::Task<core::Result<boost::json::value>> HistorySender::send(rules::importing::History history,
                                                                 std::string user, bool hash_files) {
  if (identify(history) && hash_files) KADENZA_CO_TRY_VOID(co_await hash_wanted(history));
  auto lines = rules::importing::write_lines(history);
  history = rules::importing::History();
  co_return co_await post(std::move(lines), std::move(user), options_.dry_run);
}

}  // namespace kadenza::interface
