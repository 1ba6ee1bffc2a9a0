// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/password_accounts.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/quota.hpp"
#include "core/rate_limiter.hpp"
#include "core/sha256.hpp"
#include "services/accounts/backoff.hpp"
#include "services/accounts/names.hpp"
#include "services/accounts/sessions.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kLocalTokenBytes = 32;
constexpr std::size_t kCodeBytes = 20;
constexpr std::size_t kGeneratedPasswordBytes = 10;
constexpr std::size_t kTokenTextMax = 128;
constexpr std::size_t kCodesPerUserMax = 8;
constexpr std::size_t kWaitingLogInsMax = 20;
constexpr std::size_t kWaitingLogInsPerSourceMax = 16;
/// Failed logins of one source, whatever the names. This bounds the hashing that it can cause, and keeps it
/// from flushing a name out of the Backoff with made-up ones.
constexpr std::uint32_t kFailureBurst = 30;
constexpr std::chrono::seconds kFailureInterval{5};
constexpr std::chrono::minutes kCodeLifetime = core::kOneTimeCodeLifetime;

core::Error wrong_credentials() {
  return {core::Errc::kUnauthenticated, core::message("credentials_invalid", "Wrong user name or password.")};
}

/// kConflict when the account is the only enabled administrator.
core::Result<void> check_other_administrator(const AccountBook& book, std::string_view key) {
  auto users = book.users();
  std::erase_if(users,
                [](const StoredUser& user) { return user.role != core::Role::kAdmin || user.disabled; });
  if (users.size() != 1 || users.front().key() != key) return {};
  return core::fail(core::Errc::kConflict,
                    core::message("last_administrator",
                                  "This is the only active administrator. Add another administrator first."));
}

struct OneTimeCode {
  core::Digest hash;
  core::Principal principal;
  core::Instant expires{};
  std::uint64_t epoch = 0;  ///< AccountBook::credential_epoch()
};

}  // namespace

core::Error account_disabled() {
  return {core::Errc::kForbidden,
          core::message("account_disabled", "This account is disabled. Ask an administrator to enable it.")};
}

struct PasswordAccounts::State : std::enable_shared_from_this<State> {
  State(std::shared_ptr<AccountBook> kept_in, Config given)
      : book(std::move(kept_in)),
        config(std::move(given)),
        hashing(boost::asio::make_strand(config.blocking)),
        local_token(random_secret(kLocalTokenBytes)),
        local_token_hash(core::sha256(local_token)) {}

  void renew_later(const core::Digest& token);
  core::Result<StoredUser> verify(const std::string& name, const std::optional<std::string>& password,
                                  const std::string& source);
  std::string any_hash() const;
  void drop_codes(std::string_view key) {
    const std::lock_guard lock(mutex);
    std::erase_if(codes, [&](const OneTimeCode& code) { return code.principal.key() == key; });
  }

  const std::shared_ptr<AccountBook> book;
  const Config config;
  const boost::asio::any_io_executor hashing;  ///< a strand: one password at a time
  const std::string local_token;
  const core::Digest local_token_hash;
  core::Quota waiting_log_ins{kWaitingLogInsMax, kWaitingLogInsPerSourceMax};  ///< by source
  core::KeyedRateLimiter failures{kFailureBurst, kFailureInterval};            ///< likewise

  mutable std::mutex mutex;  ///< guards backoff and codes; never held while hashing or writing
  Backoff backoff;
  std::deque<OneTimeCode> codes;  ///< oldest first
  std::string code_prefix;
};

void PasswordAccounts::State::renew_later(const core::Digest& token) {
  // One that fails here loses only how far an expiry had moved; the next use brings it along.
  boost::asio::post(config.blocking, [state = shared_from_this(), token] {
    (void)state->book->renew_session(token, state->config.clock->wall_now());
  });
}

std::string PasswordAccounts::State::any_hash() const {
  const auto users = book->users();
  return users.empty() ? std::string() : users.front().password_hash;
}

core::Result<StoredUser> PasswordAccounts::State::verify(const std::string& name,
                                                         const std::optional<std::string>& password,
                                                         const std::string& source) {
  {
    const std::lock_guard lock(mutex);
    const core::Duration wait = backoff.wait(name, source, config.clock->now());
    if (wait > core::Duration::zero()) {
      return core::fail(
          core::Errc::kTooManyRequests,
          core::message("login_rate_limited", "Too many failed logins for this user name. Try again in {} s.",
                        std::chrono::ceil<std::chrono::seconds>(wait).count()));
    }
  }
  if (const auto wait = failures.wait(source, config.clock->now()); wait > core::Duration::zero()) {
    return core::fail(core::Errc::kTooManyRequests,
                      core::message("login_source_rate_limited",
                                    "Too many failed logins from your address. Try again in {} s.",
                                    std::chrono::ceil<std::chrono::seconds>(wait).count()));
  }
  const std::vector<StoredUser> candidates = book->users_called(name);
  // An unknown name takes as long as a known one: its password is compared with somebody's all the same.
  if (password && candidates.empty()) (void)password_matches(*password, any_hash());
  const auto user = std::ranges::find_if(candidates, [&](const StoredUser& candidate) {
    return password && password_matches(*password, candidate.password_hash);
  });
  {
    const std::lock_guard lock(mutex);
    if (user == candidates.end()) {
      backoff.failed(name, source, config.clock->now());
      failures.take(source, config.clock->now());
      return std::unexpected(wrong_credentials());
    }
    backoff.succeeded(name, source);
  }
  if (user->disabled) return std::unexpected(account_disabled());
  return *user;
}

