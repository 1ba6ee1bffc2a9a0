// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/invitation_file.hpp"

#include <chrono>
#include <cstdint>
#include <exception>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/replace_file.hpp"
#include "services/accounts/names.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr int kInvitationsVersion = 1;

StoredInvitation invitation_of(const boost::json::value& value) {
  const auto text = [&](const char* key) { return std::string(value.at(key).as_string()); };
  const auto code = core::Digest::parse(text("code_sha256"));
  const auto role = core::parse_role(text("role"));
  if (!code || !role) throw std::out_of_range("malformed invitation");
  const std::chrono::milliseconds expires(value.at("expires_ms").to_number<std::int64_t>());
  return {*code, {short_id(*code), *role, text("label"), text("created_by"), core::WallTime(expires)}};
}

}  // namespace

core::Result<std::vector<StoredInvitation>> load_invitations(const std::filesystem::path& file) try {
  std::vector<StoredInvitation> invitations;
  if (!std::filesystem::exists(file)) return invitations;
  std::ifstream in(file, std::ios::binary);
  const auto value = boost::json::parse(std::string{std::istreambuf_iterator<char>(in), {}});
  if (value.at("version") != kInvitationsVersion) throw std::out_of_range("unknown version");
  for (const auto& one : value.at("invitations").as_array()) invitations.push_back(invitation_of(one));
  return invitations;
} catch (const std::exception& error) {
  return core::fail(core::Errc::kCorrupted,
                    core::message("path_unreadable", "Cannot read {}: {}.", file.string(), error.what()));
}

core::Result<void> save_invitations(const std::filesystem::path& file,
                                    const std::vector<StoredInvitation>& invitations) {
  constexpr mode_t kOwnerOnly = 0600;
  boost::json::array list;
  for (const auto& [code, invitation] : invitations) {
    list.push_back(boost::json::object{{"code_sha256", code.text()},
                                       {"role", core::to_string(invitation.role)},
                                       {"label", invitation.label},
                                       {"created_by", invitation.created_by},
                                       {"expires_ms", invitation.expires.time_since_epoch().count()}});
  }
  const boost::json::object all{{"version", kInvitationsVersion}, {"invitations", std::move(list)}};
  return core::replace_file(file, boost::json::serialize(all), kOwnerOnly);
}

}  // namespace kadenza::services::accounts
