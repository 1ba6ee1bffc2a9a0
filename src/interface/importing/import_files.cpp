// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/import_files.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <system_error>
#include <utility>

#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/listening/personal_export.hpp"
#include "middleware/file_body.hpp"
#include "rules/importing/reader.hpp"
#include "rules/ingest/name_rules.hpp"

namespace kadenza::interface {
namespace {

using ImportPaths = std::vector<std::filesystem::path>;

/// Also those one folder down, as in an export or in Spotify's unpacked download.
ImportPaths files_near(const std::filesystem::path& folder) {
  ImportPaths files;
  std::error_code error, unreadable;
  std::filesystem::recursive_directory_iterator entry(
      folder, std::filesystem::directory_options::skip_permission_denied, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    // ListenBrainz has listens/YEAR/MONTH.jsonl.
    if (entry.depth() > 0 && entry->path().parent_path().filename() != "listens")
      entry.disable_recursion_pending();
    if (entry->is_regular_file(unreadable)) files.push_back(entry->path());
  }
  std::ranges::sort(files);
  return files;
}

core::Result<ImportPaths> importable_files(const std::filesystem::path& path) {
  constexpr std::array<std::string_view, 4> kExtensions{".json", ".jsonl", ".csv", ".xml"};
  std::error_code error;
  if (!is_directory(path, error)) {
    KADENZA_TRY_VOID(middleware::FileBody::open(path, {}));
    return ImportPaths{path};
  }
  for (const auto& known : {path / kPersonalDataFile, path / "navidrome.db"}) {
    if (exists(known, error)) return ImportPaths{known};
  }
  ImportPaths exports, others;
  for (auto& file : files_near(path)) {
    if (file.filename() == kPersonalDataFile) {
      exports.push_back(std::move(file));
    } else if (std::ranges::count(kExtensions, rules::ingest::lower_extension(file.filename().native())) >
               0) {
      others.push_back(std::move(file));
    }
  }
  if (exports.size() == 1) return exports;
  if (exports.empty() && !others.empty()) return others;
  return core::fail(
      core::Errc::kNotFound,
      exports.empty()
          ? tr("The folder has no personal-data.json, navidrome.db, or XML, JSON or CSV file. Name the "
               "file to import.")
          : tr("The folder has the data of several users. Name one user's personal-data.json."));
}

bool is_database_file(const std::filesystem::path& file) {
  std::array<char, 16> head{};
  std::ifstream(file, std::ios::binary).read(head.data(), head.size());
  return rules::importing::recognise({head.data(), head.size()}) == rules::importing::Format::kSqlite;
}

std::unexpected<core::Error> cannot_unpack() {
  return core::fail(core::Errc::kNoSpace,
                    trf("The database cannot be unpacked: {}. Unpack it yourself, or set TMPDIR.",
                        std::generic_category().message(errno)));
}

/// Creates `folder` if it is empty.
core::Result<void> unpack_into(std::filesystem::path& folder, const char* name,
                               rules::importing::Input& file) {
  if (folder.empty()) {
    std::error_code error;
    std::string pattern = std::filesystem::temp_directory_path(error) / "kadenza-import-XXXXXX";
    if (error || ::mkdtemp(pattern.data()) == nullptr) return cannot_unpack();
    folder = pattern;
  }
  std::ofstream out(folder / name, std::ios::binary);
  while (true) {
    KADENZA_TRY(const auto block, file.next());
    if (!(out << block).flush()) return cannot_unpack();
    if (block.empty()) return {};
  }
}

}  // namespace

ImportFiles::~ImportFiles() {
  navidrome.reset();
  std::error_code ignored;
  if (!unpacked_.empty()) remove_all(unpacked_, ignored);
}

core::Result<void> ImportFiles::read(const std::vector<std::string>& paths) {
  using rules::importing::Format;
  rules::importing::Reader reader;
  std::filesystem::path database;
  std::size_t exclusive = 0;  // files that must be the only one
  const rules::importing::Visitor visit = [&](rules::importing::Input& file) -> core::Result<void> {
    KADENZA_TRY(const auto head, file.head());
    const auto format = rules::importing::recognise(head);
    if (format == Format::kSqliteLog) return unpack_into(unpacked_, "navidrome.db-wal", file);
    if (format != Format::kSqlite && format != Format::kBackup) return reader.read(file);
    ++exclusive;
    if (format == Format::kBackup) {
      KADENZA_TRY(backup, file.all(rules::importing::kImportBytesMax));
      return {};
    }
    KADENZA_TRY_VOID(unpack_into(unpacked_, "navidrome.db", file));
    database = unpacked_ / "navidrome.db";
    return {};
  };
  for (const auto& path : paths) {
    KADENZA_TRY(const auto files, importable_files(path));
    const auto before = exclusive + reader.recognised();
    for (const auto& file : files) {
      if (is_database_file(file)) {
        ++exclusive;
        database = file;
      } else {
        KADENZA_TRY_VOID(rules::importing::visit_files(file, visit));
      }
    }
    const auto tables = reader.take_unknown_tables();
    if (exclusive + reader.recognised() == before && !path.ends_with("-wal") && !path.ends_with("-shm")) {
      skipped.push_back({valid_utf8(path), rules::importing::nothing_to_import()});
    } else {
      skipped.insert(skipped.end(), tables.begin(), tables.end());
    }
  }
  auto others = reader.finish();
  if (exclusive + (others ? 1 : 0) > 1) {
    return core::fail(
        core::Errc::kInvalidArgument,
        tr("A navidrome.db or personal-data.json cannot be imported together with other data. Name "
           "one file at a time."));
  }
  if (others) {
    skipped.insert(skipped.end(), others->skipped.begin(), others->skipped.end());
  } else if (reader.recognised() > 0) {
    return std::unexpected(others.error());
  }
  if (!database.empty()) {
    KADENZA_TRY(navidrome, NavidromeDatabase::open(database));
  } else if (!backup) {
    KADENZA_TRY(history, std::move(others));
  }
  return {};
}

}  // namespace kadenza::interface
