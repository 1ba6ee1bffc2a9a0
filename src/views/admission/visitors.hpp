// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/quota.hpp"
#include "core/semaphore.hpp"
#include "core/task.hpp"
#include "views/admission/budgets.hpp"
#include "views/http_options.hpp"
#include "views/response.hpp"

namespace kadenza::views {

/// Limits the resources of requests without a login. Together they get only a part of each of the Budgets, so
/// that users keep the rest, and no source (Request::source()) gets all of that part. Thread-safe; must
/// outlive the connections. Errors are kTooManyRequests and overloaded().
class Visitors {
 public:
  struct LargeBody {
    core::Quota::Place place;
    core::Semaphore::Permit permit;
  };

  Visitors(const HttpLimits& limits, Budgets& budgets);

  /// To be held with a large body or URL that is read before its sender is known.
  core::Task<core::Result<LargeBody>> large_body(std::string source, core::Duration timeout);
  /// The same without waiting.
  std::optional<LargeBody> try_large_body(const std::string& source);

  /// To be held while another member checks an invitation or sign-in code.
  core::Result<core::Quota::Place> begin_relay(const std::string& source);

  /// To be taken before a share link is opened, and passed to hold().
  core::Result<core::Quota::Place> begin_request(const std::string& source);
  /// To be held while a list is built or a cover is loaded.
  core::Task<core::Result<core::Semaphore::Permit>> work_slot(core::Duration timeout);
  /// Makes the response keep the place, and a share of memory for its body, until it has been sent.
  core::Result<void> hold(const std::string& source, core::Quota::Place place, Response& response);

 private:
  Budgets& budgets_;
  core::Quota large_bodies_;
  core::Quota relays_;
  core::Quota requests_;
  core::Quota memory_;
  core::Semaphore work_{1};
};

}  // namespace kadenza::views
