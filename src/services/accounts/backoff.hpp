// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/clock.hpp"

namespace kadenza::services::accounts {

/// Slows down guessing: after a few failures in a row for a name, the source that they came from must wait,
/// twice as long after each further one. Only kSourcesMax sources are told apart, and all further ones wait
/// together, so that many addresses are worth little; those from which the name has logged in lately never
/// wait for others' failures. Names that do not exist are treated alike, so that waiting tells nothing. Pure;
/// one owner.
class Backoff {
 public:
  static constexpr unsigned kFreeFailures = 5;
  static constexpr std::chrono::seconds kFirstWait{1};
  static constexpr std::chrono::seconds kLongestWait{60};
  static constexpr std::size_t kNamesMax = 4096;  ///< the name that failed longest ago is forgotten first
  static constexpr std::size_t kSourcesMax = 8;   ///< of each name
  /// After so long without a failure a source begins anew; who waits for that gets fewer guesses, not more.
  static constexpr std::chrono::hours kMemory{1};

  /// How long `source` must still wait to try `name`; zero or less: it may.
  core::Duration wait(const std::string& name, const std::string& source, core::Instant now) const;
  void failed(const std::string& name, const std::string& source, core::Instant now);
  /// Other sources go on waiting.
  void succeeded(const std::string& name, const std::string& source);
  /// Nobody waits any more.
  void forget(const std::string& name);
  std::size_t size() const noexcept { return names_.size(); }

 private:
  struct Failures {
    unsigned count = 0;
    core::Instant open_again{};
  };
  struct Entry {
    std::map<std::string, Failures> by_source;
    std::list<std::string>::iterator age;
  };

  /// The source itself, or what stands for all that found no room. `name` must have an entry.
  std::string counted_as(const std::string& name, const std::string& source) const;

  /// Where each user has logged in from, the latest last; at most kSourcesMax.
  std::unordered_map<std::string, std::vector<std::string>> familiar_;
  std::unordered_map<std::string, Entry> names_;
  std::list<std::string> by_age_;  ///< front: failed longest ago
};

}  // namespace kadenza::services::accounts
