// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/link_scope.hpp"

#include <string>

#include <boost/url/parse.hpp>

#include "core/json_getters.hpp"
#include "core/local_host.hpp"
#include "core/loopback.hpp"
#include "core/message_json.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/qr_code.hpp"

namespace kadenza::interface {
namespace {

const char* link_label(std::string_view works) {
  if (works == "anywhere") return tr("At home and outside:");
  if (works == "outside") return tr("Outside this home:");
  if (works == "ipv6") return tr("Outside this home, in networks with IPv6:");
  if (works == "untested") return tr("Outside this home, if the router lets it in (not tested):");
  if (works == "home") return tr("At home:");
  return tr("At home, after a certificate warning:");
}

void print_qr_code(Console& console, const std::string& url) {
  const auto parsed = boost::urls::parse_uri(url);
  if (console.err_is_terminal && console.colour && parsed && !core::is_loopback(parsed->host_address()))
    console.err << terminal_qr_code(url, console.width);
}

/// Empty if the node has a trusted address.
std::string address_advice(const boost::json::value& status) {
  if (!core::json_flag(status, "untrusted")) return {};
  return trf(
      "This node has no trusted address, so browsers warn listeners first, and downloads and automatic "
      "failover are off. For a free one, run “kadenza cluster domain set”.");
}

}  // namespace

bool is_local_link(std::string_view url) {
  const auto parsed = boost::urls::parse_uri(url);
  return parsed && core::is_local_host(parsed->host_address());
}

void explain_link(Console& console, const std::filesystem::path& data, const std::string& url) {
  auto status = ask_node(data, "domain.show", {}).value_or(boost::json::object());
  const auto& bases = list_of(status.as_object()["domain"], "links");
  if (bases.empty() || !url.contains("/#")) {
    print_qr_code(console, url);
    if (const auto advice = address_advice(status); !advice.empty()) {
      if (is_local_link(url)) console.err << tr("This link does not work outside this network.") << '\n';
      console.err << advice << '\n';
      return;
    }
    if (!is_local_link(url)) return;
    if (url.starts_with("https://"))
      console.err << tr("Open it on the same Wi-Fi. Unless the device trusts this node's certificate, its "
                        "browser warns first.")
                  << '\n';
    for (const auto& warning : list_of(status, "warnings")) {
      if (text_of(warning, "code") != "local_public_url") continue;
      console.err << printable(translated(core::message_in(warning))) << '\n';
      return;
    }
    console.err << tr("This link does not work outside this network. For one that does, see “kadenza cluster "
                      "domain”.")
                << '\n';
    return;
  }
  bool has_code = false;
  for (const auto& base : bases) {
    const std::string works = text_of(base, "works");
    const std::string link = text_of(base, "url") + url.substr(url.find("/#"));
    console.err << link_label(works) << "\n  " << link << '\n';
    if (has_code || (works != "anywhere" && !works.starts_with("home"))) continue;
    print_qr_code(console, link);
    has_code = true;
  }
}

void print_address_advice(Console& console, const std::filesystem::path& data) {
  const auto advice = address_advice(ask_node(data, "domain.show", {}).value_or(boost::json::object()));
  if (!advice.empty()) console.out << '\n' << advice << '\n';
}

}  // namespace kadenza::interface
