// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/domain.hpp"

#include <utility>

#include <boost/json/serialize.hpp>

#include "views/accounts/common.hpp"
#include "views/domain_source.hpp"

namespace kadenza::views {
namespace {

core::Result<DomainSource*> domain_of(const Environment& environment) {
  if (environment.domain != nullptr) return environment.domain;
  return core::fail(
      core::Errc::kConflict,
      core::message("standalone_has_no_domain",
                    "This node runs with --standalone. Restart it without that flag to use a domain."));
}

accounts::Outcome get_domain(Environment& environment, Request&) {
  if (environment.domain == nullptr) co_return json_response(R"({"domain":null,"setup":null,"warnings":[]})");
  KADENZA_CO_TRY(const auto status, co_await environment.domain->show());
  co_return accounts::secret_response(boost::json::serialize(status), http::status::ok);
}

accounts::Outcome put_domain(Environment& environment, Request& request) {
  KADENZA_CO_TRY(DomainSource* const domain, domain_of(environment));
  KADENZA_CO_TRY(auto object, co_await accounts::read_object(request));
  // Only the host may choose the URLs that the node sends requests to.
  boost::json::object params;
  for (const char* key : {"name", "provider", "token", "accept_terms"}) params[key] = object[key];
  KADENZA_CO_TRY(const auto status, co_await domain->set(params));
  co_return accounts::secret_response(boost::json::serialize(status), http::status::accepted);
}

accounts::Outcome delete_domain(Environment& environment, Request&) {
  KADENZA_CO_TRY(DomainSource* const domain, domain_of(environment));
  KADENZA_CO_TRY(const auto status, co_await domain->remove());
  co_return accounts::secret_response(boost::json::serialize(status), http::status::ok);
}

}  // namespace

std::vector<Route> domain_routes() {
  using accounts::handle;
  return {
      {http::verb::get, "/api/v1/domain", Access::kAdmin, handle<get_domain>, {}},
      {http::verb::put, "/api/v1/domain", Access::kAdmin, handle<put_domain>, {}},
      {http::verb::delete_, "/api/v1/domain", Access::kAdmin, handle<delete_domain>, {}},
  };
}

}  // namespace kadenza::views
