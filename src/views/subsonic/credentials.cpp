// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/subsonic/credentials.hpp"

#include <charconv>
#include <string>
#include <string_view>
#include <utility>

#include <boost/algorithm/hex.hpp>

namespace kadenza::views::subsonic {
namespace {

constexpr unsigned kMinorVersion = 16;

std::unexpected<Failure> rejected(ErrorCode code, std::string message) {
  return std::unexpected(Failure{code, {core::Errc::kInvalidArgument, std::move(message)}});
}

std::unexpected<Failure> absent(std::string_view name) {
  return rejected(ErrorCode::kBadParameter, missing_parameter(name).detail);
}

std::expected<void, Failure> check_version(const Parameters& call) {
  const auto version = call.text("v");
  if (!version) return absent("v");
  if (!call.text("c")) return absent("c");
  unsigned major = 0;
  unsigned minor = 0;
  const auto [dot, error] = std::from_chars(version->begin(), version->end(), major);
  if (error != std::errc{}) return rejected(ErrorCode::kBadParameter, "v must be a version such as 1.16.1.");
  if (dot != version->end()) std::from_chars(dot + 1, version->end(), minor);
  if (major < 1)
    return rejected(ErrorCode::kClientTooOld, "The app's protocol version is too old. Update the app.");
  if (major > 1 || minor > kMinorVersion)
    return rejected(ErrorCode::kServerTooOld,
                    "This server implements protocol version 1.16.1. Select it in the app.");
  return {};
}

/// A password that is not valid "enc:" is taken literally, and so counts as a failed login.
std::string decoded_password(std::string_view text) {
  constexpr std::string_view kPrefix = "enc:";
  if (!text.starts_with(kPrefix)) return std::string(text);
  const auto hex = text.substr(kPrefix.size());
  if (hex.size() % 2 != 0 || hex.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos)
    return std::string(text);
  return boost::algorithm::unhex(std::string(hex));
}

}  // namespace

std::expected<core::AppCredentials, Failure> presented_credentials(const Parameters& call) {
  const auto value = [&call](std::string_view name) { return std::string(call.text(name).value_or("")); };
  const bool has_password = call.text("p").has_value();
  const bool has_token = call.text("t") || call.text("s");
  if (call.text("apiKey") ? call.text("u") || has_password || has_token : has_password && has_token)
    return rejected(ErrorCode::kConflictingCredentials, "Send only one of: apiKey; u and p; u, t and s.");
  if (!call.text("apiKey")) {
    if (!call.text("u")) return absent("u");
    if (!has_password && !has_token) return absent("p");
    if (has_token && !call.text("t")) return absent("t");
    if (has_token && !call.text("s")) return absent("s");
  }
  KADENZA_TRY_VOID(check_version(call));
  return core::AppCredentials{.user = value("u"),
                              .password = decoded_password(value("p")),
                              .token = value("t"),
                              .salt = value("s"),
                              .api_key = value("apiKey")};
}

}  // namespace kadenza::views::subsonic
