// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/library_accounts.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/users.hpp"
#include "services/accounts/password.hpp"

namespace kadenza::sim {
namespace {

using core::Task;
using services::accounts::password_matches;
using services::accounts::StoredUser;

constexpr std::array kFirstPeople{"ana", "ben", "cleo"};
constexpr std::size_t kPermanentPeople = 2;
/// New people choose among the same few names for this long, so that both sides of a partition do.
constexpr core::Duration kNameFashion = std::chrono::seconds(30);
/// Most requests are one person's for this long, so that they meet on both sides of a partition.
constexpr core::Duration kTurn = std::chrono::seconds(20);

/// Which of the person's passwords the account has.
std::string password_of(const StoredUser& account, const Person& person) {
  const auto found = std::ranges::find_if(person.passwords, [&](const auto& password) {
    return password_matches(password, account.password_hash);
  });
  return found == person.passwords.end() ? "somebody else's" : *found;
}

}  // namespace

std::optional<StoredUser> account_of(const Visit& visit, const Person& person) {
  auto account = visit.process().accounts().book().user(person.principal.key());
  if (account && !person.is(account->principal())) account.reset();
  return account;
}

bool has_data(const Visit& visit, const Person& person) {
  return visit.is_survey() ? account_of(visit, person).has_value() : !person.removal_begun;
}

void saw_personal(Visit& visit, const Person& person, const std::string& key, const std::string& value) {
  if (has_data(visit, person)) {
    visit.saw(key, value);
  } else if (!value.empty()) {
    visit.not_yet(key + " has outlived its account");
  }
}

std::string LibraryAccounts::new_password() {
  return fmt::format("password {}", ++serial_);
}

Task<void> LibraryAccounts::prepare(Visit& visit) {
  const auto admin = co_await visit.process().users().add("admin", new_password(), core::Role::kAdmin);
  if (!admin) world_.violation("the administrator cannot be created: {}", admin.error().detail);
  for (const auto* name : kFirstPeople) co_await create(visit, name);
  for (std::size_t i = 0; i < people_.size(); ++i) {
    people_[i].permanent = i < kPermanentPeople;
    co_await add_app_password(visit, people_[i]);
    co_await log_in(visit, people_[i]);
  }
}

std::size_t LibraryAccounts::some_person() {
  const auto turn = static_cast<std::size_t>(world_.now().time_since_epoch() / kTurn);
  // A turn does not end when somebody is added, so the number of people is rounded.
  return random_.chance(0.6) ? turn % std::bit_floor(people_.size())
                             : random_.below(1 + random_.below(people_.size()));
}

Task<void> LibraryAccounts::request(Visit& visit) {
  if (people_.empty() || credentials_.empty()) co_return;
  if (world_.options().stale_admins) co_await confirm_stale_roles(visit);
  auto& person = people_[some_person()];
  const auto& credential = credentials_[random_.below(credentials_.size())];
  const auto choice = random_.below(100);
  if (choice < 25) {
    const auto fashion = world_.now().time_since_epoch() / kNameFashion;
    auto name = fmt::format("{}{}", random_.chance(0.8) ? "guest" : "Guest", fashion);
    co_await create(visit, std::move(name));
  } else if (choice < 66) {
    co_await update(visit, person);
  } else if (choice < 70) {
    co_await remove(visit, person);
  } else if (choice < 76) {
    co_await log_in(visit, person);
  } else if (choice < 82) {
    co_await add_app_password(visit, person);
  } else if (choice < 92) {
    co_await revoke(visit, credential);
  } else {
    look_at(visit, person);
    co_await try_out(visit, credential);
  }
}

Task<void> LibraryAccounts::create(Visit& visit, std::string name) {
  auto& book = visit.process().accounts().book();
  const auto is_taken = [&](const StoredUser& other) {
    return core::normalise(other.login()) == core::normalise(name);
  };
  const bool taken = std::ranges::any_of(book.users(), is_taken);
  const auto password = new_password();
  Person person{.label = fmt::format("account {} ({})", serial_, name), .passwords = {password}};
  const Visit::Writes writes{visit.begin(person.label, flag(true)),
                             visit.begin(person.label + ": password", password),
                             visit.begin(person.label + ": role", "listener")};
  const auto added = co_await visit.process().users().add(name, password, core::Role::kListener);
  if (!visit.end("accounts created", writes, added)) co_return;
  if (taken) world_.violation("{} was created on a node that knew an account of that name", person.label);

  const auto accounts = book.users();
  const auto own = std::ranges::find_if(
      accounts, [&](const StoredUser& account) { return password_matches(password, account.password_hash); });
  if (own == accounts.end()) co_return world_.violation("{} was created, and is gone", person.label);
  person.principal = own->principal();
  for (const auto& other : people_) {
    if (other.is(person.principal))
      co_return world_.violation("{} and {} are one account", other.label, person.label);
    if (core::normalise(other.principal.user) == core::normalise(name)) world_.happened("names chosen twice");
  }
  people_.push_back(std::move(person));
}

Task<void> LibraryAccounts::update(Visit& visit, Person& person) {
  const auto account = account_of(visit, person);
  if (!account) co_return;
  core::UserUpdate change;
  Visit::Writes writes;
  const auto choice = random_.below(person.permanent ? 2 : 5);
  if (choice == 0) {
    const auto saw = password_of(*account, person);
    change.password = person.passwords.emplace_back(new_password());
    writes.push_back(visit.begin(person.label + ": password", *change.password, saw));
  } else if (choice == 1) {
    change.role = random_.chance(0.5) ? core::Role::kListener : core::Role::kUploader;
    person.last_role = change.role;
    writes.push_back(visit.begin(person.label + ": role", std::string(to_string(*change.role)),
                                 std::string(to_string(account->role))));
  } else {
    change.disabled = random_.chance(0.4);
    writes.push_back(
        visit.begin(person.label + ": disabled", flag(*change.disabled), flag(account->disabled)));
  }
  const auto updated = co_await visit.process().users().update(account->login(), std::move(change));
  visit.end("account changes", writes, updated);
}

/// To this node the write changes nothing, but it must undo the one that the node has missed.
Task<void> LibraryAccounts::confirm_stale_roles(Visit& visit) {
  for (auto& person : people_) {
    const auto account = account_of(visit, person);
    if (!account || !person.last_role || account->role == *person.last_role) continue;
    person.last_role.reset();
    core::UserUpdate change{.role = account->role};
    const auto write = visit.begin(person.label + ": role", std::string(to_string(account->role)));
    const auto updated = co_await visit.process().users().update(account->login(), std::move(change));
    visit.end("stale roles confirmed", write, updated);
    co_return;  // people may have been added meanwhile
  }
}

Task<void> LibraryAccounts::remove(Visit& visit, Person& person) {
  const auto account = account_of(visit, person);
  if (!account || person.permanent) co_return;
  person.removal_begun = true;
  const auto write = visit.begin_deletion(person.label);
  const auto removed = co_await visit.process().users().remove(account->login());
  visit.end("accounts removed", write, removed);
}

void LibraryAccounts::check_owner(const Person& person, const core::Principal& granted) {
  if (!person.is(granted)) world_.violation("a credential of {} opens another account", person.label);
}

Task<void> LibraryAccounts::log_in(Visit& visit, const Person& person) {
  const auto account = account_of(visit, person);
  if (!account) co_return;
  auto key = fmt::format("{}: session {}", person.label, ++serial_);
  const auto write = visit.begin(key, flag(true));
  const auto session = co_await visit.process().accounts().log_in(
      account->login(), password_of(*account, person), key, visit.deadline());
  if (!visit.end("logins", write, session)) co_return;
  check_owner(person, session->principal);
  credentials_.push_back({std::move(key), &person, session->token, ""});
}

Task<void> LibraryAccounts::add_app_password(Visit& visit, const Person& person) {
  const auto account = account_of(visit, person);
  if (!account) co_return;
  auto label = fmt::format("app password {}", ++serial_);
  auto key = fmt::format("{}: {}", person.label, label);
  const auto write = visit.begin(key, flag(true));
  const auto added = co_await visit.process().users().add_app_password(account->login(), std::move(label));
  if (visit.end("app passwords", write, added))
    credentials_.push_back({std::move(key), &person, added->password, added->id});
}

Task<void> LibraryAccounts::revoke(Visit& visit, const Credential& credential) {
  const auto account = account_of(visit, *credential.owner);
  if (!account) co_return;
  const auto write = visit.begin_deletion(credential.key);
  core::Result<void> revoked;
  if (credential.app_password_id.empty()) {
    revoked = co_await visit.process().accounts().log_out(credential.secret, visit.deadline());
    // A session also ends with its password, and with time.
    if (!revoked && revoked.error().code == core::Errc::kUnauthenticated)
      revoked = core::fail(core::Errc::kNotFound);
  } else {
    revoked =
        co_await visit.process().users().remove_app_password(account->login(), credential.app_password_id);
  }
  visit.end("revocations", write, revoked);
}

void LibraryAccounts::look_at(Visit& visit, const Person& person) {
  const auto account = account_of(visit, person);
  visit.saw(person.label, flag(account.has_value()));
  if (!account) return;
  visit.saw(person.label + ": password", password_of(*account, person));
  visit.saw(person.label + ": role", std::string(to_string(account->role)));
  visit.saw(person.label + ": disabled", flag(account->disabled));
  if (person.permanent && account->login() != person.principal.user)
    world_.violation("{} has lost its login name", person.label);
}

Task<void> LibraryAccounts::try_out(Visit& visit, const Credential& credential) {
  const auto account = account_of(visit, *credential.owner);
  const bool enabled = account && !account->disabled;
  const bool is_session = credential.app_password_id.empty();
  auto granted = visit.process().accounts().authenticate(credential.secret);
  if (!is_session) {
    core::AppCredentials given{.api_key = credential.secret};
    granted = co_await visit.process().users().authenticate_app(std::move(given), credential.key);
  }
  if (granted) check_owner(*credential.owner, *granted);
  if (granted && !enabled)
    world_.violation("{} opens an account that is disabled or removed", credential.key);
  if (granted || (enabled && !is_session)) visit.saw(credential.key, flag(granted.has_value()));
}

Task<void> LibraryAccounts::survey(Visit& visit) {
  for (const auto& person : people_) look_at(visit, person);
  for (const auto& credential : credentials_) co_await try_out(visit, credential);
  std::set<std::string> names;
  for (const auto& user : visit.process().users().list()) {
    if (!names.insert(core::normalise(user.name)).second)
      visit.not_yet(fmt::format("two accounts have the login name {}", user.name));
  }
}

}  // namespace kadenza::sim
