// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/proxy/app_connection.hpp"

#include <algorithm>
#include <array>

#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>
#include <fmt/format.h>

#include "core/await_tuple.hpp"
#include "core/log.hpp"
#include "core/percent_encoding.hpp"
#include "core/text.hpp"
#include "middleware/retry.hpp"
#include "middleware/stall_watch.hpp"

namespace kadenza::middleware {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

constexpr std::uint32_t kAppHeadBytesMax = 16u << 10;
constexpr std::string_view kChunkEnd = "\r\n";
constexpr std::size_t kFirstReadBytes = 4u << 10;
constexpr std::size_t kPassedBytes = 64u << 10;
/// An answer up to this size that breaks off is asked for again as a whole.
constexpr std::uint64_t kSmallMax = 256u << 10;
constexpr unsigned kAsksMax = 3;
constexpr std::chrono::seconds kIdle{60};
constexpr std::chrono::seconds kHead{10};
constexpr std::chrono::seconds kWrite{60};
constexpr std::chrono::seconds kLinger{5};

std::optional<std::uint64_t> length_of(const Response& response) {
  return core::parse_integer<std::uint64_t>(response.header(http::field::content_length));
}

/// What an app did wrong that sent no proper head; none: it went away.
std::optional<Refusal> refusal_of(const boost::system::error_code& error, std::size_t limit) {
  if (error == http::error::header_limit) {
    return Refusal{431, "header_too_large",
                   fmt::format("The request header must be at most {} bytes.", limit)};
  }
  if (error == boost::beast::error::timeout) {
    return Refusal{408, "request_timeout", "Timed out waiting for the request header."};
  }
  const bool gone = error == http::error::end_of_stream || error == http::error::partial_message;
  if (gone || error.category() != http::make_error_code(http::error::bad_method).category())
    return std::nullopt;
  return Refusal{400, "malformed_request",
                 fmt::format("The request header is malformed: {}.", error.message())};
}

/// Some Subsonic apps POST the parameters of a stream.
bool is_posted_stream(const Request& request) {
  const std::string_view target = request.head.target();
  return request.head.method() == http::verb::post && request.body->size() <= kFirstReadBytes &&
         (target.starts_with("/rest/stream") || target.starts_with("/rest/download"));
}

/// Turns the request into the equivalent GET, because only a GET can be resumed on another node.
core::Task<core::Result<void>> move_form_to_query(Request& request) {
  std::vector<std::uint8_t> form(request.body->size());
  for (std::span<std::uint8_t> rest(form); !rest.empty();) {
    KADENZA_CO_TRY(const std::size_t count, co_await request.body->read(rest));
    if (count == 0) break;
    rest = rest.subspan(count);
  }
  std::string target(request.head.target());
  target += target.contains('?') ? '&' : '?';
  const auto is_plain = [](unsigned char byte) { return byte > ' ' && byte < 0x7F && byte != '#'; };
  target += core::percent_encoded(std::string(form.begin(), form.end()), is_plain);
  request.head.method(http::verb::get);
  request.head.target(target);
  request.head.erase(http::field::content_type);
  request.body = nullptr;
  co_return core::Result<void>();
}

/// The request's target, from the unparsed input if the parser gave up before it.
std::string target_of(const AppStream& app) {
  if (const std::string_view parsed = app.parser->get().target(); !parsed.empty()) return std::string(parsed);
  std::string_view line(static_cast<const char*>(app.buffer.data().data()), app.buffer.size());
  line.remove_prefix(line.find(' ') + 1);  // nothing if there is no space
  return std::string(line.substr(0, line.find(' ')));
}

/// The target, and for a Subsonic request the start of its form, which may name the format of the response.
core::Task<std::string> target_with_form(const Request& request) {
  std::string target(request.head.target());
  if (!target.starts_with("/rest/") || request.body == nullptr || !request.body->rewind()) co_return target;
  std::vector<std::uint8_t> form(std::min<std::uint64_t>(request.body->size(), kSmallMax));
  target += '&';
  for (std::span<std::uint8_t> rest(form); !rest.empty();) {
    const core::Result<std::size_t> count = co_await request.body->read(rest);
    if (!count || *count == 0) break;
    target.append(reinterpret_cast<const char*>(rest.data()), *count);
    rest = rest.subspan(*count);
  }
  co_return target;
}

bool has_body(http::verb method, unsigned status) {
  return method != http::verb::head && status >= 200 && status != 204 && status != 304;
}

}  // namespace

