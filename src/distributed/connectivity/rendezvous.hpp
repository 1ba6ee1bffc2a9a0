// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>

#include "core/task.hpp"
#include "distributed/rpc/preamble.hpp"
#include "distributed/rpc/secure_random.hpp"

namespace kadenza::distributed::connectivity {

/// Matches incoming connections with the coroutines that wait for them, by a random single-use ticket. Call
/// it only on its strand. It must outlive every Expected.
class Rendezvous {
 public:
  /// A ticket, valid while this object lives.
  class Expected {
   public:
    explicit Expected(Rendezvous& owner);
    Expected(const Expected&) = delete;
    Expected& operator=(const Expected&) = delete;
    ~Expected() { owner_.expected_.erase(ticket_); }

    std::string ticket() const { return {ticket_.begin(), ticket_.end()}; }
    /// The connection, on the strand; none when the deadline passes or the coroutine is cancelled.
    core::Task<std::optional<rpc::Socket>> wait(rpc::TimePoint deadline);

   private:
    friend class Rendezvous;
    Rendezvous& owner_;
    rpc::Preamble::Value ticket_{};
    boost::asio::steady_timer arrived_;
    std::optional<rpc::Socket> socket_;
  };

  explicit Rendezvous(boost::asio::any_io_executor strand) : strand_(std::move(strand)) {}

  /// Closes the connection if nobody expects the ticket.
  void arrive(const rpc::Preamble::Value& ticket, rpc::Socket socket);

 private:
  const boost::asio::any_io_executor strand_;
  rpc::SecureRandom random_;
  std::map<rpc::Preamble::Value, Expected*> expected_;
};

/// The preamble that presents a ticket; none when the field has another length.
std::optional<rpc::Preamble> ticket_preamble(std::string_view ticket);

}  // namespace kadenza::distributed::connectivity
