// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>

#include "interface/upload/file_memory.hpp"
#include "middleware/client.hpp"
#include "rules/importing/history.hpp"

namespace kadenza::interface {

/// Sends imports to a node and returns its reports. It adds what only this machine knows of the music files:
/// the songs that they became when they were uploaded from here, and their hashes. `client` outlives it; one
/// thread.
class HistorySender {
 public:
  struct Options {
    bool dry_run = false, restore = false;
    std::vector<std::string> accepted, refused;  ///< as in rules::importing::Choices
  };
  HistorySender(middleware::Client& client, Options options)
      : client_(client), options_(std::move(options)) {}

  /// Sends Kadenza's own export unchanged.
  core::Task<core::Result<boost::json::value>> send_backup(std::string bytes);
  /// For the account `user`; empty: the caller's. With `hash_files`, a dry run first tells the few files
  /// whose hash could decide their match, since hashing a whole collection takes hours. Later calls reuse
  /// those hashes.
  core::Task<core::Result<boost::json::value>> send(rules::importing::History history, std::string user,
                                                    bool hash_files);

 private:
  core::Task<core::Result<boost::json::value>> post(std::string bytes, std::string user, bool dry_run);
  /// Returns whether the file of a song that stays unidentified is on this machine.
  bool identify(rules::importing::History& history);
  core::Task<core::Result<void>> hash_wanted(rules::importing::History& history);

  middleware::Client& client_;
  const Options options_;
  std::optional<FileMemory> memory_;            ///< loaded on first use
  std::map<std::string, core::Digest> hashes_;  ///< by path
};

}  // namespace kadenza::interface