PasswordAccounts::PasswordAccounts(std::shared_ptr<AccountBook> book, Config config)
    : state_(std::make_shared<State>(std::move(book), std::move(config))) {}

core::Result<std::string> PasswordAccounts::create_first_user() {
  std::string password = random_secret(kGeneratedPasswordBytes);
  KADENZA_TRY_VOID(create_user(kFirstUser, password, core::Role::kAdmin));
  return password;
}

std::string PasswordAccounts::local_token() const {
  return state_->local_token;
}

AccountBook& PasswordAccounts::book() const {
  return *state_->book;
}

const PasswordAccounts::Config& PasswordAccounts::config() const {
  return state_->config;
}

core::Result<StoredUser> PasswordAccounts::create_user(std::string_view name, std::string_view password,
                                                       core::Role role) {
  KADENZA_TRY_VOID(check_name(name));
  KADENZA_TRY(std::string hash, hash_password(password, state_->config.cost));
  return state_->book->add_user({.name = std::string(name),
                                 .password_hash = std::move(hash),
                                 .role = role,
                                 .profile = core::new_profile()});
}

core::Result<void> PasswordAccounts::set_password(std::string_view name, std::string_view password) {
  return update_user(name, {.password = std::string(password)});
}

core::Result<void> PasswordAccounts::update_user(std::string_view name, const core::UserUpdate& update) {
  const auto user = state_->book->user(name);
  if (!user) return std::unexpected(unknown_user(name));
  if (update.disabled.value_or(false) || update.role.value_or(core::Role::kAdmin) != core::Role::kAdmin) {
    KADENZA_TRY_VOID(check_other_administrator(*state_->book, user->key()));
  }
  UserChange change{.role = update.role, .disabled = update.disabled, .profile = update.profile};
  if (update.password) {
    KADENZA_TRY(change.password_hash, hash_password(*update.password, state_->config.cost));
  }
  KADENZA_TRY_VOID(state_->book->update_user(user->key(), change));
  if (update.password || update.disabled.value_or(false)) state_->drop_codes(user->key());
  const std::lock_guard lock(state_->mutex);
  if (update.password) state_->backoff.forget(user->login());
  return {};
}

core::Result<void> PasswordAccounts::remove_user(std::string_view name) {
  const auto user = state_->book->user(name);
  if (!user) return std::unexpected(unknown_user(name));
  KADENZA_TRY_VOID(check_other_administrator(*state_->book, user->key()));
  return state_->book->remove_user(user->key());
}

core::Result<core::Principal> PasswordAccounts::principal_of(std::string_view name) const {
  const auto user = state_->book->user(name);
  if (!user || user->disabled) return std::unexpected(unknown_user(name));
  return user->principal();
}

core::Task<void> PasswordAccounts::spread() {
  return state_->book->spread();
}

core::Task<core::Result<StoredUser>> PasswordAccounts::verify(std::string name,
                                                              std::optional<std::string> password,
                                                              std::string source, bool from_app) {
  std::shared_ptr<State> state = state_;
  if (name.size() > kNameBytesMax || (password && password->size() > kPasswordBytesMax)) {
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("credentials_too_long", "The user name or password is too long."));
  }
  const std::string counted = from_app ? "app " + source : source;
  if (!password) co_return state->verify(name, password, counted);
  const auto place = state->waiting_log_ins.take(source);
  if (!place) {
    co_return core::fail(
        core::Errc::kTooManyRequests,
        core::message("too_many_logins", "Too many logins are in progress. Try again in a few seconds."));
  }
  co_return co_await core::run_on(state->hashing, [state, place, name, password, counted] {
    return state->verify(name, password, counted);
  });
}

core::Task<core::Result<core::Session>> PasswordAccounts::open_session_of(StoredUser user,
                                                                          std::string client) {
  std::shared_ptr<State> state = state_;
  const core::WallTime now = state->config.clock->wall_now();
  auto work = [state, user, label = client_label(client), now] {
    return state->book->add_session(user, label, now);
  };
  KADENZA_CO_TRY(std::string token, co_await core::run_on(state->config.blocking, std::move(work)));
  co_await state->book->spread();
  co_return core::Session{std::move(token), user.principal(), now + Sessions::kLifetime};
}

