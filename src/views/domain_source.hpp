// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "core/error.hpp"
#include "core/task.hpp"
#include "views/tls_context.hpp"

namespace kadenza::views {

/// The cluster's domain. Thread-safe.
class DomainSource {
 public:
  virtual ~DomainSource() = default;

  /// The domain's URL while it works from outside; otherwise empty. Never blocks.
  virtual std::string link_url() const = 0;
  virtual NamedCertificate& certificate() = 0;

  /// These return the JSON of /api/v1/domain.
  virtual core::Task<core::Result<boost::json::value>> show() = 0;
  /// Starts the setup, whose progress show() reports.
  virtual core::Task<core::Result<boost::json::value>> set(boost::json::object params) = 0;
  virtual core::Task<core::Result<boost::json::value>> remove() = 0;
};

}  // namespace kadenza::views
