// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/clock.hpp"
#include "core/message.hpp"

namespace kadenza::operations {

/// What kinds.hpp knows of each is its name, its delay and what it puts at risk.
enum class ProblemKind : std::uint8_t {
  kOther,
  kFilesDamaged,
  kFilesLost,
  kDiskFailed,
  kRestoreTestFailed,
  kNodeRemoved,
  kAudioChanged,
  kFilesVanished,
  kTagsRemoved,
  kFolderForgotten,
  kCopiesCorrupt,
  kBackupStuck,
  kBackupPaused,
  kRestoreStuck,
  kFolderOffline,
  kFilesUnreadable,
  kNodeOffline,
  kDiskLow,
  kDiskFull,
  kCertificate,
};

/// What a problem is about. It stays the same while the wording of the problem's finding changes.
struct Topic {
  ProblemKind kind = ProblemKind::kOther;
  std::string key = {};      ///< tells those of one kind apart; never a path, since metrics show it
  std::string subject = {};  ///< a name or path, for people
};

/// One result of a check. A plain value.
struct Finding {
  enum class Severity : std::uint8_t {
    kError,
    kWarning,
    kOk,
    kUnknown,  ///< the topic cannot be checked now, so its problem neither begins nor ends. Never shown.
  };

  std::string_view check;  ///< stable; points to a literal
  Severity severity = Severity::kOk;
  core::Message detail;  ///< what was found and, unless all is well, what to do
  Topic topic = {};
  std::string command = {};  ///< the arguments of the `kadenza` command that helps, if one does
  std::optional<core::Duration> delay = {};  ///< in place of its kind's
  std::optional<core::Message> risk = {};    ///< likewise
  std::optional<core::WallTime> since = {};  ///< if the check knows that it began before it was noticed
  bool is_told = true;                       ///< false: it is only shown, whatever its kind
  std::uint64_t amount = 0;                  ///< how many files it concerns, if more of them are news

  bool is_problem() const { return severity <= Severity::kWarning; }
};

inline Finding unknown_finding(Topic topic) {
  return {"", Finding::Severity::kUnknown, {}, std::move(topic)};
}

}  // namespace kadenza::operations