AppConnection::AppConnection(asio::ip::tcp::socket socket, ProxyShared& shared)
    : shared_(shared), app_(boost::beast::tcp_stream(std::move(socket))) {
  boost::system::error_code ignored;
  app_.tcp.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
}

core::Task<void> AppConnection::run() {
  try {
    while (co_await answer_one()) {
    }
  } catch (const boost::system::system_error& error) {
    if (error.code() != asio::error::operation_aborted) throw;  // else abort()
  }
}

void AppConnection::abort() {
  app_.tcp.close();
  cancel_.emit(asio::cancellation_type::terminal);
}

void AppConnection::stop_soon() {
  if (idle_) abort();
}

std::string AppConnection::what() const {
  const auto& head = app_.parser->get();
  const auto path = path_of(head.target());
  return fmt::format("{} {}", std::string_view(head.method_string()),
                     path.starts_with("/share/") ? "/share/***" : path);
}

core::Task<bool> AppConnection::read_head(std::optional<Refusal>& refusal) {
  app_.parser.emplace();
  app_.parser->body_limit(boost::none);
  if (app_.buffer.size() == 0) {
    app_.tcp.expires_after(kIdle);
    const auto into = app_.buffer.prepare(kFirstReadBytes);
    const auto [error, count] = co_await app_.tcp.async_read_some(into, core::kAwaitTuple);
    if (error) co_return false;
    app_.buffer.commit(count);
  }
  const std::string_view start(static_cast<const char*>(app_.buffer.data().data()), app_.buffer.size());
  const std::uint32_t limit = start.starts_with("GET /rest/") || start.starts_with("POST /rest/")
                                  ? kSubsonicHeadBytesMax
                                  : kAppHeadBytesMax;
  app_.parser->header_limit(limit);
  idle_ = false;
  app_.tcp.expires_after(kHead);
  const auto [error, count] =
      co_await http::async_read_header(app_.tcp, app_.buffer, *app_.parser, core::kAwaitTuple);
  if (error) {
    refusal = refusal_of(error, limit);
  } else {
    refusal = refusal_of(app_.parser->get(), shared_.name);
  }
  co_return !error;
}

/// Closing while the app still sends would make the system throw the answer away (RFC 9112 section 9.6).
core::Task<void> AppConnection::linger() {
  boost::system::error_code ignored;
  app_.tcp.socket().shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  std::vector<std::uint8_t> piece(kPassedBytes);
  const auto end = std::chrono::steady_clock::now() + kLinger;
  while (true) {
    app_.tcp.expires_at(end);
    const auto [error, count] = co_await app_.tcp.async_read_some(asio::buffer(piece), core::kAwaitTuple);
    if (error) co_return;
  }
}

core::Task<bool> AppConnection::refuse(Refusal refusal, std::string target) {
  const bool head_only = app_.parser->get().method() == http::verb::head;
  core::log::warn("{}: {} {}", app_.parser->is_header_done() ? what() : "?", refusal.status, refusal.detail);
  const std::string text = answer_text(refusal, head_only, target);
  const bool sent = co_await send(text, {});
  if (sent) co_await linger();
  co_return false;
}

