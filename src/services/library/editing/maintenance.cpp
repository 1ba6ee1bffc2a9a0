// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/maintenance.hpp"

#include <algorithm>
#include <utility>

#include "core/backoff.hpp"
#include "core/log.hpp"
#include "services/library/editing/conflicts.hpp"

namespace kadenza::services::library {
namespace {

using core::Errc;
using core::Result;
using core::Song;
using core::Task;

const core::Receipt needs_quorum;

/// The pause between expiry passes doubles from the first to the last. A node that has just started may hold
/// copies that expired meanwhile; no replica accepts them, so they delay drains and changes of R until freed.
constexpr std::chrono::seconds kFirstExpiryInterval{4};
constexpr std::chrono::seconds kExpiryInterval = std::chrono::minutes(20);
constexpr auto kStepTimeout = std::chrono::minutes(2);
/// Leaves the disk and the media workers to listeners and uploads.
constexpr auto kRereadPause = std::chrono::milliseconds(20);
constexpr std::size_t kRereadPage = 500;

/// Whether `stored` is `read` with its bytes taken for Latin-1.
bool is_misdecoded(std::string_view stored, std::string_view read) {
  const auto is_lead = [](unsigned char c) { return c >= 0xC0; };
  const auto beyond_latin1 = [](unsigned char c) { return c > 0xC3; };
  const auto foreign = std::ranges::count_if(read, is_lead);
  if (foreign == 0 || std::ranges::any_of(stored, beyond_latin1)) return false;
  // Double-byte encodings have at most one ASCII byte for each character.
  const auto is_letter = [](unsigned char c) { return c > ' ' && c < 0x80; };
  if (std::ranges::count_if(stored, is_letter) > std::ranges::count_if(read, is_letter) + foreign)
    return false;
  // The old reader turned the bytes 0x80 to 0x9F into spaces, so those count as foreign too.
  const auto spare = std::ranges::count_if(stored, is_lead) + std::ranges::count(stored, ' ') -
                     std::ranges::count(read, ' ');
  for (const char c : read) {
    if (static_cast<unsigned char>(c) >= 0x80 || c == ' ') continue;
    const auto at = stored.find(c);
    if (at == std::string_view::npos) return false;
    stored.remove_prefix(at + 1);
  }
  return spare >= foreign;
}

bool is_repeated(const std::string& stored, const std::string& read) {
  std::string repeated = read;
  while (repeated.size() < stored.size()) repeated += "; " + read;
  return repeated == stored;
}

Task<Result<void>> reread_song(const Editing& editing, Song song) {
  const auto deadline = editing.clock.now() + kStepTimeout;
  auto read = co_await editing.songs.reread(song.id, deadline);
  core::TagValues values{{std::string(core::kParserField), ""}};
  if (read) {
    const auto& file = read->record.song;
    // Files that needed the uploader's title or artist have other tags all the same.
    auto tags = file.tags;
    if (tags.title.empty()) tags.title = song.tags.title;
    if (tags.artist.empty()) tags.artist = song.tags.artist;
    if (const auto checked = core::checked_tags(std::move(tags))) {
      values.merge(song.parser_version == 0 ? reread_values(song.tags, *checked)
                                            : reread_credits(song.tags, *checked));
    }
  } else if (read.error().code != Errc::kDamagedMedia && read.error().code != Errc::kUnsupportedMedia) {
    co_return std::unexpected(read.error());
  }
  // A later reader has taken all of these, unless the uploader chose otherwise.
  if (read && song.parser_version == 0) {
    const auto& file = read->record.song;
    if (file.stream && song.generation == 0) values.emplace(core::kStreamField, file.stream->text());
    if (read->cover && !song.cover) {
      KADENZA_CO_TRY(const auto cover, co_await store_attachment(editing, std::move(read->cover->bytes),
                                                                 needs_quorum, deadline));
      values.emplace(core::kCoverField, cover.text());
    }
    if (read->lyrics && !read->lyrics->empty()) {
      Bytes text(read->lyrics->begin(), read->lyrics->end());
      KADENZA_CO_TRY(const auto lyrics,
                     co_await store_attachment(editing, std::move(text), needs_quorum, deadline));
      values.emplace(core::kLyricsField, lyrics.text());
    }
  }
  std::vector<core::Amendment> amendments;
  for (const auto& [field, value] : values)
    amendments.push_back({field, core::TrackPosition::of(song.tags), core::kParserVersion, value});
  std::vector rows{core::amended(song, amendments)};
  if (!check_row_size(rows.front())) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await editing.rows.merge(std::move(rows)));
  co_return Result<void>();
}

}  // namespace

