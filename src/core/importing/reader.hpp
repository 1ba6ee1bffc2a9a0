// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/importing/history.hpp"
#include "core/importing/input.hpp"
#include "core/importing/listenbrainz.hpp"
#include "core/importing/spotify.hpp"

namespace kadenza::core::importing {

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

/// By the content of Input::head(). Pure.
Format recognise(std::string_view head);

/// Reads files of any known format into one History, and ignores the others, which archives are full of. A
/// SQLite database is refused: a node never opens one that a user sends. Blocking; one owner.
class Reader {
 public:
  Reader() = default;
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  /// Errors: kInvalidArgument, kTooLarge.
  Result<void> read(Input& file);
  /// How many files so far were imported, or listed in History::skipped.
  std::size_t recognised() const { return recognised_; }
  /// kInvalidArgument if no file had anything to import.
  Result<History> finish();

 private:
  /// False if the file is something else after all.
  Result<bool> read_json(Input& file, Format format);
  Result<bool> read_listens(Input& file);
  Result<bool> read_as(Input& file, Format format);

  History history_;
  UniqueEntries entries_{history_};
  SpotifyReader spotify_{entries_};
  ListenBrainzReader listenbrainz_{entries_};
  std::size_t recognised_ = 0;
  bool found_ = false, has_own_file_ = false;
};

/// All of the above for the body of a request. `name` is the file's, and may be empty.
Result<History> read_history(std::string_view bytes, const std::string& name);

}  // namespace kadenza::core::importing
