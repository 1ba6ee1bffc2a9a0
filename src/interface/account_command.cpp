// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/account_command.hpp"

#include <utility>

#include <boost/json/serialize.hpp>

#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/secret_input.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

namespace json = boost::json;

core::Result<std::string> new_password(const AccountOptions& options, Console& console) {
  if (options.password_from_stdin) return secret_from_stdin();
  return ask_new_secret(console, trf("New password of {}: ", printable(options.user)),
                        tr("There is no terminal to ask for the password at; use --password-stdin."));
}

/// Asks the node, and shows its answer: as JSON, or by `tell`.
template <class Tell>
ExitCode ask(const CommandLine& line, Console& console, std::string_view method, json::object params,
             Tell tell) {
  const auto answer = ask_node(line.data_folder(), method, std::move(params));
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    console.out << json::serialize(*answer) << '\n';
  } else {
    tell(*answer);
    print_warnings(*answer, console.err);
  }
  return ExitCode::kOk;
}

ExitCode list(const CommandLine& line, Console& console) {
  return ask(line, console, "account.list", {}, [&](const json::value& answer) {
    Table table({true, false});
    table.add({{tr("name")}, {tr("role")}});
    for (const json::value& user : list_of(answer, "users")) {
      table.add({{text_of(user, "user")}, {text_of(user, "role")}});
    }
    table.print(console, 0);
  });
}

ExitCode link(const CommandLine& line, Console& console) {
  return ask(line, console, "account.link", {{"user", line.account_options.user}},
             [&](const json::value& answer) {
               console.out << text_of(answer, "url") << '\n' << std::flush;
               console.err << trf("It signs in {} once, within 5 minutes. Without a browser: kadenza login "
                                  "--server {} --code {}",
                                  text_of(answer, "user"), text_of(answer, "server"), text_of(answer, "code"))
                           << '\n';
             });
}

/// `said` is what came of it, with a place for the user's name.
ExitCode change(const CommandLine& line, Console& console, std::string_view method, json::object params,
                const char* said) {
  params["user"] = line.account_options.user;
  return ask(line, console, method, std::move(params), [&](const json::value& answer) {
    console.out << fmt::format(fmt::runtime(said), text_of(answer, "user")) << '\n';
  });
}

}  // namespace

ExitCode run_account(const CommandLine& line, Console& console) {
  if (line.account_list->parsed()) return list(line, console);
  if (line.account_link->parsed()) return link(line, console);
  if (line.account_remove->parsed()) {
    return change(line, console, "account.remove", {}, tr("{} is removed for good."));
  }
  const auto password = new_password(line.account_options, console);
  if (!password) return misused(console, password.error(), line.client.json);
  if (line.account_add->parsed()) {
    return change(line, console, "account.add",
                  {{"password", *password}, {"role", line.account_options.role}}, tr("{} can log in now."));
  }
  return change(line, console, "account.password", {{"password", *password}},
                tr("{} has a new password, and has to log in with it everywhere."));
}

}  // namespace kadenza::interface
