// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/cluster_command.hpp"

#include <algorithm>
#include <fstream>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/replace_file.hpp"
#include "interface/command_line.hpp"
#include "interface/folder/folder_command.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/secret_input.hpp"
#include "interface/stopped_node.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

namespace json = boost::json;
using core::Errc;
using core::fail;

constexpr std::size_t kExportBytesMax = 16 << 20;

core::Result<json::value> ask(const CommandLine& line, std::string_view method, json::object params) {
  return ask_node(line.data_folder(), method, std::move(params));
}

void print_json(Console& console, const json::value& answer) {
  console.out << json::serialize(answer) << '\n';
}

core::Result<std::string> passphrase_for_export(const CommandLine& line, Console& console) {
  const char* otherwise = tr("There is no terminal to prompt for the passphrase; use --passphrase-stdin.");
  if (line.export_options.passphrase_from_stdin) return secret_from_stdin();
  return ask_new_secret(console, tr("Passphrase for the file: "), otherwise);
}

core::Result<std::string> passphrase_of_export(const CommandLine& line, Console& console) {
  if (line.recover_options.passphrase_from_stdin) return secret_from_stdin();
  return ask_secret(console, tr("Passphrase of the file: "),
                    tr("There is no terminal to prompt for the passphrase; use --passphrase-stdin."));
}

core::Result<std::string> read_export(const std::string& file) {
  std::ifstream stream(file, std::ios::binary);
  std::string content(kExportBytesMax, '\0');
  stream.read(content.data(), static_cast<std::streamsize>(content.size()));
  if (stream.bad() || stream.gcount() == 0) {
    return fail(Errc::kNotFound, trf("The file {} cannot be read.", printable(file)));
  }
  content.resize(static_cast<std::size_t>(stream.gcount()));
  return content;
}

/// "HOST:PORT" of a token.
bool names_loopback(const json::value& address) {
  const auto parsed = parse_peer_address(std::string_view(address.as_string()));
  return parsed && parsed->is_loopback();
}

std::string admins_in(const json::value& answer) {
  std::vector<std::string> admins;
  for (const json::value& name : list_of(answer, "admins")) admins.push_back(printable(name.as_string()));
  return fmt::format("{}", fmt::join(admins, ", "));
}

void print_remaining_access(const json::value& removal, Console& console) {
  const std::string admins = admins_in(removal);
  if (removal.at("signed_out") == true) {
    console.out << tr("All sessions, app passwords, sign-in links, invitations and join tokens have ended.");
  } else {
    console.out << trf(
        "The sessions and invitations that it issued have ended. If you no longer trust its owner, "
        "sign everybody out:\n  kadenza cluster remove {} --untrusted",
        text_of(removal, "id"));
  }
  console.out << '\n'
              << trf("Passwords still work, and its owner may know any that was set or used there. Change "
                     "those of the "
                     "admins (kadenza account password NAME), or disable their accounts: {}",
                     admins)
              << '\n';
}

core::Result<json::object> invitation_params(const CommandLine& line) {
  KADENZA_TRY(const auto lifetime, parse_duration(line.invite_options.expires));
  json::object params{{"name", line.invite_options.name}, {"expires_seconds", lifetime.count()}};
  for (const std::string name : {"friend", "replace", "address"}) {
    const auto& given = line.invite->get_option("--" + name)->results();
    if (!given.empty()) params[name] = given.back();
  }
  if (params.contains("address")) KADENZA_TRY_VOID(parse_peer_address(core::json_text(params, "address")));
  if (line.removal_confirmed) params["confirmed"] = true;
  return params;
}

std::string purpose_of(const json::value& invitation) {
  if (const std::string old = text_of(invitation, "replaces"); !old.empty())
    return trf("Using this token removes {} for good. The new machine gets its name, account and folders.",
               old);
  const std::string name = text_of(invitation, "friend");
  if (name.empty())
    return tr(
        "This token is for another machine of yours: its commands act as the user admin. For a friend's "
        "machine, use --friend NAME.");
  if (!core::json_flag(invitation, "new_account"))
    return trf("The new machine's commands will act as the existing user {}.", name);
  return trf(
      "Joining creates the account {} and shows its password. A friend who brings a library keeps its "
      "accounts instead.",
      name);
}

}  // namespace

