// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {

void CommandLine::add_account() {
  account = app.add_subcommand("account", tr("Choose who may use the network, and replace lost passwords"));
  account->require_subcommand(1);
  account->footer(
      tr("To be run on the machine and account of a node that runs; it needs no log-in.\n"
         "Examples:\n"
         "  kadenza account password           a new one for admin\n"
         "  kadenza account link               signs in a browser, once\n"
         "  kadenza account add ana --role uploader"));
  const auto command = [this](const char* name, const char* help) {
    CLI::App* added = account->add_subcommand(name, help);
    add_node_options(*added);
    return added;
  };
  const auto password_flag = [this](CLI::App& of) {
    of.add_flag("--password-stdin", account_options.password_from_stdin,
                tr("Read the password from standard input"));
  };
  const char* name = tr("Name of the user");
  account_list = command("list", tr("List who may log in"));
  account_add = command("add", tr("Let somebody in"));
  account_add->add_option("NAME", account_options.user, name)->required();
  account_add->add_option("--role", account_options.role, tr("What they may do"))
      ->check(CLI::IsMember({"listener", "uploader", "admin"}))
      ->capture_default_str();
  password_flag(*account_add);
  account_password = command("password", tr("Give a user a new password, and end their log-ins"));
  account_password->add_option("NAME", account_options.user, name)->capture_default_str();
  password_flag(*account_password);
  account_link = command("link", tr("Print a link that signs in a browser once, and its code"));
  account_link->add_option("NAME", account_options.user, name)->capture_default_str();
  account_remove = command("remove", tr("Remove a user for good, and end their log-ins"));
  account_remove->add_option("NAME", account_options.user, name)->required();
}

}  // namespace kadenza::interface
