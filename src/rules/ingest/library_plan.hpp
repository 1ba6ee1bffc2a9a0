// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "core/music_library.hpp"
#include "rules/ingest/albums.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/folder_plan.hpp"
#include "rules/ingest/media_reader.hpp"

/// Completes a folder's plan with what the library already stores, and converts it to the tag overrides of
/// each song. Uploads and library folders both use it. The coroutines only read the library; arguments passed
/// by reference must outlive them.
namespace kadenza::rules::ingest {

/// A larger CUE sheet, lyrics file or manifest is not read.
std::uint64_t text_bytes_max(FileRole role);
/// The facts of such a file of `size` bytes; an error if it is too large. Pure.
FileFacts text_facts(FileRole role, std::uint64_t size, std::string_view bytes);
/// `print` is the audio_print() of the excerpts.
FileFacts audio_facts(Inspection inspection, std::string print);

struct LibraryPlan {
  FolderPlan plan;
  std::vector<Release> releases;
};

/// plan_folder(), with the manifests among the files applied, and with qualifiers that keep its albums apart
/// from other releases with their names. `earlier` are the releases of groups that may not be stored yet.
/// Stores nothing, and reads a few KiB of stored songs that the files may be copies of; errors are the
/// library's.
core::Task<core::Result<LibraryPlan>> plan_for_library(core::MusicLibrary& library, const core::Clock& clock,
                                                       Folder folder, std::vector<Release> earlier,
                                                       core::Deadline deadline);

/// For each planned song, the stored song that it probably is, judging by names, lengths and prints.
/// `update`: as TagOverrides::update.
core::Task<core::Result<std::vector<std::optional<core::Song>>>> predict_stored(
    core::MusicLibrary& library, const core::Clock& clock, const Folder& folder, const FolderPlan& plan,
    bool update, core::Deadline deadline);

/// The overrides for a planned song, without pictures: the caller reads `song.cover` and
/// `song.artist_picture` and passes them through MediaReader::prepare_cover(). Pure.
core::TagOverrides planned_overrides(const PlannedSong& song);

}  // namespace kadenza::rules::ingest
