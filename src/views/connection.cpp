// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/connection.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <iterator>
#include <utility>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/error.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>
#include <fmt/format.h>
#include <openssl/rand.h>
#include <spdlog/logger.h>

#include "core/source.hpp"
#include "views/dispatch.hpp"
#include "views/http_date.hpp"
#include "views/plain_http.hpp"
#include "views/problem.hpp"

namespace kadenza::views {

namespace asio = boost::asio;
using core::Errc;
using core::fail;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::size_t kHeadReadBytes = 4 * 1024;

/// Into `id`: a peer's own when it is harmless, else 16 hexadecimal digits that this process gave to no other
/// request.
void write_request_id(const http::fields& fields, std::string& id) {
  const auto given = fields.find("X-Request-Id");
  const auto harmless = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  };
  if (given != fields.end() && !given->value().empty() && given->value().size() <= 64 &&
      std::all_of(given->value().begin(), given->value().end(), harmless)) {
    id = given->value();
    return;
  }
  static std::atomic<std::uint64_t> next = [] {
    std::uint64_t start = 0;
    RAND_bytes(reinterpret_cast<unsigned char*>(&start), sizeof start);
    return start;
  }();
  auto number = next.fetch_add(1);
  id.resize(16);
  for (char& digit : id) digit = "0123456789abcdef"[std::exchange(number, number << 4) >> 60];
}

bool is_subsonic_head(std::string_view start) {
  return start.starts_with("GET /rest/") || start.starts_with("POST /rest/");
}

Response subsonic_too_long(const Environment& environment, std::string_view start) {
  auto response = refuse_subsonic(environment, start,
                                  {Errc::kTooLarge, "The request is too long; split it into several."});
  response.status = http::status::uri_too_long;
  return response;
}

}  // namespace

Connection::Connection(Transport::Socket socket, asio::ip::tcp::endpoint peer, SSL_CTX* tls,
                       Environment& environment)
    : environment_(environment),
      peer_(std::move(peer)),
      executor_(socket.get_executor()),
      transport_(std::move(socket), tls),
      port_has_tls_(tls != nullptr),
      from_trusted_proxy_(core::is_within(peer_.address(), environment.options.trusted_proxies)) {}

void Connection::stop_soon() {
  asio::dispatch(executor_, [self = shared_from_this()] {
    if (self->idle_) self->transport_.abort();
  });
}

void Connection::abort() {
  asio::dispatch(executor_, [self = shared_from_this()] {
    self->transport_.abort();
    self->cancel_.emit(asio::cancellation_type::terminal);
  });
}

core::Task<void> Connection::run() {
  try {
    if (transport_.is_tls()) {
      const bool open = co_await open_tls();
      if (!open) co_return;
    }
    const bool open_to_all = transport_.is_tls() || (!port_has_tls_ && environment_.options.insecure_http);
    unencrypted_ = !open_to_all && !from_loopback() && !from_trusted_proxy_;
    // By the time the others have had their turn, the next request has mostly come: one vain read is spared.
    while (co_await answer_one()) co_await transport_.let_others_run();
  } catch (const boost::system::system_error&) {
    // cancelled by abort()
  }
}

/// This machine's own programs may do without TLS: what they say goes over no line, and a certificate is
/// seldom good for its loopback address. Others are sent to where it is spoken.
core::Task<bool> Connection::open_tls() {
  const auto deadline = Clock::now() + environment_.options.timeouts.header;
  const bool plainly = co_await transport_.peer_speaks_plainly(deadline);
  if (!plainly) {
    const auto error = co_await transport_.handshake(deadline);
    co_return !error;
  }
  transport_.speak_plainly();
  co_return true;
}

bool Connection::from_loopback() const {
  return core::unmapped(peer_.address()).is_loopback();
}

