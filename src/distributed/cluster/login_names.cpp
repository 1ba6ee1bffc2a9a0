// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/login_names.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/accounts.hpp"
#include "core/sha256.hpp"
#include "core/text.hpp"
#include "services/accounts/names.hpp"

namespace kadenza::distributed::cluster {
namespace {

/// "ana-x7k2", within the length limit and cut at a character boundary.
std::string suffixed_name(std::string_view key, unsigned attempt) {
  constexpr std::size_t kSuffixLength = 4;
  const std::string_view name = core::account_name_of(key);
  const std::string_view kept =
      core::utf8_prefix(name, services::accounts::kNameBytesMax - kSuffixLength - 1);
  const std::string hash = core::sha256(fmt::format("{} {}", key, attempt)).text();
  return fmt::format("{}-{}", kept, hash.substr(0, kSuffixLength));
}

}  // namespace

std::string new_account_id(services::crdt::Stamp stamp) {
  return fmt::format("{:016x}{:016x}", stamp.time, stamp.writer);
}

RenamedAccounts renamed_accounts(const services::crdt::FinalMap& users) {
  using services::accounts::comparable_name;
  std::vector<std::pair<std::string_view, std::string_view>> by_age;  // id, key
  for (const auto& [key, entry] : users.entries()) by_age.emplace_back(core::account_id_of(key), key);
  for (const auto& [key, stamp] : users.removals()) by_age.emplace_back(core::account_id_of(key), key);
  std::ranges::sort(by_age);

  std::unordered_set<std::string> taken;
  std::vector<std::string_view> displaced;
  for (const auto& [id, key] : by_age) {
    const bool first = taken.insert(comparable_name(core::account_name_of(key))).second;
    if (!first && !id.empty()) displaced.push_back(key);
  }
  RenamedAccounts renamed;
  for (const std::string_view key : displaced) {
    unsigned attempt = 0;
    while (!taken.insert(comparable_name(suffixed_name(key, attempt))).second) ++attempt;
    if (!users.was_removed(key)) renamed.emplace(key, suffixed_name(key, attempt));
  }
  return renamed;
}

}  // namespace kadenza::distributed::cluster
