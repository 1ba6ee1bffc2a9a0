// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "core/scrobbling.hpp"
#include "core/system_timers.hpp"
#include "services/scrobbling/scrobbler.hpp"

namespace kadenza::operations {

/// Owns the scrobbler and its HTTP client, and runs the tasks that send plays to the scrobbling services from
/// construction until stop(). Thread-safe.
class Scrobbling {
 public:
  /// The references outlive it.
  struct Parts {
    core::Listeners& listeners;
    core::MusicLibrary& library;
    services::accounts::AccountBook& book;
    const core::Clock& clock;
    boost::asio::any_io_executor io, blocking;
    std::filesystem::path data;
    std::string public_url;  ///< may be empty
  };
  /// Blocking.
  explicit Scrobbling(const Parts& parts);

  core::Scrobbling& scrobbler() { return scrobbler_; }
  core::Task<void> stop() { return sending_.stop(); }

 private:
  core::Task<void> keep_sending(core::ScrobbleService service);

  core::SystemTimers timers_;
  core::Background sending_;
  std::unique_ptr<services::scrobbling::Web> web_;
  services::scrobbling::Scrobbler scrobbler_;
};

}  // namespace kadenza::operations