core::Task<bool> Connection::answer_one() {
  idle_ = true;
  Response refusal;
  const auto head = co_await read_head(refusal);
  idle_ = false;
  if (head == Head::kClosed) co_return false;
  if (head == Head::kRefused) {
    continue_pending_ = false;
    if (request_id_.empty()) write_request_id(parser_->get().base(), request_id_);
    environment_.metrics.request_done("?", "malformed", static_cast<unsigned>(refusal.status), {},
                                      refusal.length());
    const auto failed = co_await send(refusal, false);
    if (!failed) co_await linger();
    co_return false;
  }

  const auto began = environment_.clock.now();
  const auto& message = parser_->get();
  Request request{.method = message.method(), .fields = message.base(), .body = *this};
  request.deadline = began + environment_.options.timeouts.call;
  request.peer = peer_.address();
  request.from_loopback = from_loopback();
  request.from_trusted_proxy = from_trusted_proxy_;
  request.over_tls = transport_.is_tls();
  Dispatched done{{}, "none"};
  auto target = parse_target(message.target());
  if (unencrypted_) {
    done.response = refuse_plain_http(message, request.peer, port_has_tls_);
  } else if (target) {
    request.target = std::move(*target);
    done = co_await dispatch(environment_, request);
  } else if (message.target().starts_with("/rest/")) {
    done.response = refuse_subsonic(environment_, message.target(), target.error());
  } else {
    done.response = problem(target.error());
  }

  if (body_timed_out_)
    done.response = problem(http::status::request_timeout, "request_timeout", std::string(kBodyTooSlow));

  const bool ends_by_closing = message.version() == 10 && done.response.length() == kUnknownLength;
  const bool within_rate = request.principal || environment_.gate.allow_anonymous(request.peer, began);
  const bool keep_alive = parser_->keep_alive() && !environment_.stopping && !unencrypted_ && within_rate &&
                          !ends_by_closing && body_can_be_skipped();
  const auto status = static_cast<unsigned>(done.response.status);
  const auto failed = co_await send(done.response, keep_alive);
  // Released before waiting for what the peer still sends.
  done.response.body = std::string_view();
  done.response.held.reset();
  const auto took = environment_.clock.now() - began;
  environment_.metrics.request_done(std::string_view(http::to_string(message.method())), done.route, status,
                                    took, sent_bytes_);
  log(request, status, took);
  if (failed) co_return false;
  if (!keep_alive) {
    co_await linger();
    co_return false;
  }
  if (parser_->is_done()) co_return true;
  co_return co_await skip_body();
}

core::Task<std::size_t> Connection::receive(std::size_t bytes, TimePoint deadline) {
  return transport_.receive(buffer_, bytes, deadline, read_error_);
}

core::Task<Connection::Head> Connection::read_head(Response& refusal) {
  const auto& timeouts = environment_.options.timeouts;
  parser_.emplace();
  long_head_.reset();
  parser_->header_limit(static_cast<std::uint32_t>(environment_.options.limits.header_bytes));
  parser_->body_limit(boost::none);
  body_bytes_ = 0;
  body_limit_ = 0;
  body_awaited_ = {};
  body_timed_out_ = false;
  any_rate_ = false;
  request_id_.clear();
  if (buffer_.size() == 0) {
    if (buffer_.capacity() > kHeadReadBytes) buffer_ = {};
    if (head_.capacity() > kHeadReadBytes) head_ = {};
    if (environment_.stopping) co_return Head::kClosed;
    const auto got = co_await receive(kHeadReadBytes, Clock::now() + timeouts.idle);
    if (got == 0) co_return Head::kClosed;
  }
  idle_ = false;
  std::optional<TimePoint> deadline;
  const auto& limits = environment_.options.limits;
  std::size_t head_bytes = 0;
  while (!parser_->is_header_done()) {
    while (!parser_->got_some() && buffer_.size() > 0 &&
           strchr("\r\n", *static_cast<const char*>(buffer_.data().data())))
      buffer_.consume(1);  // empty lines between requests (RFC 9112, section 2.2)
    if (head_bytes == 0) admit_long_head();
    Transport::ErrorCode error;
    const auto used = parser_->put(buffer_.data(), error);
    buffer_.consume(used);
    // Beast limits only what one call sees, and allocates for each field however short it is.
    head_bytes += used;
    auto& fields = parser_->get().base();
    if (long_head_ && head_bytes > kSubsonicRequestBytesMax) {
      fields.clear();
      refusal = subsonic_too_long(environment_, parser_->get().target());
      co_return Head::kRefused;
    }
    if ((!long_head_ && head_bytes > limits.header_bytes) ||
        static_cast<std::size_t>(std::distance(fields.begin(), fields.end())) > limits.header_fields) {
      fields.clear();
      refusal = problem(http::status::request_header_fields_too_large, "header_too_large",
                        fmt::format("Request headers are limited to {} fields and {} bytes.",
                                    limits.header_fields, limits.header_bytes));
      co_return Head::kRefused;
    }
    if (error && error != http::error::need_more) {
      refusal = *refusal_of(error);
      co_return Head::kRefused;
    }
    if (parser_->is_header_done()) break;
    if (!deadline) deadline = Clock::now() + timeouts.header;
    const auto got = co_await receive(kHeadReadBytes, *deadline);
    if (got > 0) continue;
    if (read_error_ != asio::error::timed_out) co_return Head::kClosed;
    refusal = problem(http::status::request_timeout, "request_timeout",
                      "Timed out waiting for the request header.");
    co_return Head::kRefused;
  }
  parser_->eager(true);
  join_list_fields(parser_->get().base());
  write_request_id(parser_->get().base(), request_id_);
  continue_pending_ = !parser_->is_done() && parser_->get().find(http::field::expect) != parser_->get().end();
  if (auto refused = refusal_of(parser_->get())) {
    refusal = std::move(*refused);
    co_return Head::kRefused;
  }
  co_return Head::kRequest;
}

