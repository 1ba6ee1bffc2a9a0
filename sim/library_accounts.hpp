// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/task.hpp"
#include "services/accounts/account_book.hpp"
#include "sim/library_world.hpp"
#include "sim/random.hpp"
#include "sim/visit.hpp"

namespace kadenza::sim {

/// Somebody whose account was created.
struct Person {
  std::string label;  ///< in the history's keys
  core::Principal principal;
  std::vector<std::string> passwords;  ///< all that were ever set or tried; nobody else has one of them
  bool permanent = false;              ///< never removed or disabled
  bool removal_begun = false;
  std::optional<core::Role> last_role = {};  ///< that was requested, until a stale node undoes it

  bool is(const core::Principal& other) const { return other.key() == principal.key(); }
};

/// The person's account as the visited node has it.
std::optional<services::accounts::StoredUser> account_of(const Visit& visit, const Person& person);
/// Whether the person's data must be there.
bool has_data(const Visit& visit, const Person& person);
/// Visit::saw() for one of the person's values, which must be empty once the account is gone.
void saw_personal(Visit& visit, const Person& person, const std::string& key, const std::string& value);

/// People who create accounts, often with the same name, log in and revoke credentials, and an administrator
/// who changes and removes them. Lives as long as the world runs.
class LibraryAccounts {
 public:
  explicit LibraryAccounts(LibraryWorld& world) : world_(world), random_(world.engine().random().fork()) {}

  /// Creates the administrator and the first people.
  core::Task<void> prepare(Visit& visit);
  /// One random request.
  core::Task<void> request(Visit& visit);
  core::Task<void> survey(Visit& visit);

  const std::deque<Person>& people() const { return people_; }
  /// An index of people(), which must not be empty.
  std::size_t some_person();

 private:
  /// A session's token or an app password.
  struct Credential {
    std::string key;
    const Person* owner = nullptr;
    std::string secret;
    std::string app_password_id;  ///< empty for a session
  };

  std::string new_password();
  core::Task<void> create(Visit& visit, std::string name);
  core::Task<void> update(Visit& visit, Person& person);
  core::Task<void> confirm_stale_roles(Visit& visit);
  core::Task<void> remove(Visit& visit, Person& person);
  core::Task<void> log_in(Visit& visit, const Person& person);
  core::Task<void> add_app_password(Visit& visit, const Person& person);
  core::Task<void> revoke(Visit& visit, const Credential& credential);
  void look_at(Visit& visit, const Person& person);
  core::Task<void> try_out(Visit& visit, const Credential& credential);
  void check_owner(const Person& person, const core::Principal& granted);

  LibraryWorld& world_;
  Random random_;
  std::deque<Person> people_;
  std::deque<Credential> credentials_;
  std::size_t serial_ = 0;
};

}  // namespace kadenza::sim
