// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "operations/problems/finding.hpp"

namespace kadenza::operations {

/// A finding that needs attention, followed over time.
struct Problem {
  std::string id;  ///< its kind, or for kOther its message's id, and its topic's key
  std::string check;
  Finding::Severity severity = Finding::Severity::kWarning;
  core::Message detail;
  core::Message risk;    ///< empty for kOther
  core::Message remedy;  ///< may be empty
  AffectedAlbums albums;
  std::string subject, command;
  std::uint64_t amount = 0;
  core::WallTime since{};
  std::optional<core::WallTime> due;  ///< when it becomes an alert; none: never
  bool alert = false;                 ///< the operator is told
  bool current = false;               ///< the last check of this process found it
  std::set<std::size_t> files;        ///< those of Finding::files that every check has found; not saved

  ProblemKind kind() const;
  /// Its detail, if its kind has no title.
  core::Message title() const;
};

/// The fields of a Finding in docs/openapi.yaml, but with `command` as it is here.
boost::json::object problem_json(const Problem& problem);

/// Follows the findings of successive checks. Pure: time is a parameter. One owner.
///
/// A problem begins with the first check that finds it, and ends with the first that neither finds it nor
/// calls its topic unknown. It becomes an alert when its delay has passed and two checks in a row have found
/// it, so that neither a race in one check nor the first check after a start raises a false alarm. Problems
/// that would become alerts within the next hour do so with it, and share its message.
///
/// During a mass retag, every check can catch another file between two versions. So a problem with
/// Finding::files begins again unless one file has been there all along, and never becomes an alert early.
class ProblemList {
 public:
  ProblemList() = default;
  /// Takes what saved() returned, and ignores what is malformed.
  explicit ProblemList(const boost::json::value& saved);
  boost::json::value saved() const;

  void update(std::span<const Finding> findings, core::WallTime now);
  /// Whether a problem only needs another check to become an alert.
  bool needs_check(core::WallTime now) const;

  /// The errors first.
  const std::vector<Problem>& problems() const { return problems_; }
  const Problem* find(const std::string& id) const;

 private:
  Problem follow(const Finding& finding, std::string id, core::WallTime now) const;
  void raise_alerts(std::vector<Problem>& next, core::WallTime now) const;

  std::vector<Problem> problems_;
};

}  // namespace kadenza::operations
