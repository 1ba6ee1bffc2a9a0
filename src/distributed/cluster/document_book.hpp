// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "distributed/cluster/document.hpp"
#include "distributed/cluster/exchange.hpp"
#include "services/accounts/account_book.hpp"
#include "services/accounts/account_keys.hpp"
#include "services/accounts/accounts_file.hpp"

namespace kadenza::distributed::cluster {

/// Users, log-ins and app passwords in the cluster document. Thread-safe; `document` and `exchange` must
/// outlive it.
class DocumentBook final : public services::accounts::AccountBook {
 public:
  DocumentBook(ClusterDocument& document, ClusterExchange& exchange,
               std::shared_ptr<const services::accounts::AccountKeys> keys)
      : document_(document), exchange_(exchange), keys_(std::move(keys)) {}

  std::vector<services::accounts::StoredUser> users() const override;
  std::optional<services::accounts::StoredUser> user(std::string_view name) const override;
  std::vector<services::accounts::StoredUser> users_called(std::string_view name) const override;
  std::vector<std::string> removed_accounts() const override;
  core::Result<services::accounts::StoredUser> add_user(services::accounts::StoredUser user) override;
  core::Result<void> update_user(std::string_view name,
                                 const services::accounts::UserChange& wanted) override;
  core::Result<void> remove_user(std::string_view name) override;

  std::optional<services::accounts::Sessions::Check> check(std::string_view token, const core::Digest& hash,
                                                           core::WallTime now) const override;
  std::vector<services::accounts::StoredSession> sessions(std::string_view user,
                                                          core::WallTime now) const override;
  core::Result<std::string> add_session(const services::accounts::StoredUser& checked, std::string client,
                                        core::WallTime now) override;
  core::Result<void> remove_sessions(const std::vector<core::Digest>& tokens) override;
  core::Result<void> remove_other_sessions(std::string_view user, const core::Digest& kept) override;
  core::Result<void> renew_session(const core::Digest& token, core::WallTime now) override;

  std::vector<core::AppPassword> app_passwords(std::string_view user) const override;
  std::optional<std::string> app_password_owner(std::string_view id) const override;
  core::Result<void> add_app_password(std::string_view user, core::AppPassword password) override;
  core::Result<void> remove_app_password(std::string_view user, std::string_view id) override;

  core::Result<std::optional<std::string>> secret(std::string_view user,
                                                  std::string_view name) const override;
  core::Result<void> put_secret(std::string_view user, std::string_view name,
                                std::optional<std::string> text) override;

  core::Task<void> spread() override;
  core::Task<bool> replicate() override;

  std::optional<services::accounts::StoredUser> host_admin() const override;
  std::uint64_t credential_epoch() const override;

 private:
  ClusterDocument& document_;
  ClusterExchange& exchange_;
  const std::shared_ptr<const services::accounts::AccountKeys> keys_;
};

/// Writes the accounts of a standalone node into `delta`. `its_keys` unseal their secrets, and `keys` seal
/// them.
void put_standalone_accounts(ClusterState& delta, const services::accounts::AccountsData& alone,
                             const services::accounts::AccountKeys& its_keys,
                             const services::accounts::AccountKeys& keys, crdt::Stamp stamp);

/// Seals app passwords again before their key is rotated out. To be written whenever the keys change.
ClusterDocument::Write reseal_app_passwords(std::shared_ptr<const services::accounts::AccountKeys> keys);
/// The same for the settings whose keys have this prefix. Never wins against a concurrent change.
ClusterDocument::Write reseal_settings(std::shared_ptr<const services::accounts::AccountKeys> keys,
                                       std::string_view prefix);

}  // namespace kadenza::distributed::cluster
