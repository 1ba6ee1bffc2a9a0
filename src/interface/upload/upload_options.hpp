// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <vector>

/// The options of `kadenza upload`. The command line fills them in from flags and settings, and the steps of
/// an upload only read them.
namespace kadenza::interface {

struct UploadOptions {
  std::vector<std::string> paths;
  std::vector<std::string> exclude;  ///< patterns as in an ignore file
  std::string title, artist, album;  ///< instead of the tags; empty: as they say
  std::string encoding;              ///< of legacy tags; empty: detect
  bool guess = false;
  bool dry_run = false, update = false, restore = false, verify = false;
  unsigned jobs = 8;
  bool watch = false;
  unsigned settle_seconds = 10;
};

}  // namespace kadenza::interface
