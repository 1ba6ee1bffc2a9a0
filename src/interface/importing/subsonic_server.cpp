// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/subsonic_server.hpp"

#include <algorithm>
#include <array>
#include <random>
#include <utility>
#include <vector>

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <openssl/evp.h>

#include "core/check.hpp"
#include "core/json_getters.hpp"
#include "core/percent_encoding.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "middleware/client.hpp"
#include "net/fetch.hpp"
#include "rules/importing/reader.hpp"
#include "rules/importing/subsonic.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kSubsonicPage = 500;
constexpr auto kSubsonicTimeout = std::chrono::minutes(2);
// Error codes of the Subsonic API.
constexpr std::uint64_t kMissingParameterCode = 10, kNoTokensCode = 41, kOtherMechanismCode = 42;

std::string token_parameters(const std::string& password) {
  std::random_device random;
  const auto salt = fmt::format("{:08x}{:08x}", random(), random());
  const auto salted = password + salt;
  std::array<unsigned char, 16> digest{};
  KADENZA_CHECK(EVP_Digest(salted.data(), salted.size(), digest.data(), nullptr, EVP_md5(), nullptr) == 1);
  return fmt::format("t={:02x}&s={}", fmt::join(digest, ""), salt);
}

/// People copy the address of the web interface. Without a port, it is HTTP's and not Kadenza's.
core::Result<net::Endpoint> subsonic_endpoint(std::string url) {
  url.erase(std::min(url.find('#'), url.size()));
  while (url.ends_with('/')) url.pop_back();
  KADENZA_TRY(auto endpoint, net::parse_endpoint(url, net::kHttpPort));
  for (const std::string_view page : {"/app", "/rest"}) {
    if (endpoint.prefix.ends_with(page)) endpoint.prefix.resize(endpoint.prefix.size() - page.size());
  }
  return endpoint;
}

class SubsonicFetch {
 public:
  SubsonicFetch(net::Endpoint endpoint, SubsonicLogin login)
      : endpoint_(std::move(endpoint)), login_(std::move(login)), http_(http_config()) {}

  core::Task<core::Result<rules::importing::History>> run(bool server_play_counts) {
    history_.source = rules::importing::Source::kSubsonic;
    KADENZA_CO_TRY_VOID(co_await log_in());
    KADENZA_CO_TRY_VOID(co_await read_songs());
    KADENZA_CO_TRY_VOID(co_await read("getStarred2", ""));
    KADENZA_CO_TRY_VOID(if_supported(co_await read("getStarred", "")));
    KADENZA_CO_TRY(const auto playlists, co_await call("getPlaylists", ""));
    const auto ids = rules::importing::SubsonicReader::playlist_ids(playlists, login_.user);
    for (const auto& id : ids) KADENZA_CO_TRY_VOID(co_await read("getPlaylist", id_parameter(id)));
    KADENZA_CO_TRY_VOID(if_supported(co_await read("getBookmarks", "")));
    KADENZA_CO_TRY_VOID(if_supported(co_await read("getInternetRadioStations", "")));
    reader_.finish(server_play_counts);
    co_return std::move(history_);
  }

 private:
  static net::HttpClient::Config http_config() {
    net::HttpClient::Config config;
    config.timeouts.answer = kSubsonicTimeout;
    return config;
  }

  static std::string id_parameter(const std::string& id) { return "&id=" + core::percent_encoded(id); }

  /// Success if the server refuses the method.
  static core::Result<void> if_supported(core::Result<void> result) {
    if (!result && result.error().code == core::Errc::kForbidden) return {};
    return result;
  }