Request AppConnection::forwarded() const {
  const auto& head = app_.parser->get();
  Request request(head.method(), {head.target().data(), head.target().size()});
  request.has_own_login = true;
  copy_end_to_end(head, request.head);
  const auto via = request.head[http::field::via];
  request.head.set(http::field::via,
                   fmt::format("{}{}1.1 {}", std::string_view(via), via.empty() ? "" : ", ", shared_.name));
  return request;
}

void AppConnection::remember_log_in(const Request& request, const Answer& answer) {
  const auto authorization = app_.parser->get()[http::field::authorization];
  if (answer.response.status() >= 400) return;
  if (authorization.starts_with("Bearer ")) shared_.authorization = authorization;
  const std::string_view target = request.head.target();
  if (!target.starts_with("/rest/") || !shared_.subsonic_credentials.empty()) return;
  const std::string_view text = answer.text ? std::string_view(*answer.text) : std::string_view();
  const bool failed = text.contains(R"(status="failed")") || text.contains(R"("status":"failed")");
  if (!failed && !target.starts_with("/rest/getOpenSubsonicExtensions"))
    shared_.subsonic_credentials = subsonic_credentials_in(target);
}

core::Task<core::Result<AppConnection::Answer>> AppConnection::ask(Request& request) {
  for (unsigned asked = 1;; ++asked) {
    KADENZA_CO_TRY(Response response, co_await shared_.nodes.send(request));
    const auto length = length_of(response);
    if (!has_body(request.head.method(), response.status()) || !length || *length > kSmallMax) {
      co_return Answer{std::move(response), std::nullopt};
    }
    const Endpoint endpoint = response.endpoint();
    const auto limit =
        request.repeatable ? shared_.nodes.stall_limit_at(endpoint, stall_limit(asked)) : std::nullopt;
    StallWatch watch(shared_.nodes.http());
    core::Result<std::string> text = co_await watch.read_all(response, kSmallMax, limit);
    if (text) co_return Answer{std::move(response), std::move(*text)};
    shared_.nodes.avoid(endpoint);
    request.sent = true;
    if (!request.repeatable || asked >= kAsksMax) co_return std::unexpected(std::move(text).error());
    core::log::info("{}: {} aborted its response; retrying on another node", what(), endpoint.url());
  }
}

core::Task<core::Result<AppConnection::Answer>> AppConnection::forward(Request& request) {
  std::optional<core::Semaphore::Permit> permit;
  if (is_long_poll(request.head.method(), request.head.target())) {
    permit = shared_.long_polls.try_acquire();
    if (!permit) {
      co_return core::fail(
          core::Errc::kTooManyRequests,
          core::message("proxy_polls_limit",
                        "Too many players are open through this proxy. Close some of them."));
    }
    idle_ = true;  // a proxy that stops does not wait for it
  }
  co_return co_await ask(request);
}

core::Task<bool> AppConnection::answer_one() {
  idle_ = true;
  if (shared_.stopping) co_return false;
  std::optional<Refusal> refusal;
  const bool has_head = co_await read_head(refusal);
  std::string target = target_of(app_);
  if (refusal) co_return co_await refuse(std::move(*refusal), std::move(target));
  if (!has_head) co_return false;

  Request request = forwarded();
  std::optional<AppBody> body;
  if (!app_.parser->is_done() || app_.parser->get().count(http::field::content_length) > 0) {
    body.emplace(app_, AppBody::Limits{shared_.upload_limit, shared_.spools}, request.repeatable);
    request.body = &*body;
    core::Result<void> begun = co_await body->begin();
    if (begun && is_posted_stream(request)) begun = co_await move_form_to_query(request);
    if (!begun && begun.error().code == core::Errc::kCancelled) co_return false;
    if (!begun) {
      refusal = refusal_for(begun.error(), false);
      co_return co_await refuse(std::move(*refusal), std::move(target));
    }
  }
  core::Result<Answer> answer = co_await forward(request);
  if (!answer) {
    if (answer.error().code == core::Errc::kCancelled) co_return false;
    const bool may_be_done = request.sent && !request.repeatable;
    refusal = refusal_for(answer.error(), may_be_done);
    target = co_await target_with_form(request);
    co_return co_await refuse(std::move(*refusal), std::move(target));
  }
  remember_log_in(request, *answer);
  co_return co_await pass_on(std::move(request), std::move(*answer));
}

