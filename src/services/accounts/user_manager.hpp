// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/users.hpp"
#include "services/accounts/invitation_file.hpp"
#include "services/accounts/invitation_ledger.hpp"
#include "services/accounts/password_accounts.hpp"

namespace kadenza::services::accounts {

/// User management over the accounts of a standalone node or of a cluster. Thread-safe: writes run one at a
/// time on the blocking pool. Calls must have ended before it is destroyed.
class UserManager final : public core::Users {
 public:
  struct Config {
    std::filesystem::path directory;  ///< the file `account-invitations` in it belongs to this object
    /// Where listeners reach this node, for invitation links; none while it starts. Thread-safe.
    std::function<std::vector<std::string>()> urls;
    InvitationLedger* ledger = nullptr;  ///< outlives it; null on a standalone node
  };

  /// Blocking. `accounts` must outlive it. Unreadable invitations are logged and dropped.
  UserManager(PasswordAccounts& accounts, Config config);

  std::vector<core::UserInfo> list() const override;
  core::Result<core::UserInfo> find(std::string_view name) const override;
  core::Task<core::Result<core::UserInfo>> add(std::string name, std::string password, core::Role role,
                                               core::Receipt receipt = {}) override;
  core::Task<core::Result<core::UserInfo>> update(std::string name, core::UserUpdate update,
                                                  core::Receipt receipt = {}) override;
  core::Task<core::Result<void>> remove(std::string name, core::Receipt receipt = {}) override;
  core::Task<core::Result<core::Session>> change_password(std::string name, std::string current,
                                                          std::string next, std::string source,
                                                          std::string client,
                                                          core::Receipt receipt = {}) override;

  core::Result<std::vector<core::SessionInfo>> sessions(std::string_view user,
                                                        std::string_view token) const override;
  core::Task<core::Result<void>> end_sessions(std::string user, std::vector<std::string> ids,
                                              core::Receipt receipt = {}) override;
  core::Task<core::Result<void>> end_other_sessions(std::string user, std::string token,
                                                    core::Receipt receipt = {}) override;

  core::Result<std::vector<core::AppPassword>> app_passwords(std::string_view user) const override;
  core::Task<core::Result<core::AppPassword>> add_app_password(std::string user, std::string label,
                                                               core::Receipt receipt = {}) override;
  core::Task<core::Result<void>> remove_app_password(std::string user, std::string id_or_label,
                                                     core::Receipt receipt = {}) override;
  core::Task<core::Result<core::Principal>> authenticate_app(core::AppCredentials credentials,
                                                             std::string source) override;

  std::vector<core::Invitation> invitations() const override;
  core::Task<core::Result<core::Invitation>> invite(core::Role role, std::string label,
                                                    std::string created_by,
                                                    std::chrono::seconds lifetime) override;
  core::Task<core::Result<void>> revoke_invitation(std::string id) override;
  core::Result<core::Invitation> find_invitation(std::string_view code) const override;
  core::Task<core::Result<core::Session>> accept_invitation(std::string code, std::string name,
                                                            std::string password, std::string client,
                                                            core::Receipt receipt = {}) override;

 private:
  using Write = std::function<core::Result<void>()>;

  /// Runs `work` on `writer_`, then sends what it wrote to the other nodes.
  core::Task<core::Result<void>> write(Write work, core::Receipt receipt);
  core::WallTime now() const { return accounts_.config().clock->wall_now(); }
  std::vector<StoredInvitation> usable_invitations() const;
  /// Saves the list, and records added and removed invitations in the ledger.
  core::Result<void> store_invitations(std::vector<StoredInvitation> invitations);
  /// Permanently revokes the invitations whose creator may no longer invite.
  void drop_ended_invitations();
  core::Result<StoredUser> create_invited(const std::string& code, const std::string& name,
                                          const std::string& password);

  PasswordAccounts& accounts_;
  AccountBook& book_;
  const Config config_;
  const boost::asio::any_io_executor writer_;  ///< a strand

  mutable std::mutex mutex_;  ///< guards invitations_
  std::vector<StoredInvitation> invitations_;
};

}  // namespace kadenza::services::accounts
