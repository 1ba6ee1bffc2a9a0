// SPDX-License-Identifier: AGPL-3.0-or-later
#include "net/endpoint.hpp"

#include <boost/url.hpp>
#include <fmt/format.h>

#include "core/text.hpp"

namespace kadenza::net {
namespace {

constexpr std::uint16_t kHttpsPort = 443;

std::unexpected<core::Error> bad_url(std::string_view url, const core::Message& why) {
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message(
          "server_address_invalid",
          "“{}” is not a valid server address: {}. Write it as http://HOST:PORT or https://HOST:PORT.", url,
          why));
}

}  // namespace

std::string Endpoint::authority() const {
  const bool ipv6 = host.find(':') != std::string::npos;
  return fmt::format("{}{}{}:{}", ipv6 ? "[" : "", host, ipv6 ? "]" : "", port);
}

std::string Endpoint::url() const {
  return (tls ? "https://" : "http://") + authority() + prefix;
}

core::Result<Endpoint> parse_endpoint(std::string_view text, std::uint16_t http_port) {
  const auto parsed = boost::urls::parse_uri({text.data(), text.size()});
  if (parsed.has_error()) return bad_url(text, core::message("url_malformed", "it is not a URL"));
  const boost::urls::url_view& url = *parsed;

  Endpoint endpoint;
  if (url.scheme_id() == boost::urls::scheme::https) {
    endpoint.tls = true;
  } else if (url.scheme_id() != boost::urls::scheme::http) {
    return bad_url(text, core::message("url_scheme_unsupported", "only http and https are supported"));
  }
  if (url.has_userinfo())
    return bad_url(text, core::message("url_has_credentials",
                                       "it must not contain a user name or password (use kadenza login)"));
  if (url.has_query() || url.has_fragment())
    return bad_url(text, core::message("url_query_or_fragment", "it has a query or a fragment"));
  endpoint.host = url.host_address();
  if (endpoint.host.empty()) return bad_url(text, core::message("url_host_missing", "the host is missing"));
  endpoint.port = endpoint.tls ? kHttpsPort : http_port;
  if (url.has_port()) {
    endpoint.port = core::parse_integer<std::uint16_t>(url.port()).value_or(0);
    if (endpoint.port == 0)
      return bad_url(text, core::message("url_port_invalid", "the port must be 1 to 65535"));
  }
  endpoint.prefix = std::string(url.encoded_path());
  while (endpoint.prefix.ends_with('/')) endpoint.prefix.pop_back();
  return endpoint;
}

}  // namespace kadenza::net