ExitCode run_invite(const CommandLine& line, Console& console) {
  const auto params = invitation_params(line);
  if (!params) return misused(console, params.error(), line.client.json);
  const auto answer = ask(line, "invite", *params);
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    print_json(console, *answer);
    return ExitCode::kOk;
  }
  console.out << text_of(*answer, "token") << '\n' << std::flush;
  console.err << purpose_of(*answer) << '\n';
  console.err << trf("Valid for one node, until {}. On its machine, run:", text_of(*answer, "expires"))
              << "\n  " << text_of(*answer, "command") << '\n'
              << tr("If it has the Debian package, run this instead:") << "\n  sudo kadenza-setup --join "
              << text_of(*answer, "token") << '\n'
              << tr("With the compose file, set KADENZA_JOIN to the token.") << '\n';
  if (const auto dials = core::json_texts(*answer, "dials"); !dials.empty()) {
    console.err << trf("This node also tries to reach the new machine at {}. For another address, invite "
                       "again with --address HOST:PORT.",
                       printable(fmt::format("{}", fmt::join(dials, ", "))))
                << '\n';
  }
  if (const auto bytes = folder_backup_bytes(line); bytes > 0) {
    console.err << trf("Tell its owner that the backup of your library folders takes up to {} there.",
                       format_bytes(static_cast<double>(bytes)))
                << '\n';
  }
  if (std::ranges::all_of(list_of(*answer, "addresses"), names_loopback)) {
    console.err << tr("Only nodes on this machine can use it: others cannot reach this one. Start it with "
                      "--rpc 0.0.0.0:4748 (for IPv6, [::]:4748) and invite again.")
                << '\n';
  }
  print_warnings(*answer, console.err);
  return ExitCode::kOk;
}

ExitCode run_members(const CommandLine& line, Console& console) {
  const auto answer = ask(line, "members", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    print_json(console, *answer);
    return ExitCode::kOk;
  }
  Table table({true, false, false, false});
  table.add({{tr("name")}, {tr("id")}, {tr("since")}, {tr("role")}});
  for (const json::value& member : list_of(*answer, "members")) {
    const bool invites = core::json_flag(member, "issuer");
    std::string role = invites ? tr("issuer") : tr("member");
    if (core::json_flag(member, "self")) role += tr(" (this node)");
    table.add({{text_of(member, "name")}, {text_of(member, "id")}, {text_of(member, "since")}, {role}});
  }
  table.print(console, 0);
  print_warnings(*answer, console.err);
  return ExitCode::kOk;
}

ExitCode run_issuer_add(const CommandLine& line, Console& console) {
  const auto answer = ask(line, "issuer.add", {{"node", line.node}});
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    print_json(console, *answer);
  } else {
    console.out << trf("{} is an issuer: it invites and removes nodes like this one.",
                       text_of(*answer, "name"))
                << '\n';
    print_warnings(*answer, console.err);
  }
  return ExitCode::kOk;
}

ExitCode run_remove(const CommandLine& line, Console& console) {
  json::object params{{"node", line.node}};
  if (line.removal_confirmed) params["confirmed"] = true;
  if (line.remove->count("--untrusted") > 0) params["untrusted"] = true;
  const auto answer = ask(line, "remove", std::move(params));
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    print_json(console, *answer);
    return ExitCode::kOk;
  }
  console.out << trf("{} was removed permanently. The cluster has new keys.", text_of(*answer, "name"))
              << '\n';
  print_remaining_access(*answer, console);
  for (const json::value& member : list_of(*answer, "unreached")) {
    console.err << trf("{} could not be reached; it gets the new keys when it is back online.",
                       text_of(member, "name"))
                << '\n';
  }
  print_warnings(json::object{{"warnings", list_of(*answer, "warnings")}}, console.err);
  return ExitCode::kOk;
}

