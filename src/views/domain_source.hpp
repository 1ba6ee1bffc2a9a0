// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "views/code_relay.hpp"
#include "views/tls_context.hpp"

namespace kadenza::views {

/// What the HTTP server needs of the cluster's domain: its URL and certificate, and the operations behind
/// /api/v1/domain. A standalone node has none. Thread-safe.
class DomainSource {
 public:
  virtual ~DomainSource() = default;

  /// The domain's URL while it works from outside; otherwise empty. Never blocks.
  virtual std::string link_url() const = 0;
  /// None without a domain. Never blocks.
  virtual std::optional<core::WallTime> certificate_end() const = 0;
  virtual NamedCertificate& certificate() = 0;
  virtual CodeRelay& codes() = 0;

  /// These return the JSON of /api/v1/domain.
  virtual core::Task<core::Result<boost::json::value>> show() = 0;
  /// Starts the setup, whose progress show() reports.
  virtual core::Task<core::Result<boost::json::value>> set(boost::json::object params) = 0;
  virtual core::Task<core::Result<boost::json::value>> remove() = 0;
};

/// Null unless another member issued the code. `domain` may be null.
inline CodeRelay* relay_for(DomainSource* domain, std::string_view code) {
  return domain != nullptr && domain->codes().is_foreign(code) ? &domain->codes() : nullptr;
}

}  // namespace kadenza::views
