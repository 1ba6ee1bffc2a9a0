// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/receipt.hpp"
#include "sim/library_world.hpp"
#include "sim/write_history.hpp"

namespace kadenza::sim {

/// The value of a flag in a WriteHistory.
inline std::string flag(bool set) {
  return set ? "yes" : "";
}

/// A client's requests through one process. It records writes in the history and judges the answers by the
/// phase of the run. The host must run when it is made; world and history outlive it.
class Visit {
 public:
  enum class Phase : std::uint8_t {
    kFaults,  ///< requests may fail, and reads may miss what is not settled
    kCalm,    ///< requests must not fail for lack of nodes
    kSurvey,  ///< only reads, which must show the outcome of all writes
  };
  using Writes = std::vector<WriteHistory::Id>;

  /// `respond_async`: the client accepts writes without the write quorum, as the player does.
  Visit(LibraryWorld& world, WriteHistory& history, LibraryHost& host, Phase phase,
        bool respond_async = false)
      : world_(world),
        history_(history),
        host_(host),
        process_(*host.running()),
        phase_(phase),
        receipt_(respond_async) {}

  LibraryHost& host() const { return host_; }
  MemberProcess& process() const { return process_; }
  bool is_survey() const { return phase_ == Phase::kSurvey; }
  /// The node has said that an answer was its last known state.
  bool was_stale() const { return receipt_.stale(); }
  /// For a request that begins now.
  core::Deadline deadline() const;

  /// `who`, with this client's receipt.
  core::Principal request_of(core::Principal who) const;

  /// Call just before the request.
  WriteHistory::Id begin(std::string key, std::string value, std::optional<std::string> saw = std::nullopt);
  WriteHistory::Id begin_deletion(std::string key);
  /// As WriteHistory::limit(), for a value that only surveys read.
  void limit(WriteHistory::Id write, std::string scope) { history_.limit(write, std::move(scope)); }
  /// Whether the request was acknowledged. `what` names it in the plural, for the run's statistics.
  template <class T>
  bool end(std::string_view what, const Writes& writes, const core::Result<T>& result) {
    return finish(what, writes, result ? nullptr : &result.error());
  }
  template <class T>
  bool end(std::string_view what, WriteHistory::Id write, const core::Result<T>& result) {
    return end(what, Writes(1, write), result);
  }

  /// For a write that a node takes even when it is cut off, if the client accepts that.
  template <class T>
  void must_not_refuse(std::string_view what, const core::Result<T>& result) {
    if (!result && receipt_.accepts_unreplicated()) check_refusal(what, result.error());
  }

  /// Whether a read gave an answer to judge. With `may_be_absent`, kNotFound is one.
  template <class T>
  bool answered(std::string_view what, const core::Result<T>& result, bool may_be_absent = false) {
    const bool absent = !result && result.error().code == core::Errc::kNotFound;
    return note_read(what, result || (may_be_absent && absent) ? nullptr : &result.error());
  }
  void saw(const std::string& key, const std::string& value, const std::string& scope = {});
  /// Something that may be so for a while, but not when the cluster has healed.
  void not_yet(std::string text);

  // Of a survey.
  const std::map<std::string, std::string>& values() const { return values_; }
  /// Empty if it was not seen.
  std::string value_of(const std::string& key) const;
  const std::optional<std::string>& problem() const { return problem_; }

 private:
  bool finish(std::string_view what, const Writes& writes, const core::Error* error);
  void check_refusal(std::string_view what, const core::Error& error);
  bool note_read(std::string_view what, const core::Error* error);

  LibraryWorld& world_;
  WriteHistory& history_;
  LibraryHost& host_;
  MemberProcess& process_;
  const Phase phase_;
  const core::Receipt receipt_;
  std::map<std::string, std::string> values_;
  std::optional<std::string> problem_;
};

}  // namespace kadenza::sim
