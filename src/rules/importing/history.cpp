// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/history.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <unicode/unistr.h>

#include "core/json_input.hpp"
#include "core/text.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::array<std::string_view, 7> kSourceNames{"kadenza", "navidrome", "subsonic",    "itunes",
                                                       "spotify", "exportify", "listenbrainz"};
constexpr std::size_t kPathBytesMax = 4096;
constexpr std::size_t kRulesBytesMax = 256U << 10U;  ///< more than a smart playlist may have

}  // namespace

std::string_view to_string(Source source) {
  return kSourceNames[static_cast<std::size_t>(source)];
}

std::optional<Source> parse_source(std::string_view name) {
  const auto found = std::ranges::find(kSourceNames, name);
  if (found == kSourceNames.end()) return std::nullopt;
  return static_cast<Source>(found - kSourceNames.begin());
}

std::string Track::label() const {
  if (!artist.empty()) return title.empty() ? artist : artist + " - " + title;
  if (!title.empty()) return title;
  return path.empty() && id ? id->text() : path;
}

void History::take_text(std::string& text, std::size_t bytes_max) {
  if (std::ranges::any_of(text, [](unsigned char c) { return c >= 0x80; })) {
    const auto wide = icu::UnicodeString::fromUTF8(std::string_view(text).substr(0, bytes_max + 4));
    text.clear();
    wide.toUTF8String(text);
  }
  core::truncate_utf8(text, bytes_max);
  text.shrink_to_fit();
  text_bytes_ += text.size();
}

core::Result<void> History::check_song(EntryIndex index) const {
  if (index < entries_.size() && entries_[index].kind == core::ItemKind::kSong) return {};
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("import_unknown_song", "The file refers to a song that it does not list."));
}

core::Result<void> History::check_limits() const {
  if (entries_.size() > kEntriesMax || references_ > kReferencesMax || text_bytes_ > kTextBytesMax ||
      playlists_.size() + bookmarks_.size() + stations_.size() > kListsMax)
    return too_much_history();
  return {};
}

core::Result<EntryIndex> History::add(Entry entry) {
  for (auto* text : {&entry.title, &entry.artist, &entry.album, &entry.musicbrainz_recording, &entry.isrc})
    take_text(*text, core::kTagTextBytesMax);
  take_text(entry.path, kPathBytesMax);
  references_ += entry.plays.size();
  entries_.push_back(std::move(entry));
  KADENZA_TRY_VOID(check_limits());
  return static_cast<EntryIndex>(entries_.size() - 1);
}

core::Result<void> History::add_play(EntryIndex song, core::WallTime time) {
  KADENZA_TRY_VOID(check_song(song));
  entries_[song].plays.push_back(time);
  ++references_;
  return check_limits();
}

core::Result<void> History::add(SavedPlaylist playlist) {
  for (const EntryIndex song : playlist.songs) KADENZA_TRY_VOID(check_song(song));
  take_text(playlist.name, core::kNameBytesMax);
  take_text(playlist.comment, core::kCommentBytesMax);
  take_text(playlist.key, core::kNameBytesMax);
  take_text(playlist.file, kPathBytesMax);
  if (core::trimmed(playlist.name, core::kWhitespace).empty()) playlist.name = "Playlist";
  take_text(playlist.rules, kRulesBytesMax);
  references_ += playlist.songs.size();
  playlists_.push_back(std::move(playlist));
  return check_limits();
}

core::Result<void> History::add(SavedBookmark bookmark) {
  KADENZA_TRY_VOID(check_song(bookmark.song));
  take_text(bookmark.comment, core::kCommentBytesMax);
  bookmarks_.push_back(std::move(bookmark));
  return check_limits();
}

core::Result<void> History::add(core::RadioStation station) {
  take_text(station.name, core::kNameBytesMax);
  // A URL that is too long must be refused later, not cut to another URL.
  take_text(station.stream_url, core::kCommentBytesMax * 2);
  take_text(station.homepage_url, core::kCommentBytesMax * 2);
  stations_.push_back(std::move(station));
  return check_limits();
}

std::unexpected<core::Error> too_much_history() {
  return core::fail(
      core::Errc::kTooLarge,
      core::message("import_too_many_items",
                    "An import is limited to {} songs, {} plays and playlist entries, {} playlists and "
                    "{} MiB of names. Import the data in parts.",
                    kEntriesMax, kReferencesMax, kListsMax, kTextBytesMax >> 20U));
}

core::WallTime date_added_on_server(core::WallTime created, core::WallTime first_song, core::WallTime album) {
  return created > std::max(first_song, album) + std::chrono::days(1) ? created : album;
}

std::optional<core::WallTime> parse_time(std::string_view text) {
  constexpr std::size_t kDateLength = 10, kMinuteLength = 16;
  text = core::trimmed(text, core::kWhitespace);
  if (text.size() < kMinuteLength) return std::nullopt;
  const auto zone_at = std::min(text.find_first_of(" Z+-", kMinuteLength), text.size());
  std::string time(text.substr(0, zone_at));
  time[kDateLength] = 'T';
  if (time.size() == kMinuteLength) time += ":00";
  const auto rest = core::trimmed(text.substr(zone_at), core::kWhitespace);
  std::string zone(rest.substr(0, rest.find(' ')));
  if (zone.empty() || zone == "UTC") zone = "Z";
  if (zone.size() == 5) zone.insert(3, 1, ':');
  return core::parse_rfc3339(time + zone);
}

std::uint64_t parse_count(std::string_view text, std::uint64_t largest) {
  text = core::trimmed(text, core::kWhitespace);
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value <= largest ? value : 0;
}

}  // namespace kadenza::rules::importing
