// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload_report.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::array<std::string_view, 13> kAudioExtensions{".mp3",  ".flac", ".ogg", ".oga", ".opus",
                                                            ".m4a",  ".m4b",  ".mp4", ".aac", ".wav",
                                                            ".aiff", ".aif",  ".aifc"};

std::string extension_of(const fs::path& path) {
  std::string extension = path.extension().string();
  std::ranges::transform(extension, extension.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return extension;
}

/// The last parts of a path, as many as may tell of a song. Nothing when it is not UTF-8.
std::string telling(const fs::path& path) {
  constexpr std::ptrdiff_t kParts = 4;  // artist, album, disc, file
  const auto parts = std::distance(path.begin(), path.end());
  fs::path end;
  for (auto part = std::next(path.begin(), std::max<std::ptrdiff_t>(0, parts - kParts)); part != path.end();
       ++part)
    end /= *part;
  return printable(end.string()) == end.string() ? end.string() : std::string();
}

void refuse(UploadReport& report, const fs::path& path, const std::error_code& error) {
  UploadResult result;
  result.path = path;
  result.error = {
      error == std::errc::no_such_file_or_directory ? core::Errc::kNotFound : core::Errc::kInvalidArgument,
      trf("Cannot read {}: {}.", path.string(), error.message())};
  report.results.push_back(std::move(result));
  ++report.files;
}

/// The bin, other programs' stores, and what the file system keeps for itself.
bool is_hidden(const fs::path& path) {
  const auto name = path.filename();
  return name.native().starts_with('.') || name == "lost+found";
}

/// The visible files in `folder` and in all folders in it, also where links lead.
std::vector<fs::directory_entry> files_below(const fs::path& folder, UploadReport& report) {
  std::vector<fs::directory_entry> files;
  std::vector<fs::path> folders{folder};
  std::set<fs::path> followed;  // a link that leads back is followed once
  while (!folders.empty()) {
    const fs::path at = std::move(folders.back());
    folders.pop_back();
    std::error_code error;
    for (fs::directory_iterator entry(at, error); !error && entry != fs::directory_iterator();
         entry.increment(error)) {
      std::error_code vanished;
      if (is_hidden(entry->path())) continue;
      if (entry->is_regular_file(vanished)) files.push_back(*entry);
      if (!entry->is_directory(vanished)) continue;
      if (!entry->is_symlink(vanished) || followed.insert(fs::canonical(entry->path(), vanished)).second)
        folders.push_back(entry->path());
    }
    if (error) refuse(report, at, error);
  }
  std::ranges::sort(files, {}, &fs::directory_entry::path);
  return files;
}

void add_folder(const fs::path& folder, std::vector<UploadFile>& files, UploadReport& report) {
  for (const fs::directory_entry& file : files_below(folder, report)) {
    const std::string extension = extension_of(file.path());
    if (std::ranges::find(kAudioExtensions, extension) == kAudioExtensions.end()) {
      ++report.left_out[extension];
      continue;
    }
    std::error_code vanished;
    const std::uint64_t size = file.file_size(vanished);
    if (!vanished) files.push_back({file.path(), size, telling(file.path().lexically_relative(folder))});
  }
}

std::string_view name_of(UploadResult::Kind kind) {
  switch (kind) {
    case UploadResult::Kind::kAdded:
      return "added";
    case UploadResult::Kind::kAlreadyThere:
      return "already_there";
    case UploadResult::Kind::kOtherAudio:
      return "other_audio";
    case UploadResult::Kind::kRefused:
      return "refused";
  }
  return "refused";
}

/// "12 .jpg, 3 .wma, …": those first of which there are most.
std::string kinds_of(const std::map<std::string, std::size_t>& left_out) {
  constexpr std::size_t kShown = 5;
  std::vector<std::pair<std::string, std::size_t>> kinds(left_out.begin(), left_out.end());
  std::ranges::stable_sort(kinds, std::greater{}, &std::pair<std::string, std::size_t>::second);
  std::string text;
  for (std::size_t i = 0; i < std::min(kinds.size(), kShown); ++i) {
    const auto& [extension, count] = kinds[i];
    const std::string name = extension.empty() ? tr("without an extension") : printable(extension);
    text += fmt::format("{}{} {}", i > 0 ? ", " : "", count, name);
  }
  return kinds.size() > kShown ? text + ", …" : text;
}

json::object json_of(const UploadResult& result) {
  json::object object;
  object["path"] = valid_utf8(result.path.string());
  object["outcome"] = name_of(result.kind);
  if (result.kind == UploadResult::Kind::kRefused) {
    object["error"] = error_json(result.error);
  } else {
    object["song"] = result.song.json;
    object["searchable"] = result.searchable;
    object["guessed"] = result.guessed;
  }
  return object;
}

}  // namespace

