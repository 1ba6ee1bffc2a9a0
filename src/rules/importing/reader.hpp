// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rules/importing/history.hpp"
#include "rules/importing/input.hpp"
#include "rules/importing/listenbrainz.hpp"
#include "rules/importing/spotify.hpp"

namespace kadenza::rules::importing {

inline constexpr std::size_t kImportBytesMax = 64U << 20U;  ///< of a request, and of a JSON or CSV file

enum class Format : std::uint8_t {
  kUnknown,
  kBackup,
  kLines,
  kPlist,
  kSpotifyJson,
  kListenBrainz,
  kPrefixedJson,  ///< one of those two, below other text
  kCsv,
  kSqlite,
  kSqliteLog
};

/// Why a file of an unknown format is skipped.
core::Message nothing_to_import();

/// Detects the format from the bytes that Input::head() returns. Pure.
Format recognise(std::string_view head);

/// Reads files of any known format into one History, and ignores the others, which archives are full of. A
/// SQLite database is refused: a node never opens one that a user sends. Blocking; one owner.
class Reader {
 public:
  Reader() = default;
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  /// Errors: kInvalidArgument, kTooLarge.
  core::Result<void> read(Input& file);
  /// How many files so far were imported, or listed in History::skipped.
  std::size_t recognised() const { return recognised_; }
  /// The CSV files since the last call that are not tables of songs. They do not count as recognised.
  std::vector<Skipped> take_unknown_tables() { return std::exchange(unknown_tables_, {}); }
  /// kInvalidArgument if no file had anything to import.
  core::Result<History> finish();

 private:
  /// False if the file is something else after all.
  core::Result<bool> read_json(Input& file, Format format);
  core::Result<bool> read_listens(Input& file);
  core::Result<bool> read_as(Input& file, Format format);

  History history_;
  UniqueEntries entries_{history_};
  SpotifyReader spotify_{entries_};
  ListenBrainzReader listenbrainz_{entries_};
  std::vector<Skipped> unknown_tables_;
  std::size_t recognised_ = 0;
  bool found_ = false, has_own_file_ = false;
};

/// Reads an uploaded file or archive with a new Reader. `name` is the file's, and may be empty.
core::Result<History> read_history(std::string_view bytes, const std::string& name);

}  // namespace kadenza::rules::importing
