// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "services/accounts/account_book.hpp"
#include "services/accounts/account_keys.hpp"
#include "services/accounts/accounts_file.hpp"
#include "services/accounts/sessions.hpp"

namespace kadenza::services::accounts {

/// The users and sessions of one node, in a file that is replaced as a whole. Thread-safe.
class FileBook final : public AccountBook {
 public:
  struct Opened {
    std::shared_ptr<FileBook> book;
    bool fresh = false;  ///< there was no file
  };
  /// `clock` must outlive it. kCorrupted when the file cannot be understood, kInternal when the disk fails.
  static core::Result<Opened> open(std::filesystem::path file, const core::Clock& clock);

  std::vector<StoredUser> users() const override;
  std::optional<StoredUser> user(std::string_view name) const override;
  std::vector<StoredUser> users_called(std::string_view name) const override;
  std::vector<std::string> removed_accounts() const override;
  core::Result<StoredUser> add_user(StoredUser user) override;
  core::Result<void> update_user(std::string_view name, const UserChange& wanted) override;
  core::Result<void> remove_user(std::string_view name) override;

  std::optional<Sessions::Check> check(std::string_view token, const core::Digest& hash,
                                       core::WallTime now) const override;
  std::vector<StoredSession> sessions(std::string_view user, core::WallTime now) const override;
  core::Result<std::string> add_session(const StoredUser& checked, std::string client,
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

  core::Result<void> save();

 private:
  FileBook(std::filesystem::path file, const core::Clock& clock) : file_(std::move(file)), clock_(clock) {}

  /// Edits a copy, which takes effect once it is saved.
  core::Result<void> change(const std::function<core::Result<void>(AccountsData&)>& edit);

  const std::filesystem::path file_;
  const core::Clock& clock_;
  Sessions sessions_;
  AccountKeys keys_;
  bool has_key_file_ = false;  ///< guarded by file_mutex_

  mutable std::shared_mutex mutex_;  ///< guards data_; never held while writing
  AccountsData data_;                ///< without the sessions

  std::mutex file_mutex_;  ///< one writer; taken before `mutex_`
};

}  // namespace kadenza::services::accounts