std::vector<UploadFile> files_to_upload(const std::vector<std::string>& paths, UploadReport& report) {
  std::vector<UploadFile> files;
  for (const std::string& text : paths) {
    const fs::path path(text);
    std::error_code error;
    const fs::file_status status = fs::status(path, error);
    if (error) {
      refuse(report, path, error);
    } else if (fs::is_directory(status)) {
      add_folder(path, files, report);
    } else {
      const std::uint64_t size = fs::is_regular_file(status) ? fs::file_size(path, error) : 0;
      files.push_back({path, error ? 0 : size, telling(path.filename())});
    }
  }
  report.files += files.size();
  return files;
}

std::size_t UploadReport::count(UploadResult::Kind kind) const {
  return static_cast<std::size_t>(std::ranges::count(results, kind, &UploadResult::kind));
}

ExitCode UploadReport::exit_code() const {
  if (stopped) return interface::exit_code(stopped->code);
  return count(UploadResult::Kind::kRefused) > 0 ? ExitCode::kFailed : ExitCode::kOk;
}

void UploadReport::print(Console& console) const {
  using Kind = UploadResult::Kind;
  const std::size_t refused = count(Kind::kRefused);
  const std::size_t other = count(Kind::kOtherAudio);
  for (const UploadResult& result : results) {
    if (result.kind == Kind::kRefused) {
      console.err << trf("refused: {}: {}", printable(result.path.string()), describe(result.error)) << '\n';
    } else if (result.kind == Kind::kOtherAudio) {
      console.err << trf("other audio: {}: the song is there already with different audio, which stays",
                         printable(result.path.string()))
                  << '\n';
    }
    if (result.guessed && result.kind != Kind::kAlreadyThere) {
      console.err << trf("guessed: {}: “{}” by {}", printable(result.path.string()),
                         printable(result.song.title), printable(result.song.artist))
                  << '\n';
    }
  }
  print_advice(console);
  const double rate = static_cast<double>(bytes) / std::max(time.count(), 0.001);
  console.out << trf("{} added, {} already there, {} refused", count(Kind::kAdded),
                     count(Kind::kAlreadyThere) + other, refused)
              << " (" << format_bytes(static_cast<double>(bytes)) << ", " << format_bytes(rate) << "/s, "
              << format_duration(static_cast<std::size_t>(time.count() + 0.5)) << ")\n";
  const auto unsearchable =
      static_cast<unsigned long>(std::ranges::count(results, false, &UploadResult::searchable));
  if (unsearchable > 0) {
    console.out << fmt::format(fmt::runtime(trn("{} song is stored, but search will find it only later.",
                                                "{} songs are stored, but search will find them only later.",
                                                unsearchable)),
                               unsearchable)
                << '\n';
  }
  if (stopped && results.size() < files) {
    const auto left = static_cast<unsigned long>(files - results.size());
    console.err << fmt::format(
                       fmt::runtime(trn("{} file is left; run the same command again to go on.",
                                        "{} files are left; run the same command again to go on.", left)),
                       left)
                << '\n';
  }
}

/// What was not sent, and what to do about it.
void UploadReport::print_advice(Console& console) const {
  const auto untagged =
      static_cast<unsigned long>(std::ranges::count_if(results, [](const UploadResult& result) {
        return result.kind == UploadResult::Kind::kRefused && result.error.code == core::Errc::kMissingTags;
      }));
  if (untagged > 0) {
    console.err
        << tr("Title and artist can be said with --title and --artist, or taken from the names of files and "
              "folders with --guess.")
        << '\n';
  }
  unsigned long others = 0;
  for (const auto& [extension, count] : left_out) others += count;
  if (others > 0) {
    console.err << fmt::format(fmt::runtime(trn("{} other file was left out: {}",
                                                "{} other files were left out: {}", others)),
                               others, kinds_of(left_out))
                << '\n';
  }
}

void UploadReport::print_json(Console& console) const {
  json::object object;
  for (const auto kind : {UploadResult::Kind::kAdded, UploadResult::Kind::kAlreadyThere,
                          UploadResult::Kind::kOtherAudio, UploadResult::Kind::kRefused}) {
    object[name_of(kind)] = count(kind);
  }
  object["left"] = files - results.size();
  json::object others;
  for (const auto& [extension, count] : left_out) others[valid_utf8(extension)] = count;
  object["left_out"] = std::move(others);
  object["bytes"] = bytes;
  object["seconds"] = time.count();
  if (stopped) object["stopped"] = error_json(*stopped);
  json::array array;
  for (const UploadResult& result : results) array.push_back(json_of(result));
  object["files"] = std::move(array);
  console.out << json::serialize(object) << '\n';
}

}  // namespace kadenza::interface
