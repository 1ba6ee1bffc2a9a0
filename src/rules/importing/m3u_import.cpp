// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/m3u_import.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "rules/ingest/encoding.hpp"

namespace kadenza::rules::importing {
namespace {

using ingest::M3u;
using ingest::M3uEntry;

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

core::Task<core::Result<std::string>> choose_encoding(Matcher& matcher, const M3u& playlist) {
  std::vector<M3uEntry> legacy;
  std::ranges::copy_if(playlist.entries, std::back_inserter(legacy), [](const M3uEntry& entry) {
    return !ingest::is_utf8(entry.location) || !ingest::is_utf8(entry.label);
  });
  if (legacy.empty())
    co_return std::string(ingest::is_utf8(playlist.name) ? ingest::kUtf8Encoding : ingest::kWesternEncoding);
  std::vector<M3uEntry> sample;
  const auto count = std::min(legacy.size(), kSampledEntries);
  sample.reserve(count);
  for (std::size_t i = 0; i < count; ++i) sample.push_back(legacy[i * legacy.size() / count]);

  const auto names = likely_encodings(sample);
  std::string best = names.front();
  std::size_t most = 0;
  for (const auto& name : names) {
    std::size_t found = 0;
    for (const auto& entry : sample) {
      KADENZA_CO_TRY(const auto song, co_await matcher.find(decoded(entry, name)));
      found += song ? 1U : 0U;
    }
    if (found > most) best = name;
    most = std::max(most, found);
    if (most == sample.size()) break;
  }
  co_return best;
}

}  // namespace

core::Task<core::Result<MatchedM3u>> match_m3u(Matcher& matcher, std::string_view bytes,
                                               std::string encoding) {
  KADENZA_CO_TRY(const auto playlist, ingest::parse_m3u(ingest::unify_text_file(bytes)));
  if (encoding.empty()) {
    KADENZA_CO_TRY(encoding, co_await choose_encoding(matcher, playlist));
  }
  KADENZA_CO_TRY_VOID(ingest::check_encoding(encoding));
  MatchedM3u matched;
  matched.name = ingest::decode_legacy(playlist.name, encoding);
  for (const auto& raw : playlist.entries) {
    auto entry = decoded(raw, encoding);
    KADENZA_CO_TRY(const auto song, co_await matcher.find(entry));
    if (song) {
      matched.songs.push_back(*song);
    } else {
      matched.unmatched.push_back(std::move(entry));
    }
  }
  matched.encoding = std::move(encoding);
  co_return matched;
}

}  // namespace kadenza::rules::importing
