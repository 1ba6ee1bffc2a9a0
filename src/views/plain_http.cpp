// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/plain_http.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <boost/beast/core/string.hpp>
#include <boost/url/parse.hpp>

#include "core/loopback.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

/// Whether the client may be using https already, with a proxy in between.
bool may_have_left_tls(const http::request_header<>& head) {
  if (boost::beast::iequals(head["X-Forwarded-Proto"], "http")) return false;
  constexpr std::array<std::string_view, 6> kProxyHeaders{
      "Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"};
  if (std::ranges::any_of(kProxyHeaders, [&](std::string_view name) { return head.count(name) > 0; }))
    return true;
  // Some proxies add no header. Browsers send this one only to https and loopback URLs.
  const auto host = boost::urls::parse_authority(head[http::field::host]);
  return head.count("Sec-Fetch-Mode") > 0 && host && !core::is_loopback(host->host_address());
}

}  // namespace

Response refuse_plain_http(const http::request_header<>& head, const boost::asio::ip::address& peer,
                           bool port_has_tls) {
  const bool is_browser = head[http::field::accept].find("text/html") != std::string_view::npos;
  if (!port_has_tls || may_have_left_tls(head)) {
    const auto advice = core::message(
        "proxy_not_trusted",
        "This node does not accept plain HTTP from {}. If that is your reverse proxy, add its address or "
        "network to the setting trusted-proxies (KADENZA_TRUSTED_PROXIES), and restart the node.",
        peer.to_string());
    return is_browser ? text_response(http::status::upgrade_required, "text/plain; charset=utf-8", advice)
                      : problem(http::status::upgrade_required, "https_needed", advice);
  }
  const auto url = "https://" + std::string(head[http::field::host]);
  if (!is_browser || head.method() != http::verb::get || !head.target().starts_with('/')) {
    return problem(http::status::upgrade_required, "https_needed",
                   core::message("https_required",
                                 "This address requires https for connections from other machines: {}", url));
  }
  auto response = empty_response(http::status::permanent_redirect);
  response.add("Location", url + std::string(head.target()));
  return response;
}

}  // namespace kadenza::views
