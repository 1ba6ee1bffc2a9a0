// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>

#include "views/environment.hpp"
#include "views/request.hpp"
#include "views/response.hpp"
#include "views/transport.hpp"

namespace kadenza::views {

/// One peer's connection: reads requests one after the other, answers them in order. Everything runs on the
/// socket's executor, a loop of one thread; stop_soon() and abort() may be called from any thread.
class Connection final : public std::enable_shared_from_this<Connection>, private RequestBody {
 public:
  Connection(Transport::Socket socket, boost::asio::ip::tcp::endpoint peer, SSL_CTX* tls,
             Environment& environment);

  core::Task<void> run();
  boost::asio::cancellation_slot cancellation() { return cancel_.slot(); }

  /// Closes when no request is under way, else after its answer.
  void stop_soon();
  /// Cuts off whatever is under way.
  void abort();

 private:
  using Parser = http::request_parser<http::buffer_body>;
  using TimePoint = Transport::TimePoint;
  enum class Head : std::uint8_t { kRequest, kRefused, kClosed };

  // RequestBody
  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out) override;
  std::optional<std::uint64_t> length() const override;
  core::Result<void> limit(std::uint64_t bytes) override;
  void allow_any_rate() override { any_rate_ = true; }

  core::Task<Head> read_head(Response& refusal);
  void admit_long_head();
  std::optional<Response> refusal_of(const Parser::value_type& head) const;
  std::optional<Response> refusal_of(Transport::ErrorCode parse_error) const;
  core::Task<bool> open_tls();
  core::Task<bool> answer_one();
  bool from_loopback() const;
  /// `response` must last as long.
  core::Task<Transport::ErrorCode> send(const Response& response, bool keep_alive);
  core::Task<Transport::ErrorCode> send_pieces(const StreamBody& body);
  core::Task<Transport::ErrorCode> send_until_end(core::AudioStream& stream);
  void write_head(const Response& response, bool keep_alive);
  bool body_can_be_skipped() const;
  core::Task<bool> skip_body();
  core::Task<void> linger();
  core::Task<std::size_t> receive(std::size_t bytes, TimePoint deadline);
  core::Task<std::size_t> receive_body(std::size_t wanted);
  core::Result<std::size_t> parse_body(std::span<std::uint8_t> out);
  core::Error why_body_stopped();
  std::uint64_t body_left() const;
  void log(const Request& request, unsigned status, std::chrono::nanoseconds took) const;

  static constexpr std::string_view kBodyTooSlow = "The request body timed out or is incomplete.";

  Environment& environment_;
  boost::asio::ip::tcp::endpoint peer_;
  boost::asio::any_io_executor executor_;
  Transport transport_;
  bool port_has_tls_;
  bool from_trusted_proxy_;
  boost::asio::cancellation_signal cancel_;
  boost::beast::flat_buffer buffer_;
  std::optional<Parser> parser_;
  std::optional<Visitors::LargeBody> long_head_;  ///< lets the request under way exceed header_bytes
  Transport::ErrorCode read_error_;               ///< of the last receive()
  std::uint64_t body_bytes_ = 0, body_limit_ = 0;
  std::chrono::steady_clock::duration body_awaited_{};  ///< how long this node waited for the peer
  bool continue_pending_ = false;  ///< the peer waits for "100 Continue" before it sends the body
  bool body_timed_out_ = false;
  bool any_rate_ = false;
  bool idle_ = true;
  bool unencrypted_ = false;  ///< plain HTTP from a peer that may not use it
  std::string request_id_;
  std::string head_;              ///< of the answer under way
  std::uint64_t sent_bytes_ = 0;  ///< of the answer under way
};

}  // namespace kadenza::views
