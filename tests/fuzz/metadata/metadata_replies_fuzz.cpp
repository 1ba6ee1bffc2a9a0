// SPDX-License-Identifier: AGPL-3.0-or-later
// Replies of the lyrics and artist services: whatever is read from one is clean UTF-8 within its limit, and
// none leads a lookup to another host. The parts of the input are a body, a Location, a Retry-After and the
// artist's name.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/check.hpp"
#include "core/log.hpp"
#include "core/lyrics.hpp"
#include "fuzz/parts.hpp"
#include "services/metadata/replies.hpp"
#include "services/metadata/sources.hpp"
#include "support/manual_clock.hpp"

namespace core = kadenza::core;
namespace metadata = kadenza::services::metadata;

namespace {

void check_text(const std::string& text, std::size_t bytes_max) {
  KADENZA_CHECK(text.size() <= bytes_max);
  KADENZA_CHECK(std::ranges::none_of(text, [](unsigned char byte) { return byte < ' ' && byte != '\n'; }));
  boost::system::error_code not_utf8;
  boost::json::parse(boost::json::serialize(boost::json::string(text)), not_utf8);
  KADENZA_CHECK(!not_utf8);
}

void check_url(std::string_view url) {
  constexpr std::string_view kScheme = "https://";
  KADENZA_CHECK(url.starts_with(kScheme) &&
                std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; }));
  url.remove_prefix(kScheme.size());
  const auto host = url.substr(0, url.find_first_of("/\\?#"));
  KADENZA_CHECK(!host.contains('@') && !host.contains(':'));
  KADENZA_CHECK(host == "lrclib.net" || host == "musicbrainz.org" || host == "www.wikidata.org" ||
                host.ends_with(".wikipedia.org") || host.ends_with(".wikimedia.org"));
}

/// Stands in for every service, so nothing is sent. With a Location, every other reply is a redirect.
class ScriptedWeb final : public metadata::Web, public core::Timers {
 public:
  explicit ScriptedWeb(Reply reply) : reply_(std::move(reply)) {}

  core::Task<core::Result<Reply>> get(std::string url, std::size_t /*bytes_max*/) override {
    check_url(url);
    const bool redirects = !reply_.location.empty() && reply_.status != 302;
    reply_.status = redirects ? 302 : reply_.retry_after.empty() ? 200 : 429;
    co_return reply_;
  }
  core::Task<void> sleep_until(core::Instant /*when*/) override { co_return; }

 private:
  Reply reply_;
};

core::Task<core::Result<core::Image>> keep_size(std::vector<std::uint8_t> picture, std::uint32_t /*pixels*/,
                                                core::Deadline /*deadline*/) {
  core::Image image;
  image.bytes = std::move(picture);
  co_return image;
}

void check_lookup(core::Task<core::Result<metadata::Fetched>> lookup) {
  boost::asio::io_context loop;
  auto result = boost::asio::co_spawn(loop, std::move(lookup), boost::asio::use_future);
  loop.run();
  // Protobuf writes a text of invalid UTF-8, but does not read it back.
  if (const auto fetched = result.get())
    KADENZA_CHECK(metadata::Answer().ParseFromString(fetched->answer.SerializeAsString()));
}

void check_lookups(metadata::Web::Reply reply, const std::string& artist) {
  core::log::set_level(core::log::Level::kError);
  ScriptedWeb web(std::move(reply));
  kadenza::testing::ManualClock clock;
  metadata::Sources sources({}, {web, clock, web}, keep_size);
  const metadata::Query query{.artist = artist,
                              .spellings = {{"Tren", artist}},
                              .musicbrainz_ids = {"00000000-0000-0000-0000-00000000000a"},
                              .albums = {"Uno"}};
  check_lookup(sources.lyrics(query));
  check_lookup(sources.artist(query));
  clock.elapsed += std::chrono::days(1);
  KADENZA_CHECK(!sources.are_lyrics_paused() && !sources.are_artists_paused());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto [body, location, retry_after, name] = kadenza::testing::split_input<4>(data, size);
  check_lookups({.body = body, .location = location, .retry_after = retry_after}, name);
  boost::system::error_code malformed;
  const auto reply = boost::json::parse(body, malformed);
  check_text(metadata::read_lyrics(reply), core::kLyricsBytesMax);
  check_text(metadata::read_extract(reply), metadata::kBiographyBytesMax);
  const std::vector<std::string> albums{"Uno", "Dos"};
  const auto artist = metadata::read_artist(reply, "Ana");
  KADENZA_CHECK(artist.id.empty() || metadata::is_musicbrainz_id(artist.id));
  if (const auto candidates = metadata::read_candidates(reply, "Ana", albums))
    KADENZA_CHECK(std::ranges::all_of(*candidates, metadata::is_musicbrainz_id));
  KADENZA_CHECK(artist.wikidata_id.find_first_not_of("Q0123456789") == std::string::npos);
  const auto item = metadata::read_item(reply);
  check_text(item.picture, metadata::kPageTitleBytesMax);
  for (const auto& [language, title] : item.articles) check_text(title, metadata::kPageTitleBytesMax);
  if (const auto file = metadata::read_file(reply)) {
    check_text(file->author, metadata::kCreditTextBytesMax);
    check_text(file->licence, metadata::kCreditTextBytesMax);
  }
  return 0;
}