core::Task<core::Result<core::Session>> PasswordAccounts::open_session(std::string name, std::string client) {
  auto user = state_->book->user(name);
  if (!user) co_return std::unexpected(unknown_user(name));
  if (user->disabled) co_return std::unexpected(account_disabled());
  co_return co_await open_session_of(std::move(*user), std::move(client));
}

core::Task<core::Result<core::Session>> PasswordAccounts::log_in(std::string user, std::string password,
                                                                 std::string source, core::Deadline,
                                                                 std::string client) {
  KADENZA_CO_TRY(StoredUser known, co_await verify(std::move(user), std::move(password), std::move(source)));
  co_return co_await open_session_of(std::move(known), std::move(client));
}

core::Task<core::Result<core::Session>> PasswordAccounts::redeem(std::string code, core::Deadline,
                                                                 std::string client) {
  std::shared_ptr<State> state = state_;
  std::optional<core::Principal> principal;
  if (code.size() <= kTokenTextMax) {
    const core::Digest hash = core::sha256(code);
    const std::lock_guard lock(state->mutex);
    const auto found = std::ranges::find(state->codes, hash, &OneTimeCode::hash);
    if (found != state->codes.end()) {
      if (found->expires > state->config.clock->now() && found->epoch == state->book->credential_epoch())
        principal = found->principal;
      state->codes.erase(found);
    }
  }
  if (!principal) {
    co_return core::fail(
        core::Errc::kUnauthenticated,
        core::message("login_code_invalid",
                      "This sign-in code is wrong, was used already, or is older than 5 minutes."));
  }
  KADENZA_CO_TRY(const core::Principal current, principal_of(principal->key()));
  if (current.account_id != principal->account_id) co_return std::unexpected(unknown_user(current.user));
  co_return co_await open_session(principal->key(), std::move(client));
}

void PasswordAccounts::set_code_prefix(std::string prefix) {
  const std::lock_guard lock(state_->mutex);
  state_->code_prefix = std::move(prefix);
}

std::string PasswordAccounts::code_prefix() const {
  const std::lock_guard lock(state_->mutex);
  return state_->code_prefix;
}

core::Task<core::Result<std::string>> PasswordAccounts::one_time_code(core::Principal principal,
                                                                      core::Deadline) {
  std::string code = code_prefix() + random_secret(kCodeBytes);
  const core::Instant now = state_->config.clock->now();
  const std::lock_guard lock(state_->mutex);
  auto& codes = state_->codes;
  std::erase_if(codes, [now](const OneTimeCode& old) { return old.expires <= now; });
  const auto is_theirs = [&](const OneTimeCode& old) { return old.principal.key() == principal.key(); };
  if (std::cmp_greater_equal(std::ranges::count_if(codes, is_theirs), kCodesPerUserMax)) {
    codes.erase(std::ranges::find_if(codes, is_theirs));
  }
  codes.push_back(
      {core::sha256(code), std::move(principal), now + kCodeLifetime, state_->book->credential_epoch()});
  co_return code;
}

core::Task<core::Result<void>> PasswordAccounts::log_out(std::string token, core::Deadline,
                                                         core::Receipt receipt) {
  std::shared_ptr<State> state = state_;
  const core::Digest hash = core::sha256(token);
  if (!state->book->check(token, hash, state->config.clock->wall_now()))
    co_return core::fail(core::Errc::kUnauthenticated,
                         core::message("session_invalid", "This session is invalid or has expired."));
  KADENZA_CO_TRY_VOID(co_await core::run_on(state->config.blocking,
                                            [state, hash] { return state->book->remove_sessions({hash}); }));
  const bool replicated = co_await state->book->replicate();
  if (!replicated) receipt.note_unreplicated();
  co_return core::Result<void>();
}

core::Result<core::Principal> PasswordAccounts::authenticate(std::string_view token) const {
  if (token.empty() || token.size() > kTokenTextMax) {
    return core::fail(core::Errc::kUnauthenticated, core::message("login_required", "Login required."));
  }
  const core::Digest hash = core::sha256(token);
  if (hash == state_->local_token_hash) {
    const auto first = state_->book->host_admin();
    return core::Principal{first ? first->name : std::string(kFirstUser), core::Role::kAdmin,
                           first ? first->account_id : "", first ? first->renamed_to : ""};
  }
  auto session = state_->book->check(token, hash, state_->config.clock->wall_now());
  if (!session) {
    return core::fail(
        core::Errc::kUnauthenticated,
        core::message("session_login_required", "This session is invalid or has expired. Log in again."));
  }
  if (session->worth_saving) state_->renew_later(hash);
  return std::move(session->principal);
}

}  // namespace kadenza::services::accounts
