// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/navidrome_import.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/identity.hpp"
#include "core/json_getters.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

struct ImportAccounts {
  std::string caller;
  std::vector<std::string> names;  ///< that the caller may import for

  /// Empty if there is none.
  std::string find(std::string_view name) const {
    const auto found = std::ranges::find(names, core::normalise(name), core::normalise);
    return found == names.end() ? std::string() : *found;
  }
};

core::Task<core::Result<ImportAccounts>> import_accounts(middleware::Client& client) {
  KADENZA_CO_TRY(const boost::json::value session,
                 co_await client.call(boost::beast::http::verb::get, "/api/v1/session"));
  ImportAccounts accounts;
  accounts.caller = core::json_text(session, "user");
  accounts.names.push_back(accounts.caller);
  if (core::json_text(session, "role") != "admin") co_return accounts;
  KADENZA_CO_TRY(const boost::json::value users,
                 co_await client.call(boost::beast::http::verb::get, "/api/v1/users"));
  for (const auto& user : core::json_items(users, "items")) {
    const auto* disabled = user.is_object() ? user.get_object().if_contains("disabled") : nullptr;
    if (disabled == nullptr || *disabled != true) accounts.names.push_back(core::json_text(user, "user"));
  }
  co_return accounts;
}

/// The account for each user of the database, by position; empty if there is none.
core::Result<std::vector<std::string>> mapped_accounts(const std::vector<NavidromeDatabase::User>& users,
                                                       const ImportAccounts& accounts,
                                                       const std::vector<std::string>& mappings) {
  std::map<std::size_t, std::string> given;
  for (const std::string& mapping : mappings) {
    const auto equals = mapping.rfind('=');
    const auto old_name = core::normalise(mapping.substr(0, equals));
    const auto user =
        std::ranges::find_if(users, [&](const auto& one) { return core::normalise(one.name) == old_name; });
    if (equals == std::string::npos || user == users.end()) {
      std::vector<std::string> names;
      names.reserve(users.size());
      for (const auto& one : users) names.push_back(printable(one.name));
      return core::fail(core::Errc::kInvalidArgument,
                        trf("--map {}: write OLD=NEW, where OLD is a user of the database: {}",
                            printable(mapping), fmt::format("{}", fmt::join(names, ", "))));
    }
    const auto wanted = mapping.substr(equals + 1);
    const auto account = accounts.find(wanted);
    if (account.empty() && !wanted.empty()) {
      return core::fail(
          core::Errc::kNotFound,
          trf("--map {}: there is no such enabled account, or you are not an admin. Create it with "
              "“kadenza account add”.",
              printable(mapping)));
    }
    given[static_cast<std::size_t>(user - users.begin())] = account;
  }
  std::vector<std::string> mapped;
  for (std::size_t i = 0; i < users.size(); ++i) {
    // An account that a mapping gives to somebody else is not its namesake's.
    const auto namesake = accounts.find(users[i].name);
    const bool taken = std::ranges::any_of(given, [&](const auto& one) { return one.second == namesake; });
    mapped.push_back(given.contains(i) ? given[i] : taken ? std::string() : namesake);
  }
  return mapped;
}

}  // namespace

core::Task<core::Result<boost::json::value>> import_navidrome(middleware::Client& client,
                                                              HistorySender& sender,
                                                              NavidromeDatabase& database,
                                                              std::vector<std::string> mappings) {
  KADENZA_CO_TRY(const auto accounts, co_await import_accounts(client));
  KADENZA_CO_TRY(const auto mapped, mapped_accounts(database.users(), accounts, mappings));
  boost::json::object result;
  result["source"] = "navidrome";
  KADENZA_CO_TRY(auto library, database.library());
  KADENZA_CO_TRY(result["library"], co_await sender.send(std::move(library), "", true));
  boost::json::array imported, skipped;
  for (std::size_t i = 0; i < mapped.size(); ++i) {
    const auto& user = database.users()[i];
    if (mapped[i].empty()) {
      skipped.emplace_back(user.name);
      continue;
    }
    KADENZA_CO_TRY(auto history, database.history_of(user));
    std::string account = mapped[i] == accounts.caller ? std::string() : mapped[i];
    KADENZA_CO_TRY(auto report, co_await sender.send(std::move(history), std::move(account), false));
    report.get_object()["name"] = user.name;
    report.get_object()["user"] = mapped[i];
    imported.push_back(std::move(report));
  }
  result["users"] = std::move(imported);
  result["skipped_users"] = std::move(skipped);
  co_return boost::json::value(std::move(result));
}

}  // namespace kadenza::interface