std::string AppConnection::head_of(const Answer& answer, bool keep_alive, bool chunked) const {
  const unsigned status = answer.response.status();
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", status,
                                 std::string_view(http::obsolete_reason(http::int_to_status(status))));
  http::fields fields;
  copy_end_to_end(answer.response.headers(), fields);
  for (const auto& field : fields) {
    head.append(field.name_string()).append(": ").append(field.value()).append("\r\n");
  }
  if (const auto length = answer.response.header(http::field::content_length); !length.empty()) {
    head.append("Content-Length: ").append(length).append("\r\n");
  }
  if (chunked) head += "Transfer-Encoding: chunked\r\n";
  head += fmt::format("Via: 1.1 {}\r\n", shared_.name);
  if (!keep_alive) {
    head += "Connection: close\r\n";
  } else if (app_.parser->get().version() == 10) {
    head += "Connection: keep-alive\r\n";
  }
  return head + "\r\n";
}

core::Task<bool> AppConnection::pass_on(Request request, Answer answer) {
  const bool with_body = has_body(request.head.method(), answer.response.status());
  const bool of_unknown_length = with_body && !length_of(answer.response);
  const bool chunked = of_unknown_length && app_.parser->get().version() == 11;
  const bool keep_alive = app_.parser->keep_alive() && app_.parser->is_done() && !shared_.stopping &&
                          (!of_unknown_length || chunked);
  std::string head = head_of(answer, keep_alive, chunked);
  core::log::debug("{}: {} from {}", what(), answer.response.status(), answer.response.endpoint().url());

  bool sent = false;
  if (!with_body) {
    sent = co_await send(head, {});
  } else if (answer.text) {
    const std::span body(reinterpret_cast<const std::uint8_t*>(answer.text->data()), answer.text->size());
    sent = co_await send(head, body);
  } else {
    request.body = nullptr;
    ResumableBody body(shared_.nodes, std::move(request), std::move(answer.response));
    sent = co_await copy(std::move(head), body, chunked);
  }
  if (sent && !app_.parser->is_done()) co_await linger();
  co_return sent&& keep_alive;
}

core::Task<bool> AppConnection::copy(std::string head, ResumableBody& body, bool chunked) {
  std::vector<std::uint8_t> piece(kPassedBytes);
  Endpoint source = body.source();
  while (true) {
    const std::uint64_t position = body.position();
    const core::Result<std::size_t> count = co_await body.read(piece);
    if (!count) {
      core::log::error("{}: ended at byte {}: {}", what(), position, count.error().detail);
      co_return false;
    }
    if (body.source() != source) {
      core::log::info("{}: {} stopped; resuming at byte {} from {}", what(), source.url(), position,
                      body.source().url());
      source = body.source();
    }
    if (chunked) head += fmt::format("{:x}\r\n", *count);
    const std::string_view tail = chunked ? kChunkEnd : std::string_view();
    const bool sent = co_await send(head, std::span(piece).first(*count), tail);
    if (!sent) co_return false;
    if (*count == 0) co_return true;
    head.clear();
  }
}

core::Task<bool> AppConnection::send(std::string_view head, std::span<const std::uint8_t> body,
                                     std::string_view tail) {
  const std::array<asio::const_buffer, 3> buffers{asio::buffer(head), asio::buffer(body.data(), body.size()),
                                                  asio::buffer(tail)};
  app_.tcp.expires_after(kWrite);
  const auto [error, count] = co_await asio::async_write(app_.tcp, buffers, core::kAwaitTuple);
  co_return !error;
}

}  // namespace kadenza::middleware
