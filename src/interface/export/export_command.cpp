// SPDX-License-Identifier: AGPL-3.0-or-later
// kadenza export
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/export/destination.hpp"
#include "interface/export/selection.hpp"
#include "interface/export/sidecars.hpp"
#include "interface/i18n.hpp"
#include "interface/listening/personal_export.hpp"
#include "interface/progress.hpp"
#include "interface/song_file.hpp"

namespace kadenza::interface {
namespace {

/// One run of the command. A song that fails is reported and skipped, unless all others would fail too.
class LibraryExport {
 public:
  LibraryExport(const CommandLine& line, Console& console)
      : options_(line.library_export_options), json_(line.client.json), console_(console) {}

  core::Task<core::Result<void>> run(middleware::Client& client) {
    KADENZA_CO_TRY(selection_, co_await select_tracks(client, options_.artist, options_.album));
    KADENZA_CO_TRY(auto destination, ExportDestination::open(options_.folder));
    started_ = true;
    std::uint64_t total = 0;
    for (const auto& track : selection_.tracks) total += track.song.size;
    Progress progress(console_, total, selection_.tracks.size());
    const auto executor = co_await boost::asio::this_coro::executor;
    for (const auto& track : selection_.tracks) {
      // Verifying existing files never suspends, and Ctrl-C is noticed only by the event loop.
      co_await boost::asio::post(executor, boost::asio::use_awaitable);
      auto saved = co_await save(client, destination, track, progress);
      if (!saved) {
        const bool fatal = co_await is_fatal(client, saved.error().code);
        if (fatal) co_return saved;
        note_failure(track, saved.error(), progress);
      }
      progress.item_done();
    }
    if (!options_.artist && !options_.album) {
      KADENZA_CO_TRY(personal_data_, co_await export_personal_data(client, options_.folder, exported_files_));
    }
    KADENZA_CO_TRY_VOID(co_await save_sidecars(client, progress));
    co_return core::Result<void>();
  }

  ExitCode report(const core::Result<void>& ended) {
    if (!started_) return failed(console_, ended.error(), json_);
    const std::size_t left = selection_.tracks.size() - exported_ - already_there_ - failed_;
    if (json_) {
      boost::json::object object{{"exported", exported_}, {"already_there", already_there_},
                                 {"failed", failed_},     {"left", left},
                                 {"bytes", bytes_},       {"partial", selection_.partial}};
      if (!personal_data_.empty()) object["personal_data"] = valid_utf8(personal_data_.string());
      if (!ended) object["stopped"] = error_json(ended.error());
      object["incomplete_folders"] = incomplete_folders_;
      object["files"] = std::move(files_);
      console_.out << boost::json::serialize(object) << '\n';
    } else {
      console_.out << trf("Exported: {} ({}). Already there: {}. Failed: {}.", exported_,
                          format_bytes(static_cast<double>(bytes_)), already_there_, failed_)
                   << '\n';
      if (!personal_data_.empty())
        console_.out << trf("Your playlists, stars and plays: {}", printable(personal_data_.string()))
                     << '\n';
      if (!ended) failed(console_, ended.error(), false);
      if (left + failed_ > 0)
        console_.err << trf("Songs not exported: {}. Run the command again to resume.", left + failed_)
                     << '\n';
      if (selection_.partial)
        console_.err << tr("The server's song list may be incomplete. Run the command again later.") << '\n';
    }
    if (!ended) return exit_code(ended.error().code);
    return failed_ > 0 || !incomplete_folders_.empty() || selection_.partial ? ExitCode::kFailed
                                                                             : ExitCode::kOk;
  }

 private:
  core::Task<core::Result<void>> save(middleware::Client& client, ExportDestination& destination,
                                      const ExportTrack& track, Progress& progress) {
    KADENZA_CO_TRY(const auto place, destination.place(track));
    if (!place.complete) {
      const auto partial = place.file.parent_path() / fmt::format(".kadenza-{}.part", track.song.audio_hash);
      KADENZA_CO_TRY(auto file, SongFile::open_new(place.file, partial));
      auto downloaded = co_await download_song(client, track.song, file, progress);
      if (!downloaded) co_return downloaded;
    }
    exported_files_[track.song.id] = place.file;
    note_success(track, place, progress);
    folders_[place.file.parent_path().string()].emplace_back(&track, place.file.filename().string());
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> save_sidecars(middleware::Client& client, Progress& progress) {
    for (const auto& [folder, names] : folders_) {
      std::vector<ExportedFile> songs;
      for (const auto& [track, name] : names) songs.push_back({track, std::filesystem::path(folder) / name});
      auto saved = co_await export_sidecars(client, songs);
      if (saved) continue;
      const bool fatal = co_await is_fatal(client, saved.error().code);
      if (fatal) co_return saved;
      incomplete_folders_.push_back(
          boost::json::object{{"path", valid_utf8(folder)}, {"error", error_json(saved.error())}});
      if (!json_)
        progress.say(trf("Cannot export the covers, lyrics or tags of {}: {}", printable(folder),
                         describe(saved.error())));
    }
    co_return core::Result<void>();
  }

  static core::Task<bool> is_fatal(middleware::Client& client, core::Errc code) {
    if (exit_code(code) != ExitCode::kUnreachable)
      co_return code == core::Errc::kNoSpace || exit_code(code) != ExitCode::kFailed;
    // Either the servers are down, or only the replicas of this song.
    middleware::Request request(boost::beast::http::verb::get, "/api/v1/session");
    const auto response = co_await client.nodes().send(request);
    co_return !response || response->status() >= 400;
  }

  void note_success(const ExportTrack& track, const ExportDestination::Place& place, Progress& progress) {
    if (place.complete) {
      ++already_there_;
      progress.skipped(track.song.size);
    } else {
      ++exported_;
      bytes_ += track.song.size;
    }
    if (json_) {
      files_.push_back(boost::json::object{{"id", track.song.id},
                                           {"outcome", place.complete ? "already_there" : "exported"},
                                           {"path", valid_utf8(place.file.string())}});
    } else if (place.renamed) {
      progress.say(trf("A different file has this song's name. Saved as {}", printable(place.file.string())));
    }
  }

  void note_failure(const ExportTrack& track, const core::Error& error, Progress& progress) {
    ++failed_;
    progress.skipped(track.song.size);
    if (json_) {
      files_.push_back(
          boost::json::object{{"id", track.song.id}, {"outcome", "failed"}, {"error", error_json(error)}});
    } else {
      progress.say(trf("Cannot export “{}” by {}: {}", printable(track.song.title),
                       printable(track.song.artist), describe(error)));
    }
  }

  const LibraryExportOptions& options_;
  const bool json_;
  Console& console_;
  ExportSelection selection_;
  bool started_ = false;
  std::size_t exported_ = 0, already_there_ = 0, failed_ = 0;
  std::uint64_t bytes_ = 0;
  ExportedFiles exported_files_;
  std::filesystem::path personal_data_;
  boost::json::array files_, incomplete_folders_;
  std::map<std::string, std::vector<std::pair<const ExportTrack*, std::string>>>
      folders_;  ///< with file names
};

}  // namespace

ExitCode run_library_export(const CommandLine& line, Console& console, const middleware::TokenStore& tokens) {
  LibraryExport job(line, console);
  return job.report(
      run_client(line.client, tokens, [&job](middleware::Client& client) { return job.run(client); }));
}

}  // namespace kadenza::interface
