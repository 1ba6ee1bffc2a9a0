// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/listening/import.hpp"

#include <set>
#include <sstream>
#include <utility>

#include <boost/asio/thread_pool.hpp>
#include <fmt/format.h>

#include "core/blocking.hpp"
#include "core/system_timers.hpp"
#include "rules/importing/merge.hpp"
#include "rules/importing/reader.hpp"
#include "views/folder_source.hpp"
#include "views/listening/routes.hpp"
#include "views/message_writer.hpp"
#include "views/shown_music.hpp"

namespace kadenza::views::listening {
namespace {

namespace importing = rules::importing;

void write_texts(JsonWriter& json, std::string_view name, const std::vector<std::string>& texts) {
  json.key(name).begin_array();
  for (const auto& text : texts) json.value(text);
  json.end_array();
}

std::string report_json(const importing::Report& report, importing::Source source,
                        const importing::MergeRequest& request) {
  JsonWriter json;
  json.begin_object()
      .member("source", to_string(source))
      .member("dry_run", request.dry_run)
      .member("on_behalf", request.on_behalf);
  json.member("tracks", report.tracks).member("matched", report.matched);
  json.member("playlists", report.playlists).member("smart_playlists", report.smart_playlists);
  json.member("stars", report.stars).member("ratings", report.ratings).member("plays", report.plays);
  json.member("play_counts", report.play_counts).member("dates_added", report.dates_added);
  json.member("bookmarks", report.bookmarks).member("radio_stations", report.radio_stations);
  json.member("unmatched_count", report.unmatched_count).member("ambiguous_count", report.ambiguous_count);
  write_texts(json, "unknown_codes", report.unknown_codes);
  write_texts(json, "unmatched", report.unmatched);
  json.key("ambiguous").begin_array();
  for (const auto& one : report.ambiguous) {
    write_texts(json.begin_object().member("name", one.name), "candidates", one.candidates);
    write_texts(json, "codes", one.codes);
    json.end_object();
  }
  json.end_array().key("skipped").begin_array();
  for (const auto& one : report.skipped) {
    json.begin_object().member("name", one.name).member("reason", one.reason);
    if (!one.name.id().empty()) json.member("name_id", one.name.id());
    write_message(json, one.reason).end_object();
  }
  json.end_array();
  if (request.dry_run) {
    json.key("hash_wanted").begin_array();
    for (const auto index : report.hash_wanted) json.value(index);
    json.end_array();
  }
  return json.end_object().take();
}

/// On a thread of its own: it takes seconds, and other connections share this one.
core::Task<core::Result<importing::History>> read_upload(Body body, std::string name) {
  boost::asio::thread_pool thread(1);
  const boost::asio::any_io_executor executor = thread.get_executor();
  co_return co_await core::run_on(executor,
                                  [&body, &name] { return importing::read_history(body.bytes, name); });
}

core::Result<bool> import_flag(Request& request, std::string_view name) {
  const auto value = request.parameter(name).value_or("false");
  if (value == "true" || value == "false") return value == "true";
  return core::fail(core::Errc::kInvalidArgument,
                    fmt::format("The parameter {} must be true or false.", name));
}

core::Result<importing::Choices> import_choices(Request& request) {
  const auto codes_in = [&request](std::string_view name) {
    std::set<std::string, std::less<>> codes;
    std::istringstream list{std::string(request.parameter(name).value_or(""))};
    for (std::string code; std::getline(list, code, ',');) codes.insert(code);
    return codes;
  };
  importing::Choices choices{codes_in("accept"), codes_in("refuse")};
  for (const auto& code : choices.accepted) {
    if (!choices.refused.contains(code)) continue;
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("import_choice_conflict", "“{}” cannot be both accepted and refused.", code));
  }
  return choices;
}

Reply import_for(Environment& environment, Request& request, core::Principal who) {
  KADENZA_CO_TRY(const bool dry_run, import_flag(request, "dry_run"));
  KADENZA_CO_TRY(const bool restore, import_flag(request, "restore"));
  KADENZA_CO_TRY(auto choices, import_choices(request));
  KADENZA_CO_TRY(auto body, co_await read_body(environment, request, importing::kImportBytesMax));
  const auto turn = co_await environment.budgets.imports.acquire(environment.options.timeouts.call);
  if (!turn) co_return std::unexpected(overloaded());
  std::string name(request.parameter("name").value_or(""));
  KADENZA_CO_TRY(auto history, co_await read_upload(std::move(body), std::move(name)));
  KADENZA_CO_TRY_VOID(co_await import_hidden(environment, who, history.hidden, dry_run));
  auto matcher = song_matcher(environment);
  const auto source = history.source;
  auto& listeners = *environment.listeners;
  auto& journal = dynamic_cast<importing::Journal&>(listeners);  // it is stored with the other personal data
  core::SystemTimers timers;
  const bool on_behalf = who.key() != caller(request).key();
  const importing::MergeRequest merging{std::move(who), environment.clock,  timers,   dry_run,
                                        restore,        std::move(choices), on_behalf};
  KADENZA_CO_TRY(const auto report,
                 co_await importing::merge(std::move(history), matcher, listeners, journal, merging));
  co_return json_response(report_json(report, source, merging));
}

Reply import_own(Environment& environment, Request& request) {
  co_return co_await import_for(environment, request, caller(request));
}

Reply import_for_user(Environment& environment, Request& request) {
  KADENZA_CO_TRY(auto user, environment.accounts.principal_of(request.argument));
  user.receipt = caller(request).receipt;
  co_return co_await import_for(environment, request, std::move(user));
}

}  // namespace

importing::Matcher song_matcher(Environment& environment) {
  importing::Matcher::Sources sources{environment.library,
                                      [&environment] { return step_deadline(environment); }};
  if (FolderSource* folders = environment.folders)
    sources.song_files = [folders] { return folders->song_files(); };
  return importing::Matcher(std::move(sources));
}

std::vector<Route> import_routes() {
  return {
      {http::verb::post,
       "/api/v1/me/import",
       Access::kLogIn,
       handle<import_own>,
       {"dry_run", "name", "restore", "accept", "refuse"}},
      {http::verb::post,
       "/api/v1/users/{name}/import",
       Access::kAdmin,
       handle<import_for_user>,
       {"dry_run", "restore", "accept", "refuse"}},
  };
}

}  // namespace kadenza::views::listening
