// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/sudo_advice.hpp"

#include <algorithm>
#include <array>
#include <atomic>

namespace kadenza::interface {
namespace {

std::atomic<bool> sudo_is_needed = false;

bool talks_to_node(std::string_view arguments) {
  constexpr auto kNodeCommands = std::to_array<std::string_view>(
      {"account",  "album",  "attic",  "cluster", "doctor", "export", "folder",   "get",
       "health",   "import", "lookup", "network", "node",   "notify", "playlist", "rpc",
       "scrobble", "search", "song",   "status",  "trash",  "uplink", "upload"});
  const auto word = arguments.substr(0, arguments.find_first_not_of("abcdefghijklmnopqrstuvwxyz"));
  return std::ranges::count(kNodeCommands, word) > 0;
}

bool begins_bare_command(std::string_view before) {
  constexpr std::array kOpenings{" ", "\n", "(", "“", "«"};
  if (before.ends_with("sudo ") || before.ends_with("-u kadenza ")) return false;
  return before.empty() ||
         std::ranges::any_of(kOpenings, [&](const char* one) { return before.ends_with(one); });
}

}  // namespace

void set_needs_sudo(bool needed) {
  sudo_is_needed = needed;
}

bool needs_sudo() {
  return sudo_is_needed;
}

std::string with_sudo(std::string_view text) {
  constexpr std::string_view kProgramWord = "kadenza ";
  std::string result;
  for (auto at = text.find(kProgramWord); at != std::string_view::npos; at = text.find(kProgramWord)) {
    result += text.substr(0, at);
    text.remove_prefix(at + kProgramWord.size());
    if (begins_bare_command(result) && talks_to_node(text))
      result += text.starts_with("cluster recover") ? "sudo -u kadenza " : "sudo ";
    result += kProgramWord;
  }
  return result.append(text);
}

}  // namespace kadenza::interface
