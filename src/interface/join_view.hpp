// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// What `kadenza serve` says on standard error when it joins a cluster. Blocking.
namespace kadenza::interface {

struct JoiningLibrary {
  std::uint64_t songs = 0, bytes = 0;
  std::vector<std::string> users = {}, folders = {};
};

/// Lists the library. False if a person at the terminal then declines; without one, nothing is asked.
bool confirm_join(const JoiningLibrary& library);

void print_waiting_for_issuer(std::string_view address, std::uint16_t port);
void print_renamed_user(std::string_view name, std::string_view login);

}  // namespace kadenza::interface
