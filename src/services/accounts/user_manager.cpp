// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/user_manager.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/links.hpp"
#include "core/log.hpp"
#include "core/sha256.hpp"
#include "services/accounts/app_passwords.hpp"
#include "services/accounts/names.hpp"

namespace kadenza::services::accounts {

using core::Errc;
using core::fail;
using core::Result;
using core::Task;

namespace {

constexpr std::size_t kInvitationsMax = 256;
constexpr std::size_t kInvitationCodeBytes = 20;

core::UserInfo info_of(const StoredUser& user) {
  return {user.login(), user.role, user.disabled, user.renamed_to.empty() ? "" : user.name, user.profile};
}

core::Invitation with_creator_login(const AccountBook& book, core::Invitation invitation) {
  if (const auto creator = book.user(invitation.created_by)) invitation.created_by = creator->login();
  return invitation;
}

}  // namespace

UserManager::UserManager(PasswordAccounts& accounts, Config config)
    : accounts_(accounts),
      book_(accounts.book()),
      config_(std::move(config)),
      writer_(boost::asio::make_strand(accounts.config().blocking)) {
  auto loaded = load_invitations(config_.directory / kInvitationsFile);
  if (loaded) {
    invitations_ = std::move(*loaded);
  } else {
    core::log::warn("pending account invitations were lost; create new ones. {}", loaded.error().detail);
  }
}

Task<Result<void>> UserManager::write(Write work, core::Receipt receipt) {
  const auto written = co_await core::run_on(writer_, std::move(work));
  if (!written) co_return written;
  const bool replicated = co_await book_.replicate();
  if (!replicated) receipt.note_unreplicated();
  co_return written;
}

std::vector<core::UserInfo> UserManager::list() const {
  std::vector<core::UserInfo> users;
  for (const StoredUser& user : book_.users()) users.push_back(info_of(user));
  std::ranges::sort(users, {}, &core::UserInfo::name);
  return users;
}

Result<core::UserInfo> UserManager::find(std::string_view name) const {
  const auto user = book_.user(name);
  if (!user) return std::unexpected(unknown_user(name));
  return info_of(*user);
}

Task<Result<core::UserInfo>> UserManager::add(std::string name, std::string password, core::Role role,
                                              core::Receipt receipt) {
  StoredUser created;
  Write work = [&]() -> Result<void> {
    KADENZA_TRY(created, accounts_.create_user(name, password, role));
    return {};
  };
  KADENZA_CO_TRY_VOID(co_await write(std::move(work), receipt));
  co_return find(created.key());
}

Task<Result<core::UserInfo>> UserManager::update(std::string name, core::UserUpdate update,
                                                 core::Receipt receipt) {
  const auto user = book_.user(name);
  if (!user) co_return std::unexpected(unknown_user(name));
  Write work = [&]() -> Result<void> {
    drop_ended_invitations();
    return accounts_.update_user(user->key(), update);
  };
  KADENZA_CO_TRY_VOID(co_await write(std::move(work), receipt));
  co_return find(user->key());
}

Task<Result<void>> UserManager::remove(std::string name, core::Receipt receipt) {
  Write work = [&]() -> Result<void> {
    KADENZA_TRY_VOID(accounts_.remove_user(name));
    drop_ended_invitations();
    return {};
  };
  co_return co_await write(std::move(work), receipt);
}

Task<Result<core::Session>> UserManager::change_password(std::string name, std::string current,
                                                         std::string next, std::string source,
                                                         std::string client, core::Receipt receipt) {
  const auto own = book_.user(name);
  if (!own) co_return std::unexpected(unknown_user(name));
  const std::string key = own->key();
  const auto user = co_await accounts_.verify(own->login(), std::move(current), std::move(source));
  if (user ? user->key() != key : user.error().code == Errc::kUnauthenticated)
    co_return fail(Errc::kForbidden,
                   core::message("current_password_wrong", "The current password is wrong."));
  if (!user) co_return std::unexpected(user.error());
  Write work = [&] { return accounts_.set_password(key, next); };
  KADENZA_CO_TRY_VOID(co_await write(std::move(work), receipt));
  co_return co_await accounts_.open_session(key, std::move(client));
}

Result<std::vector<core::SessionInfo>> UserManager::sessions(std::string_view user,
                                                             std::string_view token) const {
  KADENZA_TRY_VOID(find(user));
  const core::Digest current = core::sha256(token);
  std::vector<core::SessionInfo> found;
  for (const StoredSession& session : book_.sessions(user, now())) {
    found.push_back({short_id(session.token), session.client, session.created,
                     session.expires - Sessions::kLifetime, session.expires, session.token == current});
  }
  std::ranges::sort(found, std::greater(), &core::SessionInfo::last_used);
  return found;
}

Task<Result<void>> UserManager::end_sessions(std::string user, std::vector<std::string> ids,
                                             core::Receipt receipt) {
  std::vector<core::Digest> tokens;
  for (const StoredSession& session : book_.sessions(user, now())) {
    if (std::ranges::count(ids, short_id(session.token)) > 0) tokens.push_back(session.token);
  }
  if (tokens.empty() && !ids.empty())
    co_return fail(Errc::kNotFound, core::message("session_not_found", "There is no session with this id."));
  Write work = [&] { return book_.remove_sessions(tokens); };
  co_return co_await write(std::move(work), receipt);
}

Task<Result<void>> UserManager::end_other_sessions(std::string user, std::string token,
                                                   core::Receipt receipt) {
  Write work = [&] { return book_.remove_other_sessions(user, core::sha256(token)); };
  co_return co_await write(std::move(work), receipt);
}

Result<std::vector<core::AppPassword>> UserManager::app_passwords(std::string_view user) const {
  KADENZA_TRY_VOID(find(user));
  auto passwords = book_.app_passwords(user);
  for (auto& one : passwords) one.password.clear();
  std::ranges::stable_sort(passwords, {}, &core::AppPassword::created);
  return passwords;
}

Task<Result<core::AppPassword>> UserManager::add_app_password(std::string user, std::string label,
                                                              core::Receipt receipt) {
  core::AppPassword created;
  Write work = [&]() -> Result<void> {
    KADENZA_TRY(created, create_app_password(book_, user, label, now()));
    return {};
  };
  KADENZA_CO_TRY_VOID(co_await write(std::move(work), receipt));
  co_return created;
}

Task<Result<void>> UserManager::remove_app_password(std::string user, std::string id_or_label,
                                                    core::Receipt receipt) {
  Write work = [&]() -> Result<void> {
    KADENZA_TRY(auto named, app_passwords(user));
    // Two nodes may have given out the same label at once.
    std::erase_if(named, [&](const auto& one) { return one.id != id_or_label && one.label != id_or_label; });
    if (named.empty())
      return fail(Errc::kNotFound,
                  core::message("app_password_not_found", "There is no app password with this id or label."));
    for (const auto& one : named) KADENZA_TRY_VOID(book_.remove_app_password(user, one.id));
    return {};
  };
  co_return co_await write(std::move(work), receipt);
}

Task<Result<core::Principal>> UserManager::authenticate_app(core::AppCredentials credentials,
                                                            std::string source) {
  if (const auto user = match_app_password(book_, credentials)) {
    if (user->disabled) co_return fail(Errc::kUnauthenticated, account_disabled().detail);
    core::Principal principal = user->principal();
    principal.role = std::min(principal.role, core::Role::kUploader);
    co_return principal;
  }
  std::optional<std::string> password;
  if (credentials.api_key.empty() && credentials.token.empty()) password = std::move(credentials.password);
  const auto user = co_await accounts_.verify(credentials.user, std::move(password), std::move(source), true);
  if (user) {
    co_return fail(
        Errc::kForbidden,
        core::message("app_password_required",
                      "This is your account password, but apps need an app password. Create one in the web "
                      "player under Account, or with: kadenza account app-password add USER --label NAME"));
  }
  if (user.error().code == Errc::kTooManyRequests) co_return std::unexpected(user.error());
  co_return fail(
      Errc::kUnauthenticated,
      core::message(
          "app_credentials_invalid",
          "Wrong user name or password. Apps need an app password, not your account password. Create one in "
          "the web player under Account, or with: kadenza account app-password add USER --label NAME"));
}

/// An invitation ends with its creator's right to invite.
std::vector<StoredInvitation> UserManager::usable_invitations() const {
  std::unique_lock lock(mutex_);
  auto usable = invitations_;
  lock.unlock();
  std::erase_if(usable, [this](const StoredInvitation& stored) {
    if (stored.invitation.expires <= now()) return true;
    if (config_.ledger != nullptr && config_.ledger->is_closed(stored.code, {})) return true;
    if (stored.invitation.created_by.empty()) return false;
    const auto creator = book_.user(stored.invitation.created_by);
    return !creator || creator->disabled || creator->role != core::Role::kAdmin;
  });
  return usable;
}

Result<void> UserManager::store_invitations(std::vector<StoredInvitation> invitations) {
  if (config_.ledger != nullptr) {
    const auto lacks = [](const std::vector<StoredInvitation>& all, const StoredInvitation& one) {
      return std::ranges::count(all, one.code, &StoredInvitation::code) == 0;
    };
    for (const auto& old : invitations_) {
      if (lacks(invitations, old) && old.invitation.expires > now())
        KADENZA_TRY_VOID(config_.ledger->close(old.code, {}));
    }
    for (const auto& added : invitations) {
      if (lacks(invitations_, added)) KADENZA_TRY_VOID(config_.ledger->open(added.code));
    }
  }
  KADENZA_TRY_VOID(save_invitations(config_.directory / kInvitationsFile, invitations));
  const std::lock_guard lock(mutex_);
  invitations_ = std::move(invitations);
  return {};
}

void UserManager::drop_ended_invitations() {
  auto usable = usable_invitations();
  if (usable.size() == invitations_.size()) return;  // only the writer changes them
  if (const auto stored = store_invitations(std::move(usable)); !stored)
    core::log::warn("ended invitations cannot be deleted: {}", stored.error().detail);
}

std::vector<core::Invitation> UserManager::invitations() const {
  std::vector<core::Invitation> found;
  for (auto& stored : usable_invitations())
    found.push_back(with_creator_login(book_, std::move(stored.invitation)));
  return found;
}

Task<Result<core::Invitation>> UserManager::invite(core::Role role, std::string label, std::string created_by,
                                                   std::chrono::seconds lifetime) {
  KADENZA_CO_TRY_VOID(check_label(label));
  if (lifetime <= std::chrono::seconds::zero() || lifetime > core::kInvitationLifetimeMax) {
    co_return fail(Errc::kInvalidArgument, core::message("invitation_lifetime_invalid",
                                                         "An invitation can be valid for 1 to {} days.",
                                                         core::kInvitationLifetimeMax.count()));
  }
  const std::vector<std::string> urls = config_.urls();
  if (urls.empty())
    co_return fail(Errc::kUnavailable,
                   core::message("node_starting", "The node is still starting; try again in a moment."));
  const std::string code = accounts_.code_prefix() + random_secret(kInvitationCodeBytes);
  const core::Digest hash = core::sha256(code);
  core::Invitation invitation{short_id(hash), role, std::move(label), std::move(created_by),
                              now() + lifetime};
  Write work = [&]() -> Result<void> {
    auto all = usable_invitations();
    if (all.size() >= kInvitationsMax) {
      return fail(
          Errc::kNoSpace,
          core::message("invitation_limit_reached",
                        "A node can have at most {} pending invitations. Revoke some.", kInvitationsMax));
    }
    all.push_back({hash, invitation});
    return store_invitations(std::move(all));
  };
  KADENZA_CO_TRY_VOID(co_await core::run_on(writer_, std::move(work)));
  invitation.code = code;
  invitation.url = core::invitation_link(urls.front(), code);
  co_return with_creator_login(book_, std::move(invitation));
}

Task<Result<void>> UserManager::revoke_invitation(std::string id) {
  Write work = [&]() -> Result<void> {
    auto all = usable_invitations();
    if (std::erase_if(all, [&](const StoredInvitation& one) { return one.invitation.id == id; }) == 0)
      return fail(Errc::kNotFound,
                  core::message("invitation_not_found", "This node has no pending invitation with this id."));
    return store_invitations(std::move(all));
  };
  KADENZA_CO_TRY_VOID(co_await core::run_on(writer_, std::move(work)));
  co_await book_.spread();
  co_return Result<void>();
}

Result<core::Invitation> UserManager::find_invitation(std::string_view code) const {
  const auto all = usable_invitations();
  const auto found = std::ranges::find(all, core::sha256(code), &StoredInvitation::code);
  if (found != all.end()) return with_creator_login(book_, found->invitation);
  return fail(Errc::kNotFound,
              core::message("invitation_invalid",
                            "This invitation was used, has expired, or was issued by another node. Open the "
                            "exact link that you were sent, or ask for a new one."));
}

Result<StoredUser> UserManager::create_invited(const std::string& code, const std::string& name,
                                               const std::string& password) {
  KADENZA_TRY(const core::Invitation invitation, find_invitation(code));
  KADENZA_TRY_VOID(check_name(name));
  KADENZA_TRY_VOID(check_name_free(name, book_.users()));
  // Spent first: a crash in between loses the invitation instead of letting it work twice.
  const auto before = usable_invitations();
  auto after = before;
  std::erase_if(after, [&](const StoredInvitation& one) { return one.invitation.id == invitation.id; });
  KADENZA_TRY_VOID(store_invitations(std::move(after)));
  auto created = accounts_.create_user(name, password, invitation.role);
  if (!created) (void)store_invitations(before);
  return created;
}

Task<Result<core::Session>> UserManager::accept_invitation(std::string code, std::string name,
                                                           std::string password, std::string client,
                                                           core::Receipt receipt) {
  KADENZA_CO_TRY_VOID(find_invitation(code));  // strangers do not get to queue for the writer
  if (config_.ledger != nullptr) co_await config_.ledger->refresh(core::sha256(code));
  StoredUser created;
  Write work = [&]() -> Result<void> {
    KADENZA_TRY(created, create_invited(code, name, password));
    return {};
  };
  KADENZA_CO_TRY_VOID(co_await write(std::move(work), receipt));
  co_return co_await accounts_.open_session(created.key(), std::move(client));
}

}  // namespace kadenza::services::accounts
