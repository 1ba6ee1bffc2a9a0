// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/safety.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <fmt/format.h>
#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "core/base32.hpp"
#include "core/json_getters.hpp"
#include "core/json_input.hpp"
#include "views/answer.hpp"
#include "views/folder_source.hpp"
#include "views/problem.hpp"

namespace kadenza::views {
namespace {

/// Enough for kChangedFilesMax paths of 600 bytes.
constexpr std::size_t kAcceptBodyBytesMax = 1U << 20U;
constexpr std::size_t kControlsBodyBytesMax = 1024;

Response safety_response(core::Result<std::string> json) {
  if (!json) return problem(json.error());
  auto response = json_response(std::move(*json));
  response.add("Cache-Control", "no-store");
  return response;
}

Response no_safety_source() {
  return problem({core::Errc::kNotFound, "There is nothing at this URL."});
}

core::Task<Response> get_doctor(Environment& environment, Request& /*request*/) {
  if (environment.problems == nullptr) co_return no_safety_source();
  co_return safety_response(co_await environment.problems->findings());
}

core::Task<Response> get_safety(Environment& environment, Request& /*request*/) {
  if (environment.problems == nullptr) co_return no_safety_source();
  co_return safety_response(co_await environment.problems->safety());
}

core::Task<Response> get_problems(Environment& environment, Request& /*request*/) {
  if (environment.problems == nullptr) co_return no_safety_source();
  co_return safety_response(environment.problems->alerts());
}

core::Task<Response> get_folder_changes(Environment& environment, Request& request) {
  if (environment.folders == nullptr) co_return no_safety_source();
  std::string id(request.argument);
  co_return safety_response(co_await environment.folders->changes(std::move(id), *request.principal));
}

core::Result<std::vector<std::string>> accepted_paths_in(const boost::json::object& body) {
  const auto invalid =
      core::fail(core::Errc::kInvalidArgument,
                 core::message("accept_paths_invalid",
                               "paths_base32 must be a list of 1 to {} paths in base32.", kChangedFilesMax));
  const auto items = core::json_items(body, "paths_base32");
  if (items.empty() || items.size() > kChangedFilesMax) return invalid;
  std::vector<std::string> paths;
  for (const auto& item : items) {
    const auto text = core::json_text(item);
    std::vector<std::uint8_t> path(text.size() * 5 / 8);
    if (path.empty() || !core::base32_decode(text, path)) return invalid;
    paths.emplace_back(path.begin(), path.end());
  }
  return paths;
}

core::Task<core::Result<std::string>> accept_changes(Environment& environment, Request& request) {
  KADENZA_CO_TRY_VOID(environment.check_writable());
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kAcceptBodyBytesMax));
  KADENZA_CO_TRY(auto paths, accepted_paths_in(body));
  std::string id(request.argument);
  KADENZA_CO_TRY(const auto accepted, co_await environment.folders->accept_changed(
                                          std::move(id), std::move(paths), core::json_texts(body, "versions"),
                                          *request.principal));
  co_return fmt::format(R"({{"accepted":{}}})", accepted);
}

core::Task<Response> post_folder_accept(Environment& environment, Request& request) {
  if (environment.folders == nullptr) co_return no_safety_source();
  co_return safety_response(co_await accept_changes(environment, request));
}

core::Task<Response> folder_controls(Environment& environment, Request& request, FolderActions actions) {
  if (environment.folders == nullptr) co_return no_safety_source();
  std::string id(request.argument);
  co_return safety_response(
      co_await environment.folders->controls(std::move(id), actions, *request.principal));
}

core::Task<Response> get_folder_controls(Environment& environment, Request& request) {
  return folder_controls(environment, request, {});
}

core::Task<Response> post_folder_verify(Environment& environment, Request& request) {
  return folder_controls(environment, request, {.verify = true});
}

core::Task<core::Result<FolderActions>> read_folder_actions(Environment& environment, Request& request) {
  KADENZA_CO_TRY_VOID(environment.check_writable());
  KADENZA_CO_TRY(const auto body, co_await read_json(request.body, kControlsBodyBytesMax));
  core::JsonInput input;
  const FolderActions actions{input.flag(body, "browsable"), input.flag(body, "paused")};
  KADENZA_CO_TRY_VOID(core::Result<void>(input.result()));
  if (!actions.empty()) co_return actions;
  co_return core::fail(
      core::Errc::kInvalidArgument,
      core::message("folder_controls_empty", "Set “browsable” or “paused” to true or false."));
}

core::Task<Response> patch_folder_controls(Environment& environment, Request& request) {
  const auto actions = co_await read_folder_actions(environment, request);
  if (!actions) co_return problem(actions.error());
  co_return co_await folder_controls(environment, request, *actions);
}

}  // namespace

std::vector<Route> safety_routes() {
  using enum Access;
  using http::verb;
  return {
      {verb::get, "/api/v1/doctor", kAdmin, get_doctor, {}},
      {verb::get, "/api/v1/problems", kAdmin, get_problems, {}},
      {verb::get, "/api/v1/safety", kAdmin, get_safety, {}},
      {verb::get, "/api/v1/folders/{id}/changes", kAdmin, get_folder_changes, {}},
      {verb::post, "/api/v1/folders/{id}/accept", kAdmin, post_folder_accept, {}},
      {verb::get, "/api/v1/folders/{id}/controls", kAdmin, get_folder_controls, {}},
      {verb::patch, "/api/v1/folders/{id}/controls", kAdmin, patch_folder_controls, {}},
      {verb::post, "/api/v1/folders/{id}/verify", kAdmin, post_folder_verify, {}},
  };
}

std::string problem_metrics(std::span<const ProblemGauge> problems) {
  using prometheus::MetricType;
  std::vector<prometheus::MetricFamily> families{
      {"kadenza_problems", "Problems that the operator is told about.", MetricType::Gauge, {}},
      {"kadenza_problem_since_timestamp_seconds",
       "When each began, in seconds since 1970.",
       MetricType::Gauge,
       {}}};
  families.front().metric.emplace_back().gauge.value = static_cast<double>(problems.size());
  for (const ProblemGauge& one : problems) {
    auto& metric = families.back().metric.emplace_back();
    metric.label = {{"id", one.id}, {"severity", one.is_error ? "error" : "warning"}};
    metric.gauge.value = static_cast<double>(one.since.time_since_epoch() / std::chrono::seconds(1));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace kadenza::views