  /// As a form, so that no credentials end up in access logs. kForbidden for any refusal.
  core::Task<core::Result<boost::json::object>> call(std::string method, std::string parameters) {
    const net::Call request{.method = boost::beast::http::verb::post,
                            .target = "/rest/" + method + ".view",
                            .content_type = "application/x-www-form-urlencoded",
                            .body = fmt::format("u={}&{}&v=1.8.0&c=Kadenza&f=json{}",
                                                core::percent_encoded(login_.user), credentials_, parameters),
                            .repeatable = true,
                            .reply_bytes_max = rules::importing::kImportBytesMax};
    KADENZA_CO_TRY(auto response, co_await net::fetch(http_, endpoint_, request));
    KADENZA_CO_TRY(const auto text, std::move(response.body));
    boost::system::error_code malformed;
    auto parsed = boost::json::parse(text, malformed);
    auto* content = parsed.is_object() ? parsed.get_object().if_contains("subsonic-response") : nullptr;
    if (content == nullptr || !content->is_object()) {
      const bool refused = response.status == 404 || response.status == 410 || response.status == 501;
      co_return core::fail(refused ? core::Errc::kForbidden : core::Errc::kUnavailable,
                           trf("{} did not answer {} as a Subsonic server (HTTP {}). Give the URL that your "
                               "Subsonic apps use.",
                               endpoint_.url(), method, response.status));
    }
    const auto* error = content->get_object().if_contains("error");
    if (error == nullptr) co_return std::move(content->get_object());
    last_code_ = core::json_number(*error, "code");
    co_return core::fail(core::Errc::kForbidden,
                         trf("{} refused {}: {}", endpoint_.url(), method,
                             printable(core::json_text(*error, "message").substr(0, 500))));
  }

  /// The password itself is sent only to a server that takes no tokens.
  core::Task<core::Result<void>> log_in() {
    credentials_ = token_parameters(login_.password);
    auto pong = co_await call("ping", "");
    if (last_code_ == kMissingParameterCode || last_code_ == kNoTokensCode ||
        last_code_ == kOtherMechanismCode) {
      const std::vector<unsigned char> bytes(login_.password.begin(), login_.password.end());
      credentials_ = fmt::format("p=enc:{:02x}", fmt::join(bytes, ""));
      pong = co_await call("ping", "");
    }
    if (!pong) co_return std::unexpected(pong.error());
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> read(std::string method, std::string parameters) {
    KADENZA_CO_TRY(const auto response, co_await call(std::move(method), std::move(parameters)));
    co_return reader_.read(response);
  }

  /// Until a page brings nothing new, since servers differ in the page sizes that they allow.
  core::Task<core::Result<void>> read_pages(std::string method, std::string parameters, core::ItemKind kind) {
    std::size_t offset = 0;
    do {
      offset = reader_.count(kind);
      KADENZA_CO_TRY_VOID(co_await read(method, parameters + std::to_string(offset)));
    } while (reader_.count(kind) > offset);
    co_return core::Result<void>();
  }

  core::Task<core::Result<void>> read_songs() {
    const auto all_songs =
        fmt::format("&query=&artistCount=0&albumCount=0&songCount={}&songOffset=", kSubsonicPage);
    const auto all_albums = fmt::format("&type=alphabeticalByName&size={}&offset=", kSubsonicPage);
    KADENZA_CO_TRY_VOID(co_await read_pages("getAlbumList2", all_albums, core::ItemKind::kAlbum));
    const auto albums = reader_.album_ids();
    const auto searched = co_await read_pages("search3", all_songs, core::ItemKind::kSong);
    if (searched && reader_.count(core::ItemKind::kSong) > 0) co_return core::Result<void>();
    // Not every server answers an empty search with all songs.
    KADENZA_CO_TRY_VOID(if_supported(searched));
    for (const auto& id : albums) KADENZA_CO_TRY_VOID(co_await read("getAlbum", id_parameter(id)));
    co_return core::Result<void>();
  }

  const net::Endpoint endpoint_;
  const SubsonicLogin login_;
  net::HttpClient http_;
  std::string credentials_;
  std::uint64_t last_code_ = 0;  ///< of the last refusal
  rules::importing::History history_;
  rules::importing::SubsonicReader reader_{
      history_, fmt::format("{}:{}{}", endpoint_.host, endpoint_.port, endpoint_.prefix)};
};

}  // namespace

core::Task<core::Result<rules::importing::History>> fetch_subsonic(SubsonicLogin login,
                                                                   bool server_play_counts) {
  KADENZA_CO_TRY(auto endpoint, subsonic_endpoint(login.url));
  SubsonicFetch fetch(std::move(endpoint), std::move(login));
  auto history = co_await fetch.run(server_play_counts);
  // "Forbidden" would be taken for a missing login to Kadenza.
  if (!history && history.error().code == core::Errc::kForbidden)
    history.error().code = core::Errc::kInvalidArgument;
  co_return history;
}

}  // namespace kadenza::interface
