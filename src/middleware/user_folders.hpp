// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <optional>
#include <string_view>

namespace kadenza::middleware {

/// $XDG_CONFIG_HOME/kadenza, by default ~/.config/kadenza. None when the environment names no home.
std::optional<std::filesystem::path> config_folder();

/// $XDG_STATE_HOME/kadenza, by default ~/.local/state/kadenza: what may be lost without harm.
std::optional<std::filesystem::path> state_folder();

/// `text` with a leading "~" or "~/" replaced by $HOME, as a shell does in arguments.
std::filesystem::path expand_home(std::string_view text);

/// Where the system service of the Debian package keeps its settings and its command-line tokens.
inline constexpr std::string_view kServiceConfig = "/etc/kadenza/config.toml";
inline constexpr std::string_view kServiceTokens = "/var/lib/kadenza/.config/kadenza/tokens";

/// Whether commands should address the system service: this user may read its files, as root may, and has no
/// configuration of their own. Blocking.
bool administers_service();

}  // namespace kadenza::middleware
