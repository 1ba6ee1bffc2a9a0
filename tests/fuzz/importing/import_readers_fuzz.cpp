// SPDX-License-Identifier: AGPL-3.0-or-later
// The files that users import, the responses of a Subsonic server, and the names and times in them.
#include <cstddef>
#include <cstdint>
#include <string>

#include <boost/json/parse.hpp>

#include "core/check.hpp"
#include "rules/importing/library_index.hpp"
#include "rules/importing/own_formats.hpp"
#include "rules/importing/reader.hpp"
#include "rules/importing/rule_references.hpp"
#include "rules/importing/subsonic.hpp"
#include "rules/ingest/encoding.hpp"

namespace {

using namespace kadenza::rules::importing;

void check_history(const History& history) {
  LibraryIndex index;
  for (const Entry& entry : history.entries()) {
    KADENZA_CHECK(kadenza::rules::ingest::is_utf8(entry.label()));
    kadenza::core::Song song;
    song.tags.title = entry.title;
    song.tags.artist = entry.artist;
    song.tags.album = entry.album;
    index.add(song);
  }
  index.seal();
  for (const Entry& entry : history.entries())
    KADENZA_CHECK(index.find(entry, entry.kind).candidates.size() <= kCandidatesMax);
  for (const auto& playlist : history.playlists()) {
    for (const EntryIndex song : playlist.songs) KADENZA_CHECK(song < history.entries().size());
    (void)replace_playlist_ids(playlist.rules, [](const std::string& id) { return id + id; });
  }
  if (const auto sent = read_history(write_lines(history), ""))
    KADENZA_CHECK(sent->entries().size() == history.entries().size());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)parse_time(text);
  if (const auto history = read_history(text, "list.csv")) check_history(*history);

  boost::system::error_code error;
  const auto response = boost::json::parse(text, error);
  if (!response.is_object()) return 0;
  History history;
  (void)SubsonicReader::playlist_ids(response.get_object(), "ana");
  SubsonicReader reader(history);
  if (!reader.read(response.get_object())) return 0;
  reader.finish(false);
  check_history(history);
  return 0;
}
