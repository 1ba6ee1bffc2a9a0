// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/reader.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include <boost/container/pmr/memory_resource.hpp>
#include <boost/json/parser.hpp>

#include "core/message_ids.hpp"
#include "core/text.hpp"
#include "rules/importing/csv.hpp"
#include "rules/importing/itunes.hpp"
#include "rules/importing/json_lines.hpp"
#include "rules/importing/own_formats.hpp"
#include "rules/ingest/encoding.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::size_t kJsonTreeBytesMax = 384U << 20U;
constexpr std::size_t kImportJsonDepthMax = 48;

/// A tree of tiny values takes 30 times the size of its text.
class BoundedMemory final : public boost::container::pmr::memory_resource {
  void* do_allocate(std::size_t bytes, std::size_t /*alignment*/) override {
    if (bytes > left_) throw std::bad_alloc();
    left_ -= bytes;
    return ::operator new(bytes);
  }
  void do_deallocate(void* block, std::size_t bytes, std::size_t /*alignment*/) override {
    left_ += bytes;
    ::operator delete(block);
  }
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  std::size_t left_ = kJsonTreeBytesMax;
};

std::unexpected<core::Error> incomplete_backup() {
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message(
          core::message_ids::kIncompletePersonalExport,
          "This is not a complete export of personal data. Import the personal-data.json of an export."));
}

Source source_of(Format format) {
  if (format == Format::kPlist) return Source::kItunes;
  if (format == Format::kSpotifyJson) return Source::kSpotify;
  if (format == Format::kListenBrainz) return Source::kListenBrainz;
  return format == Format::kCsv ? Source::kExportify : Source::kKadenza;
}

/// macOS adds a "._NAME" with metadata for each file that it zips.
bool has_csv_name(const Input& file) {
  return core::lower_ascii(file.name()).ends_with(".csv") && !file.name().starts_with("._");
}

}  // namespace

core::Message nothing_to_import() {
  return core::message("import_file_unknown", "It has no data that Kadenza can import.");
}

Format recognise(std::string_view head) {
  if (head.starts_with("SQLite format 3")) return Format::kSqlite;
  if (head.starts_with("\x37\x7F\x06\x82") || head.starts_with("\x37\x7F\x06\x83")) return Format::kSqliteLog;
  const auto unified = ingest::unify_text_file(head);
  const auto text = core::trimmed(unified, core::kWhitespace);
  if (text.starts_with('<')) return text.contains("<plist") ? Format::kPlist : Format::kUnknown;
  if (text.starts_with('{') || text.starts_with('[')) {
    const auto names = [text](std::string_view format) {
      return text.contains('"' + std::string(format) + '"');
    };
    if (names(kBackupFormat)) return Format::kBackup;
    if (names(kLinesFormat)) return Format::kLines;
    if (ListenBrainzReader::is_json_head(text)) return Format::kListenBrainz;
    return SpotifyReader::is_json_head(text) ? Format::kSpotifyJson : Format::kUnknown;
  }
  const auto json = text.substr(std::min({text.find("\n{"), text.find("\n["), text.size()}));
  if (SpotifyReader::is_json_head(json) || ListenBrainzReader::is_json_head(json))
    return Format::kPrefixedJson;
  return is_csv_head(text) && !head.starts_with("%PDF") ? Format::kCsv : Format::kUnknown;
}

core::Result<bool> Reader::read_json(Input& file, Format format) {
  KADENZA_TRY(auto text, file.all(kImportBytesMax));
  text = ingest::unify_text_file(text);
  BoundedMemory memory;
  boost::json::parse_options options;
  options.max_depth = kImportJsonDepthMax;
  boost::json::value tree(&memory);
  try {
    boost::json::parser parser(&memory, options);
    parser.reset(&memory);
    boost::system::error_code error;
    parser.write(text, error);
    if (error) return format == Format::kBackup ? incomplete_backup() : file.damaged(error.message());
    tree = parser.release();
  } catch (const std::bad_alloc&) {
    return too_much_history();
  }
  std::string().swap(text);
  if (format == Format::kListenBrainz && tree.is_array()) {
    bool any = false;
    for (const auto& record : tree.get_array()) {
      KADENZA_TRY(const bool known, listenbrainz_.read(record));
      any = any || known;
    }
    return any;
  }
  const auto* declared = tree.is_object() ? tree.get_object().if_contains("format") : nullptr;
  if (declared == nullptr || !declared->is_string() || declared->get_string() != kBackupFormat)
    return spotify_.read_json(tree);
  has_own_file_ = true;
  KADENZA_TRY_VOID(read_backup(tree.get_object(), history_));
  return true;
}