core::TagValues reread_values(const core::Tags& stored, const core::Tags& read) {
  constexpr std::uint16_t kYearMin = 1000;
  const auto garbled = [](const std::string& old, const std::string& now) {
    return !now.empty() && (is_repeated(old, now) || is_misdecoded(old, now));
  };
  const auto is_files = [&](std::string core::Tags::*name) {
    return stored.*name == read.*name || garbled(stored.*name, read.*name);
  };
  auto values = core::changed_tags(stored, read);
  std::erase_if(values, [&](const auto& entry) {
    const auto& [name, value] = entry;
    const auto old = core::find_tag_field(name)->get(stored);
    // What describes a name applies only if the uploader did not give another one.
    if (name == "artists" || name == "artist_sort" || name == "musicbrainz_artist")
      return !is_files(&core::Tags::artist);
    if (name == "title_sort") return !is_files(&core::Tags::title);
    if (name == "album_sort") return !is_files(&core::Tags::album);
    if (name == "album_artist" && old.empty()) return !is_files(&core::Tags::artist);
    if (name == "album_artists") return !is_files(&core::Tags::album_artist);
    if (name == "album_artist_sort")
      return !old.empty() || (!stored.album_artist.empty() && !is_files(&core::Tags::album_artist));
    if (name == "year" && stored.year < kYearMin) return false;
    return !old.empty() && !garbled(old, value);
  });
  return values;
}

core::TagValues reread_credits(const core::Tags& stored, const core::Tags& read) {
  auto values = reread_values(stored, read);
  std::erase_if(values, [](const auto& entry) {
    return core::find_tag_field(entry.first)->group != core::TagField::Group::kCredits;
  });
  const auto is_split = [&read](const std::string& genre) {
    auto rest = genre;
    for (const auto& part : read.genres) {
      if (const auto at = rest.find(part); at != std::string::npos) rest.erase(at, part.size());
    }
    return rest.find_first_not_of(",/\\ ") == std::string::npos;
  };
  if (!stored.genres.empty() && read.genres.size() > stored.genres.size() &&
      std::ranges::all_of(stored.genres, is_split))
    values.emplace("genres", core::find_tag_field("genres")->get(read));
  return values;
}

Task<bool> reread_songs(const Editing& editing, const core::Clock& clock, core::Timers& timers) {
  bool complete = true;
  std::optional<core::SongId> after;
  while (true) {
    const auto page = co_await editing.songs.held(after, kRereadPage);
    if (!page) co_return false;
    for (const auto& song : *page) {
      if (song.attachment || song.parser_version >= core::kParserVersion) continue;
      const auto found = co_await find_row(editing, song.id);
      const auto row = found.value_or(std::nullopt);
      if (!row || row->audio != song.audio || row->removed) continue;
      const auto* last = core::find_amendment(*row, core::kParserField);
      if (last != nullptr && last->stamp >= core::kParserVersion) continue;
      const auto done = co_await reread_song(editing, song);
      if (!done)
        core::log::debug("song {} cannot be read again yet: {}", song.id.text(), done.error().detail);
      complete = complete && done.has_value();
      co_await timers.sleep_until(clock.now() + kRereadPause);
    }
    if (page->size() < kRereadPage) co_return complete;
    after = page->back().id;
  }
}

Task<void> maintain_songs(const Editing& editing, const core::Clock& clock, core::Timers& timers) {
  bool reread = false;
  auto counted = clock.now();
  const auto may_expire = [&] { return editing.songs.check_expiry().has_value(); };
  for (core::Duration pause = kFirstExpiryInterval;;) {
    if (!reread) reread = co_await reread_songs(editing, clock, timers);
    // While expiry is suspended, the next pass begins as soon as that ends.
    const bool before = may_expire();
    for (const auto until = clock.now() + pause; clock.now() < until && may_expire() == before;) {
      const core::Instant next = before ? until : clock.now() + kFirstExpiryInterval;
      co_await timers.sleep_until(next);
    }
    const auto now = clock.now();
    // The whole interval also counts for a row that was released at its end. Without a limit, a long
    // re-read or a paused process would shorten that row's time in the trash by days.
    const auto elapsed = std::min<core::Duration>(now - counted, kExpiryInterval);
    const auto marked = co_await expire_removals(editing, elapsed);
    counted = now;
    if (!marked) core::log::warn("cannot free removed songs: {}", marked.error().detail);
    const auto settled = co_await settle_alternates(editing);
    if (!settled) core::log::warn("cannot settle the alternates of songs: {}", settled.error().detail);
    pause = marked.value_or(0) > 0 ? kFirstExpiryInterval
                                   : core::Backoff{kFirstExpiryInterval, kExpiryInterval}.next(pause);
  }
}

}  // namespace kadenza::services::library
