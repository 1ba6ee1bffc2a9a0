// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/export/selection.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "core/song.hpp"
#include "core/tag_fields.hpp"
#include "interface/i18n.hpp"
#include "middleware/json_answers.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kListPageBytesMax = 64 * 1024 * 1024;

/// A member of a song as the text of core::TagValues.
std::string tag_text(const boost::json::value& value) {
  if (value.is_string()) return std::string(value.get_string());
  if (value.is_bool()) return value.get_bool() ? "1" : "";
  if (value.is_number()) return fmt::format("{}", value.to_number<double>());
  if (value.is_object()) return core::json_text(value.get_object(), "name");
  if (!value.is_array()) return {};
  std::vector<std::string> items;
  for (const auto& item : value.get_array()) items.push_back(tag_text(item));
  return fmt::format("{}", fmt::join(items, "\n"));
}

core::Tags song_tags(const boost::json::object& song) {
  core::Tags tags;
  for (const core::TagField& field : core::tag_fields()) {
    if (const auto* value = song.if_contains(field.name)) field.set(tags, tag_text(*value));
  }
  if (tags.artists.size() == 1 && tags.artists.front() == tags.artist) tags.artists.clear();
  return tags;
}

core::Result<ExportTrack> read_track(const boost::json::object& object) {
  ExportTrack track;
  KADENZA_TRY(track.song, middleware::read_song(object));
  track.song.json = boost::json::object();
  // Both become parts of file names.
  if (!core::SongId::parse(track.song.id) || !core::Digest::parse(track.song.audio_hash))
    return core::fail(core::Errc::kInvalidArgument, tr("The server sent a song with an invalid id or hash."));
  const core::Tags tags = song_tags(object);
  track.album_artist = tags.listed_artist();
  track.album_id = core::json_text(object, "album_id");
  track.disc = tags.disc;
  track.number = tags.track;
  track.multi_disc = tags.disc > 1 || tags.disc_total > 1;
  track.album_folder = tags.qualified_album();
  track.tags = boost::json::serialize(boost::json::value_from(core::changed_tags({}, tags)));
  // Parts of file names too.
  const auto hash = [&object](std::string_view key) {
    auto text = core::json_text(object, key);
    return core::Digest::parse(text) ? text : std::string();
  };
  track.cover_hash = hash("cover_hash");
  track.lyrics_hash = hash("lyrics_hash");
  track.attachments_corrected =
      std::ranges::any_of(core::json_texts(object, "corrected"),
                          [](const std::string& field) { return field == "cover" || field == "lyrics"; });
  return track;
}

/// Collects tracks from the server's lists.
class TrackLister {
 public:
  explicit TrackLister(middleware::Client& client) : client_(client) {}

  core::Task<core::Result<void>> add_songs(std::string target, const char* key) {
    Visit add = [this](const boost::json::object& song) -> core::Result<void> {
      KADENZA_TRY(auto track, read_track(song));
      selection_.tracks.push_back(std::move(track));
      return {};
    };
    return for_each_item(std::move(target), key, std::move(add));
  }

  core::Task<core::Result<void>> add_albums(const std::string& title_or_id) {
    const auto wanted = core::normalise(title_or_id);
    std::set<std::string> ids;
    Visit match = [&](const boost::json::object& album) -> core::Result<void> {
      const auto id = core::json_text(album, "id");
      if (id == wanted || core::normalise(core::json_text(album, "title")) == wanted) ids.insert(id);
      return {};
    };
    std::string albums = "/api/v1/albums?order=title&limit=500";
    auto listed = co_await for_each_item(std::move(albums), "items", std::move(match));
    for (const auto& id : ids) {
      if (!listed) break;
      auto target = fmt::format("/api/v1/albums/{}", core::percent_encoded(id));
      listed = co_await add_songs(std::move(target), "songs");
    }
    co_return listed;
  }

  ExportSelection take() { return std::move(selection_); }

