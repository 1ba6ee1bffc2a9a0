// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/listening/m3u_import.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/ingest/encoding.hpp"
#include "views/listening/handler.hpp"
#include "views/listening/song_clues.hpp"

namespace kadenza::views::listening {
namespace {

namespace ingest = core::ingest;
using core::Result;
using core::Task;
using ingest::M3u;

constexpr std::uint32_t kCandidates = 50;
constexpr std::size_t kSampledEntries = 12;
/// Tried after the detected ones. DOS and classic Mac OS are here because `dir /b` and iTunes write them.
constexpr std::array<const char*, 13> kLegacyEncodings{
    "windows-1252", "windows-1251", "windows-1250", "shift_jis", "gbk",    "big5",     "windows-949",
    "windows-1253", "windows-1254", "KOI8-R",       "IBM850",    "IBM866", "macintosh"};

M3uEntry decoded(M3uEntry entry, const std::string& encoding) {
  for (auto* text : {&entry.location, &entry.label, &entry.artist, &entry.album})
    *text = ingest::decode_legacy(*text, encoding);
  return entry;
}

SongClues clues_of(M3uEntry entry) {
  auto location = ingest::percent_decoded(entry.location);
  if (ingest::is_utf8(location)) entry.location = std::move(location);
  return SongClues(entry);
}

/// `entry` is in UTF-8.
Task<Result<std::optional<core::SongId>>> find_song(Environment& environment, M3uEntry entry) {
  // Short reads of the library do not suspend, and other connections share this thread.
  const auto executor = co_await boost::asio::this_coro::executor;
  co_await boost::asio::post(executor, boost::asio::use_awaitable);
  const auto clues = clues_of(entry);
  auto ids = clues.exact_ids();
  if (entry.id) ids.insert(ids.begin(), *entry.id);
  KADENZA_CO_TRY(const auto exact, co_await look_up(environment, std::move(ids)));
  std::vector<core::Song> candidates;
  for (const auto& song : exact) {
    if (song && song->id == entry.id) co_return song->id;
    if (song) candidates.push_back(*song);
  }
  // A repeated title has the plain id on only one of its tracks.
  if (!candidates.empty() && clues.agrees_with_track(candidates.front())) co_return candidates.front().id;

  core::SearchRequest search;
  search.songs = kCandidates;
  search.albums = 0;
  search.artists = 0;
  const auto queries = clues.queries();
  for (const auto& query : queries) {
    search.query = query;
    auto found = co_await environment.library.search(search, step_deadline(environment));
    if (!found && found.error().code == core::Errc::kInvalidArgument) continue;
    if (!found) co_return std::unexpected(std::move(found).error());
    for (auto& match : found->songs) {
      if (std::ranges::find(candidates, match.item.id, &core::Song::id) == candidates.end())
        candidates.push_back(std::move(match.item));
    }
    if (const auto* song = clues.choose(candidates)) co_return song->id;
  }
  co_return std::optional<core::SongId>();
}

std::vector<std::string> likely_encodings(const std::vector<M3uEntry>& sample) {
  std::vector<std::string> texts;
  texts.reserve(sample.size());
  for (const auto& entry : sample) texts.push_back(entry.label.empty() ? entry.location : entry.label);
  ingest::EncodingDetector detector;
  detector.add(texts);
  const auto detected = detector.detect(texts, {}, false);
  std::vector<std::string> names;
  if (detected.name != ingest::kUtf8Encoding) names.push_back(detected.name);
  for (const auto& candidate : detected.candidates) names.push_back(candidate.name);
  names.insert(names.end(), kLegacyEncodings.begin(), kLegacyEncodings.end());
  return names;
}

Task<Result<std::string>> choose_encoding(Environment& environment, const M3u& playlist) {
  std::vector<M3uEntry> legacy;
  std::ranges::copy_if(playlist.entries, std::back_inserter(legacy), [](const M3uEntry& entry) {
    return !ingest::is_utf8(entry.location) || !ingest::is_utf8(entry.label);
  });
  if (legacy.empty())
    co_return std::string(ingest::is_utf8(playlist.name) ? ingest::kUtf8Encoding : ingest::kWesternEncoding);
  std::vector<M3uEntry> sample;
  const auto count = std::min(legacy.size(), kSampledEntries);
  for (std::size_t i = 0; i < count; ++i) sample.push_back(legacy[i * legacy.size() / count]);

  const auto names = likely_encodings(sample);
  std::string best = names.front();
  std::size_t most = 0;
  for (const auto& name : names) {
    std::size_t found = 0;
    for (const auto& entry : sample) {
      KADENZA_CO_TRY(const auto song, co_await find_song(environment, decoded(entry, name)));
      found += song ? 1U : 0U;
    }
    if (found > most) best = name;
    most = std::max(most, found);
    if (most == sample.size()) break;
  }
  co_return best;
}

}  // namespace

Task<Result<MatchedM3u>> match_m3u(Environment& environment, std::string_view bytes, std::string encoding) {
  KADENZA_CO_TRY(const auto playlist, ingest::parse_m3u(ingest::unify_text_file(bytes)));
  if (encoding.empty()) {
    KADENZA_CO_TRY(encoding, co_await choose_encoding(environment, playlist));
  }
  KADENZA_CO_TRY_VOID(ingest::check_encoding(encoding));
  MatchedM3u matched;
  matched.name = ingest::decode_legacy(playlist.name, encoding);
  for (const auto& raw : playlist.entries) {
    auto entry = decoded(raw, encoding);
    KADENZA_CO_TRY(const auto song, co_await find_song(environment, entry));
    if (song) {
      matched.songs.push_back(*song);
    } else {
      matched.unmatched.push_back(std::move(entry));
    }
  }
  matched.encoding = std::move(encoding);
  co_return matched;
}

}  // namespace kadenza::views::listening
