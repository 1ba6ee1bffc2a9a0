// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/file_identity.hpp"
#include "core/tag_fields.hpp"
#include "interface/upload/file_memory.hpp"
#include "interface/upload/folder_groups.hpp"
#include "interface/upload/upload_options.hpp"
#include "middleware/client.hpp"
#include "rules/ingest/recordings.hpp"

namespace kadenza::interface {

/// A song as the node plans it (docs/reference/folder-uploads.md).
struct PlannedUpload {
  const UploadFile* file = nullptr;
  const UploadFile* cover = nullptr;
  const UploadFile* artist_picture = nullptr;
  std::string query, lyrics;
  std::string match;
  std::optional<core::FileIdentity> source;  ///< the id of its names, and its tags
  std::chrono::milliseconds duration{0};
  bool lossless = false;
  rules::ingest::AudioTraits audio;  ///< for --dry-run
  /// For --dry-run: set if the library seems to have the song, to whether it has it in a lossless format.
  std::optional<bool> stored_lossless;
  std::string title, artist, album, album_artist, album_qualifier;
  std::uint64_t disc = 0, track = 0, year = 0;
  core::TagValues tags;  ///< only if asked for
  bool guessed = false, cut = false;
  std::optional<std::size_t> after;  ///< index of the song that must be stored first
  std::vector<core::Message> warnings;
  std::optional<core::Error> error, expected_error;
};

struct GroupPlan {
  std::vector<PlannedUpload> songs;
  std::vector<const UploadFile*> used_sidecars;
  std::vector<std::pair<const UploadFile*, core::Message>> warnings;
};

/// Asks the node how to upload one group after the other. Remembers their albums, so that releases with equal
/// names stay apart before either is stored. One thread, one call at a time; errors are the client's.
class UploadPlanner {
 public:
  UploadPlanner(middleware::Client& client, const UploadOptions& options, bool with_tags = false,
                FileMemory* memory = nullptr)
      : client_(client), options_(options), with_tags_(with_tags), memory_(memory) {}

  core::Task<core::Result<GroupPlan>> plan(const FolderGroup& group);

 private:
  std::optional<core::SongId> known_song(const UploadFile& file) const;
  /// Adds `earlier_albums` to the request.
  core::Task<core::Result<boost::json::object>> request_plan(boost::json::object& request);
  /// Tells the listing which songs its new files may be after a move. False if there are none.
  bool add_vanished(const GroupPlan& plan, std::span<const UploadFile* const> files,
                    boost::json::array& listing);

  middleware::Client& client_;
  const UploadOptions& options_;
  const bool with_tags_;
  FileMemory* const memory_;
  std::multimap<std::string, std::string> albums_;  ///< JSON by name
};

}  // namespace kadenza::interface
