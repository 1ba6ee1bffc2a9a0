// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <string>

#include "core/error.hpp"
#include "distributed/catch_up/catch_up_state.hpp"

namespace kadenza::distributed {

/// Keeps a CatchUpRecord in the file `caught-up` of a data folder, as three lines: the membership that it is
/// about, the birth time of library.db, and the flags. No archiver can restore a birth time, so a record that
/// was copied, or whose database was rebuilt, loads as `restored`. A file system snapshot goes unnoticed.
/// Blocking; one caller at a time.
class CatchUpFile {
 public:
  /// `membership` is one line that changes when the node joins anew. library.db must exist.
  CatchUpFile(const std::filesystem::path& data, std::string membership);

  /// The record of a new node if the file is missing, malformed or about another membership.
  CatchUpRecord load() const;
  /// For the first start after a release without this file: records that the node has the catalogue, as that
  /// release assumed, unless the folder has been extracted from an archive. Errors as of save().
  core::Result<void> adopt_upgraded() const;
  /// Errors as of core::replace_file().
  core::Result<void> save(const CatchUpRecord& record) const;

 private:
  std::filesystem::path file_;
  std::string membership_;
  std::string birth_;
};

}  // namespace kadenza::distributed
