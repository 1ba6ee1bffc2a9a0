// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/join_view.hpp"

#include <ostream>

#include <fmt/format.h>
#include <unistd.h>

#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/secret_input.hpp"

namespace kadenza::interface {

bool confirm_join(const JoiningLibrary& library) {
  Console console = standard_console();
  const std::string users = printable(fmt::format("{}", fmt::join(library.users, ", ")));
  console.err << tr("This node brings its library into the cluster:") << "\n  "
              << trf("Songs: {} ({})", library.songs, format_bytes(static_cast<double>(library.bytes)))
              << "\n  " << trf("Users, with their roles and personal data: {}", users) << '\n';
  for (const std::string& folder : library.folders)
    console.err << "  " << trf("Library folder: {}", printable(folder)) << '\n';
  console.err << tr("All of it is copied to the other members, who can read it. This cannot be undone.")
              << '\n';
  // A background job that reads its terminal is stopped.
  const bool can_ask = console.err_is_terminal && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
  return !can_ask || confirms(console, tr("Join the cluster? [y/N] "));
}

void print_waiting_for_issuer(std::string_view address, std::uint16_t port) {
  standard_console().err
      << trf("Waiting for the inviting node to connect to {}, which must lead to port {} of this machine.",
             printable(address), port)
      << '\n';
}

void print_renamed_user(std::string_view name, std::string_view login) {
  standard_console().err
      << trf("The name {} is taken in the cluster, so this node's user is now {}. Both names "
             "log in with its password.",
             printable(name), printable(login))
      << '\n';
}

}  // namespace kadenza::interface
