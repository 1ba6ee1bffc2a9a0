// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/feature_level.hpp"
#include "core/task.hpp"
#include "distributed/rpc/channel.hpp"
#include "distributed/rpc/http2/client_session.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/route.hpp"
#include "distributed/rpc/tls/peer_check.hpp"

namespace kadenza::distributed::rpc {

/// A connection to another node, and our calls on it. As Channel: everything on its strand.
class ClientConnection final : public Channel, private http2::ClientSession::Listener {
 public:
  using Answered = std::function<void(peers::Answer)>;
  using Closed = std::function<void(const ClientConnection*, const core::Error&)>;
  using Stream = http2::Session::Stream;

  /// `check` says who the other side has to be; without an identity it is to let us join.
  /// `closed` comes once, if open() succeeded.
  ClientConnection(OpenLink link, tls::PeerCheck check, PeerTimes times, Closed closed);

  /// The TLS handshake. kUnavailable: the other side is not who was wanted; refusal() says what was wrong.
  core::Task<core::Result<void>> open(TimePoint deadline);
  const Link& link() const noexcept { return link_; }
  /// The other side, once open() has succeeded.
  const core::NodeId& peer() const noexcept { return check_.id; }
  core::FeatureLevel level() const noexcept { return check_.level; }
  std::optional<Refusal> refusal() const noexcept { return refusal_; }

  /// Takes another call.
  bool usable() const { return session_ != nullptr && !closed() && session_->can_call(); }
  /// The other side has answered a call, hence accepted us.
  bool proven() const noexcept { return proven_; }
  /// It was closed here because no call used it.
  bool idled() const noexcept { return idled_; }
  /// Only when usable(). `answered` comes once, unless cancel() comes first.
  Stream start(std::string_view path, std::string request, std::optional<core::Duration> timeout,
               Answered answered);
  void cancel(Stream stream);

 private:
  struct Call {
    Answered answered;
    std::chrono::milliseconds quiet;  ///< as PeerTimes::quiet; longer for a long poll
  };

  void on_reply(Stream stream, peers::Answer reply) override;
  void on_closed(const core::Error& why) override;
  void on_revoked() override;
  void on_tick(TimePoint now) override;
  bool needs_quick_ticks() const override;
  std::chrono::milliseconds quiet_allowed() const;
  void ask_whether_alive(TimePoint now);

  Link link_;
  tls::PeerCheck check_;
  PeerTimes times_;
  Closed when_closed_;
  std::optional<Refusal> refusal_;
  std::unique_ptr<http2::ClientSession> session_;
  std::unordered_map<Stream, Call> calls_;
  TimePoint last_call_;
  TimePoint waiting_since_;         ///< for any reply
  std::optional<TimePoint> asked_;  ///< whether it is alive
  std::uint64_t ping_offset_ = 0;   ///< bytes of the TCP stream before that PING
  std::uint64_t acknowledged_ = 0;  ///< of them
  bool open_ = false;               ///< open() has succeeded
  bool proven_ = false;
  bool idled_ = false;
};

}  // namespace kadenza::distributed::rpc