/// JSON Lines, or one array in older exports.
core::Result<bool> Reader::read_listens(Input& file) {
  KADENZA_TRY(const auto head, file.head());
  if (head.find('[') < head.find('{')) return read_json(file, Format::kListenBrainz);
  bool any = false;
  const auto take = [&](const boost::json::value& record) -> core::Result<void> {
    KADENZA_TRY(const bool known, listenbrainz_.read(record));
    any = any || known;
    return {};
  };
  KADENZA_TRY_VOID(read_json_lines(file, take));
  return any;
}

core::Result<bool> Reader::read_as(Input& file, Format format) {
  if (format == Format::kPlist) return read_itunes(file, history_);
  if (format == Format::kListenBrainz) return read_listens(file);
  if (format == Format::kLines) {
    has_own_file_ = true;
    KADENZA_TRY_VOID(read_lines(file, history_));
    return true;
  }
  if (format == Format::kPrefixedJson) {
    history_.skipped.push_back(
        {file.shown_name(), core::message("import_text_before_json",
                                          "It has other text above its JSON data. Delete those lines.")});
    return false;
  }
  if (format != Format::kCsv) return read_json(file, format);
  KADENZA_TRY(auto text, file.all(kImportBytesMax));
  text = ingest::unify_text_file(text);
  const auto explained = history_.skipped.size();
  KADENZA_TRY(const bool has_songs, read_csv(text, file, entries_));
  if (!has_songs && history_.skipped.size() == explained)
    history_.skipped.push_back(
        {file.shown_name(),
         core::message("import_csv_no_titles", "No row has a song title. Check its title column.")});
  return has_songs;
}

core::Result<void> Reader::read(Input& file) {
  KADENZA_TRY(const auto head, file.head());
  auto format = recognise(head);
  // An export that another program has rewritten may have "format" far from its start.
  if (format == Format::kUnknown && file.name() == "personal-data.json") format = Format::kBackup;
  if (format == Format::kUnknown && has_csv_name(file)) {
    if (unknown_tables_.size() == kListsMax) return too_much_history();
    unknown_tables_.push_back({file.shown_name(), nothing_to_import()});
  }
  if (format == Format::kUnknown || format == Format::kSqliteLog) return {};
  if (format == Format::kSqlite) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("import_database_needs_command",
                      "A Navidrome database is imported on the command line. Run “kadenza import "
                      "navidrome.db” where the file is."));
  }
  const bool had_own_file = std::exchange(has_own_file_, false);
  const auto is_counted = [](const Entry& entry) { return entry.play_count > 0; };
  const bool had_counts = format == Format::kPlist && std::ranges::any_of(history_.entries(), is_counted);
  const auto skipped = history_.skipped.size();
  KADENZA_TRY(const bool known, read_as(file, format));
  if (known || history_.skipped.size() > skipped) ++recognised_;
  if (history_.skipped.size() > kListsMax) return too_much_history();
  if (known && found_ && (had_own_file || has_own_file_)) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("import_several_exports",
                      "These files hold an export of Kadenza and other personal data. Import one "
                      "user's personal-data.json by itself."));
  }
  // Two copies of a library would double its play counts, which no later import lowers.
  if (known && had_counts) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("import_several_libraries",
                      "These files hold several iTunes libraries. Import one Library.xml at a time."));
  }
  if (known && !found_ && !has_own_file_) history_.source = source_of(format);
  has_own_file_ = has_own_file_ || had_own_file;
  found_ = found_ || known;
  return {};
}

core::Result<History> Reader::finish() {
  spotify_.finish();
  KADENZA_TRY_VOID(listenbrainz_.finish());
  if (found_) return std::move(history_);
  if (!history_.skipped.empty()) {
    const auto& [name, reason] = history_.skipped.front();
    return core::fail(core::Errc::kInvalidArgument,
                      core::message("import_file_unusable", "{} was not imported. {}", name, reason));
  }
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("import_unknown_format",
                    "Found nothing to import. Kadenza reads its own personal-data.json, the Library.xml of "
                    "iTunes or Apple Music, the exports of Spotify and ListenBrainz, and CSV files with the "
                    "columns Title and Artist, also in a ZIP "
                    "file. Save a spreadsheet as CSV, and import M3U files as playlists."));
}

core::Result<History> read_history(std::string_view bytes, const std::string& name) {
  Reader reader;
  const Visitor visit = [&reader](Input& file) { return reader.read(file); };
  KADENZA_TRY_VOID(visit_files(bytes, name, visit));
  KADENZA_TRY(auto history, reader.finish());
  for (auto& table : reader.take_unknown_tables()) history.skipped.push_back(std::move(table));
  return history;
}

}  // namespace kadenza::rules::importing
