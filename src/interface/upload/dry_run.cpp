// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/dry_run.hpp"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/file_identity.hpp"
#include "core/identity.hpp"
#include "interface/i18n.hpp"
#include "interface/upload/planner.hpp"

namespace kadenza::interface {

void DryRun::count_bytes(const UploadFile* file) {
  if (file != nullptr && counted_.insert(file).second) bytes_ += file->stamp.size;
}

void DryRun::add_stored(const PlannedUpload& song, bool update) {
  ++stored_;
  if (update && song.lossless && song.stored_lossless == false) count_bytes(song.file);
}

const std::string* DryRun::add(const PlannedUpload& song) {
  const core::Tags tags = core::with_values({}, song.tags);
  for (auto [at, end] = recordings_.equal_range(tags.song_id()); at != end; ++at) {
    Recording& earlier = at->second;
    const core::Tags theirs = core::with_values({}, earlier.tags);
    if (core::TrackPosition::of(tags).differs_from(core::TrackPosition::of(theirs)) ||
        core::is_other_recording(tags, song.duration, theirs, earlier.audio.duration))
      continue;
    if (song.match != "copy" &&
        rules::ingest::compare_audio(song.audio, earlier.audio) == rules::ingest::Likeness::kDifferent)
      continue;
    if (!song.lossless || std::exchange(earlier.lossless, true)) return earlier.path;
    count_bytes(song.file);  // it will replace the lossy one
    return nullptr;
  }
  Recording recording{song.tags, song.audio, song.lossless, &song.file->path};
  std::erase_if(recording.tags, [](const auto& tag) {
    const auto& name = tag.first;
    return name != "disc" && name != "track" && name != "year" && name != "album" &&
           name != "album_version" && !name.starts_with("musicbrainz_re");
  });
  recordings_.emplace(tags.song_id(), std::move(recording));
  for (const UploadFile* file : {song.file, song.cover, song.artist_picture}) count_bytes(file);
  bytes_ += song.lyrics.size();

  const auto key = fmt::format("{}\n{}\n{}", core::normalise(song.album_artist), core::normalise(song.album),
                               song.album_qualifier);
  Album& album = albums_.try_emplace(key, Album{song.album_artist, song.album, 0, {}}).first->second;
  if (!song.album.empty()) album.year = std::max(album.year, song.year);
  Track track{song.disc,           song.track,       song.title,
              song.artist,         &song.file->path, song.cover != nullptr ? &song.cover->path : nullptr,
              !song.lyrics.empty()};
  const auto position = [](const Track& some) { return std::pair(some.disc, some.number); };
  const auto place = std::ranges::upper_bound(album.tracks, position(track), {}, position);
  album.tracks.insert(place, std::move(track));
  ++songs_;
  return nullptr;
}

std::size_t DryRun::albums() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(albums_, [](const auto& item) { return !item.second.title.empty(); }));
}

void DryRun::print_albums(Console& console) const {
  for (const auto& [key, album] : albums_) {
    console.out << printable(album.artist) << " - "
                << (album.title.empty() ? tr("(no album)") : printable(album.title));
    if (album.year > 0) console.out << " (" << album.year << ')';
    if (const auto* cover = album.tracks.front().cover)
      console.out << "  " << trf("[cover: {}]", printable(*cover));
    console.out << '\n';
    for (const Track& track : album.tracks) {
      std::string number = track.number > 0 ? std::to_string(track.number) : "";
      if (album.tracks.back().disc > 1) number = fmt::format("{}-{:0>2}", track.disc, number);
      console.out << fmt::format("{:>6}  {}", number, printable(track.title));
      if (track.artist != album.artist) console.out << " - " << printable(track.artist);
      console.out << '\n';
    }
  }
}

void DryRun::print_json_member(Console& console) const {
  console.out << R"("albums":[)";
  const char* separator = "";
  for (const auto& [key, album] : albums_) {
    boost::json::array songs;
    for (const Track& track : album.tracks) {
      boost::json::object song{{"path", valid_utf8(*track.path)},
                               {"title", track.title},
                               {"artist", track.artist},
                               {"disc", track.disc},
                               {"track", track.number},
                               {"lyrics", track.lyrics},
                               {"cover", nullptr}};
      if (track.cover != nullptr) song["cover"] = valid_utf8(*track.cover);
      songs.push_back(std::move(song));
    }
    const boost::json::object object{
        {"artist", album.artist}, {"title", album.title}, {"year", album.year}, {"songs", std::move(songs)}};
    console.out << std::exchange(separator, ",") << boost::json::serialize(object);
  }
  console.out << fmt::format(R"(],"songs_to_add":{},"songs_stored":{},"bytes_needed":{},)", songs_, stored_,
                             bytes_);
}

}  // namespace kadenza::interface