 private:
  using Visit = std::function<core::Result<void>(const boost::json::object&)>;

  /// A JSON object whose member `key` is an array.
  core::Task<core::Result<boost::json::object>> page(const std::string& target, const char* key) {
    middleware::Request request(boost::beast::http::verb::get, target);
    KADENZA_CO_TRY(auto response, co_await client_.nodes().send(request));
    if (response.status() >= 400) {
      KADENZA_CO_TRY(auto problem, co_await middleware::read_problem(response));
      co_return std::unexpected(std::move(problem));
    }
    KADENZA_CO_TRY(const auto body, co_await response.read_all(kListPageBytesMax));
    boost::system::error_code malformed;
    auto value = boost::json::parse(body, malformed);
    if (!value.is_object() || !value.get_object()[key].is_array())
      co_return std::unexpected(middleware::no_node_at(response.endpoint()));
    co_return std::move(value.get_object());
  }

  core::Task<core::Result<void>> for_each_item(std::string first, const char* key, Visit visit) {
    for (std::string target = first;;) {
      KADENZA_CO_TRY(const auto list, co_await page(target, key));
      selection_.partial = selection_.partial || core::json_flag(list, "partial");
      for (const auto& item : list.at(key).get_array()) {
        if (item.is_object()) KADENZA_CO_TRY_VOID(visit(item.get_object()));
      }
      const auto next = core::json_text(list, "next");
      if (next.empty()) co_return core::Result<void>();
      target = fmt::format("{}&cursor={}", first, core::percent_encoded(next));
    }
  }

  middleware::Client& client_;
  ExportSelection selection_;
};

/// Tags often lack the disc total, so disc 1 learns from the other discs that it is not alone.
void mark_multi_disc_albums(std::vector<ExportTrack>& tracks) {
  std::set<std::string> albums;
  for (const auto& track : tracks) {
    if (track.multi_disc && !track.album_id.empty()) albums.insert(track.album_id);
  }
  for (auto& track : tracks) track.multi_disc = albums.contains(track.album_id);
}

void sort_unique_tracks(std::vector<ExportTrack>& tracks) {
  const auto order = [](const ExportTrack& track) {
    return std::tie(track.album_artist, track.album_folder, track.disc, track.number, track.song.id);
  };
  std::sort(tracks.begin(), tracks.end(), [&](const auto& a, const auto& b) { return order(a) < order(b); });
  const auto same = [](const ExportTrack& a, const ExportTrack& b) { return a.song.id == b.song.id; };
  tracks.erase(std::unique(tracks.begin(), tracks.end(), same), tracks.end());
}

}  // namespace

core::Task<core::Result<ExportSelection>> select_tracks(middleware::Client& client,
                                                        const std::optional<std::string>& artist,
                                                        const std::optional<std::string>& album) {
  core::ArtistId artist_id;
  if (artist) artist_id = core::ArtistId::parse(*artist).value_or(core::artist_id(*artist));
  TrackLister lister(client);
  core::Result<void> listed;
  if (album) {
    listed = co_await lister.add_albums(*album);
  } else {
    std::string target = "/api/v1/songs?order=title&limit=500";
    if (artist) target.append("&artist=").append(artist_id.text());
    listed = co_await lister.add_songs(std::move(target), "items");
  }
  if (!listed) co_return std::unexpected(std::move(listed).error());

  auto selection = lister.take();
  mark_multi_disc_albums(selection.tracks);
  if (artist && album) {
    std::erase_if(selection.tracks, [&](const ExportTrack& track) {
      return core::artist_id(track.album_artist) != artist_id &&
             core::artist_id(track.song.artist) != artist_id;
    });
  }
  if (selection.tracks.empty() && (artist || album)) {
    co_return core::fail(
        core::Errc::kNotFound,
        tr("No songs match. Give the full name of the artist or album, as kadenza search shows it."));
  }
  sort_unique_tracks(selection.tracks);
  co_return selection;
}

}  // namespace kadenza::interface