ExitCode run_detach(const CommandLine& line, Console& console) {
  const auto answer = ask(line, "detach", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  if (line.client.json) {
    print_json(console, *answer);
    return ExitCode::kOk;
  }
  console.out << trf("Restart the node to make it a cluster of its own. It keeps all users, so then disable "
                     "those who should not log in here (kadenza account disable NAME). The admins are: {}",
                     admins_in(*answer))
              << '\n';
  return ExitCode::kOk;
}

ExitCode run_authority(const CommandLine& line, Console& console) {
  const auto answer = ask(line, line.authority_options.rotate ? "ca.rotate" : "ca", {});
  if (!answer) return failed(console, answer.error(), line.client.json);
  const auto* object = answer->if_object();
  const auto* text = object != nullptr ? object->if_contains("pem") : nullptr;
  if (text == nullptr || !text->is_string()) {
    return failed(console, {Errc::kUnavailable, tr("The node's response cannot be read.")}, line.client.json);
  }
  const std::string pem(text->get_string());
  const std::filesystem::path file = line.authority_options.output;
  if (!file.empty()) {
    if (auto written = core::replace_file(file, pem, 0644); !written) {
      return failed(console, written.error(), line.client.json);
    }
  }
  if (line.client.json) {
    print_json(console, *answer);
    return ExitCode::kOk;
  }
  if (file.empty()) console.out << pem << std::flush;
  if (line.authority_options.rotate) {
    console.err
        << trf("Install the new authority on every device and remove the old one. Fingerprint (SHA-256): {}",
               text_of(*answer, "fingerprint"))
        << '\n';
    return ExitCode::kOk;
  }
  console.err << trf("Fingerprint (SHA-256): {}\nValid until {}. This node's certificate is valid until {}.",
                     text_of(*answer, "fingerprint"), text_of(*answer, "expires"),
                     text_of(object->contains("certificate") ? object->at("certificate") : json::value(),
                             "expires"))
              << '\n';
  print_warnings(*answer, console.err);
  return ExitCode::kOk;
}

ExitCode run_export(const CommandLine& line, Console& console) {
  const std::filesystem::path file = line.export_options.file;
  std::error_code unknown;
  if (std::filesystem::exists(file, unknown)) {
    return misused(
        console, {Errc::kConflict, trf("{} already exists. Choose another name.", printable(file.string()))},
        line.client.json);
  }
  const auto passphrase = passphrase_for_export(line, console);
  if (!passphrase) return misused(console, passphrase.error(), line.client.json);
  const auto answer = ask(line, "export", {{"passphrase", *passphrase}});
  if (!answer) return failed(console, answer.error(), line.client.json);
  const std::string encoded = text_of(*answer, "sealed");
  std::vector<std::uint8_t> sealed(encoded.size() * 5 / 8);
  if (!core::base32_decode(encoded, sealed)) {
    return failed(console, {Errc::kUnavailable, tr("The node's response cannot be read.")}, line.client.json);
  }
  const auto written =
      core::replace_file(file, {reinterpret_cast<const char*>(sealed.data()), sealed.size()}, 0600);
  if (!written) return failed(console, written.error(), line.client.json);
  if (line.client.json) {
    print_json(console, {{"path", file.string()}, {"bytes", sealed.size()}});
  } else {
    console.out << trf("{} holds all secrets of the cluster. Keep it and its passphrase apart from the node.",
                       printable(file.string()))
                << '\n';
  }
  return ExitCode::kOk;
}

ExitCode run_recover(const CommandLine& line, Console& console, const Recover& recover) {
  auto exported = read_export(line.recover_options.file);
  if (!exported) return misused(console, exported.error(), line.client.json);
  auto passphrase = passphrase_of_export(line, console);
  if (!passphrase) return misused(console, passphrase.error(), line.client.json);
  const auto id = recover({.data = line.data_folder(),
                           .exported = std::move(*exported),
                           .passphrase = std::move(*passphrase),
                           .name = line.recover_options.name});
  if (!id) return failed(console, id.error(), line.client.json);
  if (line.client.json) {
    print_json(console, {{"id", *id}});
  } else if (is_service_folder(line.data_folder())) {
    console.out << trf("The node {} is an issuer. Start it: sudo systemctl start kadenza", *id) << '\n';
  } else {
    console.out << trf("The node {} is an issuer. Start it: kadenza serve --data {}", *id,
                       line.data_folder().string())
                << '\n';
  }
  return ExitCode::kOk;
}

ExitCode run_rpc(const CommandLine& line, Console& console) {
  boost::system::error_code unreadable;
  json::value request = json::parse(line.rpc_options.request, unreadable);
  if (unreadable || !request.is_object()) {
    return misused(
        console,
        {Errc::kInvalidArgument, tr("The request is not a JSON object, like '{\"name\":\"value\"}'.")},
        line.client.json);
  }
  const auto answer =
      ask(line, "rpc",
          {{"node", line.node}, {"method", line.rpc_options.method}, {"request", std::move(request)}});
  if (!answer) return failed(console, answer.error(), line.client.json);
  print_json(console, *answer);
  return ExitCode::kOk;
}

}  // namespace kadenza::interface
