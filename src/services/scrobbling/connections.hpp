// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/error.hpp"
#include "core/scrobbling.hpp"
#include "core/task.hpp"
#include "services/accounts/account_book.hpp"
#include "services/scrobbling/protocol.hpp"

namespace kadenza::services::scrobbling {

/// A user's connection to a service.
struct Connection {
  std::string id = {};        ///< kept until the user disconnects; queued plays name it
  std::string grant_id = {};  ///< new whenever the user connects
  std::string remote_user = {};
  ServiceConfig config = {};
  /// Empty if the service rejected it, or if it was given for another URL or API key than `config` has.
  std::string token = {};
  core::Message problem = {};  ///< why `token` is empty
};

/// Stores users' scrobbling connections and the services' settings as secrets of the AccountBook
/// (docs/reference/formats/personal-data.md). Thread-safe; `book` outlives it. Reads are from memory, and
/// kUnavailable if this node cannot decrypt the secrets. Writes block.
class Connections {
 public:
  explicit Connections(accounts::AccountBook& book, std::string default_contact = {})
      : book_(book), default_contact_(std::move(default_contact)) {}

  core::Result<ServiceConfig> config(Service service) const;
  /// The caller has validated `change`.
  core::Result<void> configure(Service service, const core::ScrobbleSettingsChange& change);

  core::Result<std::optional<Connection>> find(Service service, std::string_view account) const;
  /// `checked_with`: the settings with which the service confirmed the grant.
  core::Result<void> connect(Service service, std::string_view account, const ServiceConfig& checked_with,
                             const Grant& grant);
  core::Result<void> disconnect(Service service, std::string_view account);
  /// Stops every node from using this grant. A newer one is not affected.
  core::Result<void> note_rejected(Service service, std::string_view account, const std::string& grant_id,
                                   const std::string& reason);

  /// As in AccountBook.
  core::Task<bool> replicate() { return book_.replicate(); }

 private:
  accounts::AccountBook& book_;
  const std::string default_contact_;
};

}  // namespace kadenza::services::scrobbling
