// SPDX-License-Identifier: AGPL-3.0-or-later
// Health, readiness, metrics, and the authority that listeners install.
#include <fmt/format.h>

#include "views/answer.hpp"
#include "views/domain_source.hpp"
#include "views/folder_metrics.hpp"
#include "views/folder_source.hpp"
#include "views/handlers.hpp"
#include "views/health_source.hpp"
#include "views/network_metrics.hpp"
#include "views/safety.hpp"
#include "views/scrobbling_metrics.hpp"

namespace kadenza::views {

namespace {

constexpr std::chrono::seconds kTotalsAge{10};

Response plain(http::status status, std::string body) {
  auto response = text_response(status, "text/plain; charset=utf-8", std::move(body));
  response.add("Cache-Control", "no-store");
  return response;
}

}  // namespace

core::Task<Response> get_health(Environment&, Request&) {
  co_return plain(http::status::ok, "ok\n");
}

core::Task<Response> get_readiness(Environment& environment, Request&) {
  const auto disk = environment.health != nullptr ? environment.health->disk() : core::DiskStatus();
  if (!core::is_writable(disk.state)) {
    co_return problem({core::Errc::kUnavailable,
                       core::message("node_disk_down",
                                     "The node's audio disk is down ({}). Run “kadenza doctor” on its host.",
                                     core::name_of(disk.state))});
  }
  if (environment.ready && !environment.stopping) {
    auto response = plain(http::status::ok, "ready\n");
    if (environment.is_cut_off()) response.add("Kadenza-Quorum", "false");
    co_return response;
  }
  co_return problem(
      {core::Errc::kUnavailable, core::message("node_not_ready", "The node is starting or stopping.")});
}

core::Task<Response> get_metrics(Environment& environment, Request& request) {
  if (environment.metrics.totals_due(std::chrono::steady_clock::now(), kTotalsAge)) {
    const auto totals = co_await environment.library.totals(request.deadline);
    if (totals) environment.metrics.set_totals(*totals);
  }
  std::string text = environment.metrics.text();
  if (environment.network != nullptr) {
    const auto network = co_await environment.network->snapshot(request.deadline);
    if (network) text += metrics_text(*network);
  }
  if (environment.health != nullptr)
    text += metrics_text(environment.health->disk(), environment.health->recent().get());
  if (const auto end = environment.domain != nullptr ? environment.domain->certificate_end() : std::nullopt) {
    text += fmt::format(
        "# HELP {0} When the domain's certificate expires, in seconds since 1970.\n# TYPE {0} gauge\n{0} "
        "{1}\n",
        "kadenza_domain_certificate_expiry_timestamp_seconds", std::chrono::system_clock::to_time_t(*end));
  }
  if (environment.scrobbling != nullptr) text += scrobbling_metrics(*environment.scrobbling);
  if (environment.problems != nullptr) text += problem_metrics(environment.problems->gauges());
  if (environment.folders != nullptr) {
    const auto folders = co_await environment.folders->gauges();
    text += folder_metrics(folders);
  }
  auto response =
      text_response(http::status::ok, "text/plain; version=0.0.4; charset=utf-8", std::move(text));
  response.add("Cache-Control", "no-store");
  co_return response;
}

core::Task<Response> get_library_health(Environment& environment, Request&) {
  if (environment.health == nullptr)
    co_return problem({core::Errc::kNotFound, "There is nothing at this URL."});
  auto report = co_await environment.health->report();
  if (!report) co_return problem(report.error());
  auto response = json_response(std::move(*report));
  response.add("Cache-Control", "no-store");
  co_return response;
}

core::Task<Response> get_folders(Environment& environment, Request&) {
  if (environment.folders == nullptr)
    co_return problem({core::Errc::kNotFound, "There is nothing at this URL."});
  auto report = co_await environment.folders->report();
  if (!report) co_return problem(report.error());
  auto response = json_response(std::move(*report));
  response.add("Cache-Control", "no-store");
  co_return response;
}

core::Task<Response> post_folder_scan(Environment& environment, Request&) {
  if (environment.folders == nullptr)
    co_return problem({core::Errc::kNotFound, "There is nothing at this URL."});
  co_await environment.folders->start_scan();
  co_return text_response(http::status::accepted, "application/json", "{}");
}

core::Task<Response> get_web_authority(Environment& environment, Request&) {
  std::string pem = environment.web_authority ? environment.web_authority() : std::string();
  if (pem.empty()) {
    co_return problem(
        {core::Errc::kNotFound,
         "This node has no certificate from the cluster's web CA: it was not started with --https."});
  }
  auto response = text_response(http::status::ok, "application/x-x509-ca-cert", std::move(pem));
  response.add("Cache-Control", "no-cache");
  response.add("Content-Disposition", "attachment; filename=\"kadenza-ca.pem\"");
  co_return response;
}

}  // namespace kadenza::views
