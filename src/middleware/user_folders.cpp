// SPDX-License-Identifier: AGPL-3.0-or-later
#include "middleware/user_folders.hpp"

#include <cstdlib>
#include <string>
#include <system_error>

namespace kadenza::middleware {
namespace {

/// The XDG base directory specification: relative paths are to be ignored.
std::optional<std::filesystem::path> folder(const char* variable, const char* below_home) {
  if (const char* xdg = std::getenv(variable); xdg != nullptr && *xdg == '/') {
    return std::filesystem::path(xdg) / "kadenza";
  }
  if (const char* home = std::getenv("HOME"); home != nullptr && *home == '/') {
    return std::filesystem::path(home) / below_home / "kadenza";
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::filesystem::path> config_folder() {
  return folder("XDG_CONFIG_HOME", ".config");
}

std::optional<std::filesystem::path> state_folder() {
  return folder("XDG_STATE_HOME", ".local/state");
}

std::filesystem::path expand_home(std::string_view text) {
  const char* home = std::getenv("HOME");
  if (home == nullptr || (text != "~" && !text.starts_with("~/"))) return text;
  return home + std::string(text.substr(1));
}

bool administers_service() {
  std::error_code unreadable;
  const auto own = config_folder();
  if (std::getenv("XDG_CONFIG_HOME") != nullptr || (own && exists(*own / "config.toml", unreadable)))
    return false;
  return std::filesystem::exists(kServiceConfig, unreadable) &&
         std::filesystem::exists(kServiceTokens, unreadable);
}

}  // namespace kadenza::middleware
