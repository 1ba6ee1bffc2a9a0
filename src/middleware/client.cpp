// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/client.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "middleware/json_answers.hpp"

namespace kadenza::middleware {
namespace {

namespace http = boost::beast::http;
namespace json = boost::json;

constexpr std::size_t kAnswerBytesMax = 16u << 20;
/// A smaller file is sent as quickly as it is asked for.
constexpr std::uint64_t kAskedBytesMin = 256U << 10U;
/// The nodes read their copies before they answer.
constexpr std::chrono::seconds kFindPatience{60};

/// "?name=value&…" of what is not empty.
std::string query_of(std::initializer_list<std::pair<std::string_view, std::string_view>> parameters,
                     char first = '?') {
  std::string query;
  for (const auto& [name, value] : parameters) {
    if (!value.empty())
      query += fmt::format("{}{}={}", query.empty() ? first : '&', name, percent_encoded(value));
  }
  return query;
}

/// A short body that is in memory.
class TextBody final : public RequestBody {
 public:
  explicit TextBody(std::string text) : text_(std::move(text)) {}
  std::uint64_t size() const override { return text_.size(); }
  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> into) override {
    const std::size_t count = text_.copy(reinterpret_cast<char*>(into.data()), into.size(), offset_);
    offset_ += count;
    co_return count;
  }
  core::Result<void> rewind() override {
    offset_ = 0;
    return {};
  }

 private:
  std::string text_;
  std::size_t offset_ = 0;
};

}  // namespace

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const unsigned char c : text) {
    if (std::isalnum(c) != 0 ||
        std::string_view("-._~").find(static_cast<char>(c)) != std::string_view::npos) {
      encoded += static_cast<char>(c);
    } else {
      encoded += fmt::format("%{:02X}", c);
    }
  }
  return encoded;
}

Client::Client(std::vector<Server> servers, HttpClient::Config config)
    : nodes_(std::move(servers), std::move(config)) {}

core::Task<core::Result<json::object>> Client::ask(Request& request, Endpoint* answered) {
  request.head.set(http::field::accept, "application/json");
  KADENZA_CO_TRY(Response response, co_await nodes_.send(request));
  if (response.status() >= 400) {
    KADENZA_CO_TRY(core::Error problem, co_await read_problem(response));
    co_return std::unexpected(std::move(problem));
  }
  KADENZA_CO_TRY(const std::string body, co_await response.read_all(kAnswerBytesMax));
  boost::system::error_code malformed;
  json::value value = json::parse(body, malformed);
  if (malformed || !value.is_object()) {
    co_return std::unexpected(no_node_at(response.endpoint()));
  }
  if (answered != nullptr) *answered = response.endpoint();
  co_return std::move(value.get_object());
}

core::Task<core::Result<std::optional<SongInfo>>> Client::find_uploaded(FileBody& file, std::string query) {
  KADENZA_CO_TRY(const core::Digest hash, co_await file.hash());
  const std::string target = "/api/v1/audio/" + hash.text() + query;
  Request request(http::verb::get, target);
  request.timeouts = Timeouts{.idle = kFindPatience};
  KADENZA_CO_TRY(const json::object answer, co_await ask(request));
  const json::value* song = answer.if_contains("song");
  if (song == nullptr || !song->is_object()) co_return std::optional<SongInfo>();
  KADENZA_CO_TRY(SongInfo found, read_song(song->get_object()));
  co_return std::optional(std::move(found));
}

core::Task<core::Result<UploadAnswer>> Client::upload(FileBody& file, UploadDetails details) {
  std::string query =
      query_of({{"title", details.title}, {"artist", details.artist}, {"album", details.album}});
  if (file.size() >= kAskedBytesMin) {
    auto found = co_await find_uploaded(file, query);  // what goes wrong here goes wrong with the upload, too
    if (found && *found) co_return UploadAnswer{.song = std::move(**found), .sent = false};
  }
  query += query_of({{"path", details.path}, {"guess", details.guess ? "1" : ""}}, query.empty() ? '?' : '&');
  const std::string target = "/api/v1/songs" + query;
  Request request(http::verb::post, target);
  request.head.set(http::field::content_type, "application/octet-stream");
  request.body = &file;
  request.repeatable = true;  // the song's id comes from its tags: sent twice, it is there once
  KADENZA_CO_TRY(const json::object answer, co_await ask(request));
  co_return read_upload(answer);
}

core::Task<core::Result<SearchAnswer>> Client::search(std::string query, unsigned songs, unsigned others) {
  const std::string target = fmt::format("/api/v1/search?q={}&songs={}&albums={}&artists={}",
                                         percent_encoded(query), songs, others, others);
  Request request(http::verb::get, target);
  KADENZA_CO_TRY(json::object answer, co_await ask(request));
  co_return read_search(std::move(answer));
}

core::Task<core::Result<SongInfo>> Client::song(std::string id) {
  const std::string target = "/api/v1/songs/" + percent_encoded(id);
  Request request(http::verb::get, target);
  KADENZA_CO_TRY(const json::object answer, co_await ask(request));
  co_return read_song(answer);
}

core::Task<core::Result<NetworkAnswer>> Client::network() {
  Request request(http::verb::get, "/api/v1/network");
  KADENZA_CO_TRY(json::object answer, co_await ask(request));
  co_return read_network(std::move(answer));
}

core::Task<core::Result<LookupAnswer>> Client::lookup(std::string key) {
  const std::string target = "/api/v1/network/lookup/" + percent_encoded(key);
  Request request(http::verb::get, target);
  KADENZA_CO_TRY(json::object answer, co_await ask(request));
  co_return read_lookup(std::move(answer));
}

Download Client::audio(std::string_view id, std::uint64_t offset) {
  return {nodes_, "/api/v1/songs/" + percent_encoded(id) + "/audio", offset};
}

core::Task<core::Result<LogIn>> Client::open_session(std::string text, bool known_everywhere) {
  TextBody body(std::move(text));
  Request request(http::verb::post, "/api/v1/session");
  request.head.set(http::field::content_type, "application/json");
  request.body = &body;
  request.has_own_login = known_everywhere;
  Endpoint endpoint;
  KADENZA_CO_TRY(const json::object answer, co_await ask(request, &endpoint));
  KADENZA_CO_TRY(LogIn log_in, read_log_in(answer));
  nodes_.set_token(endpoint, log_in.token);
  log_in.endpoint = std::move(endpoint);
  co_return log_in;
}

core::Task<core::Result<LogIn>> Client::log_in(std::string user, std::string password) {
  json::object body;
  body["user"] = user;
  body["password"] = password;
  co_return co_await open_session(json::serialize(body), true);
}

core::Task<core::Result<LogIn>> Client::redeem(std::string code) {
  json::object body;
  body["code"] = code;
  co_return co_await open_session(json::serialize(body), false);
}

}  // namespace kadenza::middleware