/// Subsonic apps put whole playlists into the URL. Such a head takes the permit of a large body.
void Connection::admit_long_head() {
  if (long_head_ || buffer_.size() <= kUnbudgetedBytes) return;
  const std::string_view start(static_cast<const char*>(buffer_.data().data()), buffer_.size());
  if (!is_subsonic_head(start)) return;
  long_head_ = environment_.visitors.try_large_body(core::source_of(peer_.address()).to_string());
  if (long_head_) parser_->header_limit(kSubsonicRequestBytesMax);
}

std::optional<Response> Connection::refusal_of(Transport::ErrorCode parse_error) const {
  if (parse_error == http::error::bad_version)
    return problem(http::status::http_version_not_supported, "version_not_supported",
                   "Only HTTP/1.1 and 1.0 are supported.");
  if (parse_error != http::error::header_limit)
    return problem(http::status::bad_request, "malformed_request",
                   "The request line or headers are malformed: " + parse_error.message() + ".");
  const auto* text = static_cast<const char*>(buffer_.data().data());
  const bool in_first_line = std::find(text, text + buffer_.size(), '\n') == text + buffer_.size();
  const std::string_view start(text, buffer_.size());
  if (long_head_) return subsonic_too_long(environment_, start);
  if (in_first_line && is_subsonic_head(start)) return refuse_subsonic(environment_, start, overloaded());
  if (in_first_line)
    return problem(http::status::uri_too_long, "uri_too_long", "The request URL is too long.");
  return problem(
      http::status::request_header_fields_too_large, "header_too_large",
      fmt::format("The request header must be at most {} bytes.", environment_.options.limits.header_bytes));
}

/// What Beast's parser lets pass, but a careful server does not (RFC 9112, sections 3.2 and 6; request
/// smuggling).
std::optional<Response> Connection::refusal_of(const Parser::value_type& head) const {
  const auto bad = [](const char* detail) {
    return problem(http::status::bad_request, "malformed_request", detail);
  };
  if (head.method() == http::verb::unknown)
    return problem(http::status::not_implemented, "method_unknown", "This method is not supported.");
  if (head.target().size() > environment_.options.limits.target_bytes && !head.target().starts_with("/rest/"))
    return problem(http::status::uri_too_long, "uri_too_long", "The request URL is too long.");
  const auto hosts = head.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && head.version() == 11))
    return bad("A request must have exactly one Host header.");
  const bool has_encoding = head.count(http::field::transfer_encoding) > 0;
  if (has_encoding && (head.version() == 10 || head.count(http::field::content_length) > 0))
    return bad("Transfer-Encoding cannot be used with Content-Length or HTTP/1.0.");
  if (has_encoding && !boost::beast::iequals(head[http::field::transfer_encoding], "chunked"))
    return problem(http::status::not_implemented, "encoding_unknown",
                   "The only supported Transfer-Encoding is chunked.");
  const auto expect = head.find(http::field::expect);
  if (expect != head.end() && !boost::beast::iequals(expect->value(), "100-continue"))
    return problem(http::status::expectation_failed, "expectation_failed",
                   "The only supported Expect value is 100-continue.");
  return std::nullopt;
}

void Connection::log(const Request& request, unsigned status, std::chrono::nanoseconds took) const {
  if (!environment_.access_log || !environment_.access_log->should_log(spdlog::level::info)) return;
  const auto& head = parser_->get();
  const bool hide_searches = !environment_.access_log->should_log(spdlog::level::debug);
  const auto line =
      fmt::format("{} \"{} {}\" {} {} {:.3f} ms user={} id={}",
                  (from_trusted_proxy_ ? request.client() : request.peer).to_string(),
                  std::string_view(head.method_string()),
                  redacted(head.target().substr(0, environment_.options.limits.target_bytes), hide_searches),
                  status, sent_bytes_, std::chrono::duration<double, std::milli>(took).count(),
                  request.principal ? request.principal->login() : "-", request_id_);
  environment_.access_log->log(spdlog::level::info, line);
}

}  // namespace kadenza::views
