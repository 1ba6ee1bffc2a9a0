// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/scrobble_command.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/message_ids.hpp"
#include "core/message_json.hpp"
#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"
#include "interface/listening/requests.hpp"
#include "interface/secret_input.hpp"

namespace kadenza::interface {
namespace {

struct ScrobbleOptions {
  std::string service;
  std::optional<std::string> url, approval_url, api_key, contact;
  bool from_stdin = false;
};

/// One run of a scrobble command.
class ScrobbleCommand {
 public:
  using Done = core::Task<core::Result<void>>;
  using Step = Done (ScrobbleCommand::*)(middleware::Client&);

  ScrobbleCommand(const CommandLine& line, const ScrobbleOptions& options, Console& console)
      : line_(line), options_(options), console_(console) {}

  ExitCode run(Step step) {
    const auto ended = run_writing_client(
        line_.client, console_, [this, step](middleware::Client& client) { return (this->*step)(client); });
    return ended ? ExitCode::kOk : failed(console_, ended.error(), line_.client.json);
  }

  Done status(middleware::Client& client) {
    KADENZA_CO_TRY(const auto answer, co_await call(client, Verb::get, "/api/v1/scrobbling", std::string()));
    if (print_json(answer)) co_return core::Result<void>();
    for (const auto& item : core::json_items(answer, "items")) print_status(item);
    co_return core::Result<void>();
  }

  Done connect(middleware::Client& client) {
    KADENZA_CO_TRY(const auto all, co_await call(client, Verb::get, "/api/v1/scrobbling", std::string()));
    boost::json::object body;
    for (const auto& item : core::json_items(all, "items")) {
      if (core::json_text(item, "service") == options_.service) body["url"] = core::json_text(item, "url");
    }
    core::Result<boost::json::value> connected;
    if (options_.service == "lastfm") {
      connected = co_await approve(client, body);
    } else {
      const auto prompt = trf("User token for {}: ", printable(core::json_text(body, "url")));
      KADENZA_CO_TRY(body["token"], read_secret(prompt));
      connected = co_await call(client, Verb::put, connection_path(), boost::json::serialize(body));
    }
    if (!connected) co_return std::unexpected(connected.error());
    if (!print_json(*connected)) print_status(*connected);
    co_return core::Result<void>();
  }

  Done disconnect(middleware::Client& client) {
    KADENZA_CO_TRY(const auto answer, co_await call(client, Verb::delete_, connection_path(), std::string()));
    if (!print_json(answer))
      console_.out << tr("Disconnected. Plays that were waiting are discarded.") << '\n';
    co_return core::Result<void>();
  }

  Done configure(middleware::Client& client) {
    boost::json::object body;
    if (options_.url) body["url"] = valid_utf8(*options_.url);
    if (options_.approval_url) body["approval_url"] = valid_utf8(*options_.approval_url);
    if (options_.contact) body["contact"] = valid_utf8(*options_.contact);
    if (options_.api_key) {
      body["api_key"] = valid_utf8(*options_.api_key);
      body["api_secret"] = "";
      if (!options_.api_key->empty()) {
        KADENZA_CO_TRY(body["api_secret"], read_secret(tr("Shared secret of the API key: ")));
      }
    }
    const std::string path = "/api/v1/scrobbling-services/" + options_.service;
    KADENZA_CO_TRY(const auto answer, co_await call(client, Verb::patch, path, boost::json::serialize(body)));
    if (print_json(answer)) co_return core::Result<void>();
    console_.out << printable(core::json_text(answer, "name")) << ": "
                 << printable(core::json_text(answer, "url")) << '\n';
    if (const auto contact = core::json_text(answer, "contact"); !contact.empty())
      console_.out << "  " << trf("Contact: {}", printable(contact)) << '\n';
    if (const auto* has_key = answer.get_object().if_contains("has_api_key")) {
      console_.out << "  " << trf("Approval page: {}", printable(core::json_text(answer, "approval_url")))
                   << "\n  " << (*has_key == true ? tr("The API key is set.") : tr("No API key is set."))
                   << '\n';
    }
    co_return core::Result<void>();
  }

 private:
  using Verb = boost::beast::http::verb;
  static constexpr std::size_t kAnswerBytesMax = 64U << 10U;
  static constexpr std::chrono::seconds kApprovalPoll{3};
  static constexpr int kApprovalPolls = 100;

  std::string connection_path() const { return "/api/v1/scrobbling/" + options_.service; }

  static core::Task<core::Result<boost::json::value>> call(middleware::Client& client, Verb method,
                                                           std::string path, std::string json) {
    middleware::Request request(method, path);
    middleware::TextBody body(std::move(json));
    if (body.size() > 0) {
      request.body = &body;
      request.head.set(boost::beast::http::field::content_type, "application/json");
    }
    KADENZA_CO_TRY(auto response, co_await client.send(request));
    if (response.status() >= 400) {
      KADENZA_CO_TRY(auto problem, co_await middleware::read_problem(response));
      co_return std::unexpected(std::move(problem));
    }
    KADENZA_CO_TRY(const auto text, co_await response.read_all(kAnswerBytesMax));
    co_return parse_response_json(text.empty() ? std::string_view("{}") : text);
  }

  core::Task<core::Result<boost::json::value>> approve(middleware::Client& client, boost::json::object body) {
    const std::string path = connection_path() + "/approval";
    KADENZA_CO_TRY(const auto approval, co_await call(client, Verb::post, path, std::string()));
    console_.err << tr("Open this link and allow access. Waiting up to five minutes.") << "\n  "
                 << printable(core::json_text(approval, "url")) << std::endl;
    body["token"] = core::json_text(approval, "token");
    const auto executor = co_await boost::asio::this_coro::executor;
    boost::asio::steady_timer timer(executor);
    for (int poll = 1;; ++poll) {
      timer.expires_after(kApprovalPoll);
      co_await timer.async_wait(boost::asio::use_awaitable);
      auto connected = co_await call(client, Verb::put, connection_path(), boost::json::serialize(body));
      if (connected || !connected.error().detail.is(core::message_ids::kLastfmNotApproved) ||
          poll == kApprovalPolls)
        co_return connected;
    }
  }

  core::Result<std::string> read_secret(std::string_view prompt) {
    core::Result<std::string> secret =
        options_.from_stdin
            ? secret_from_stdin()
            : ask_secret(console_, prompt, tr("There is no terminal to prompt at; use --stdin."));
    if (secret) *secret = valid_utf8(*secret);
    return secret;
  }

  bool print_json(const boost::json::value& answer) {
    if (line_.client.json) console_.out << boost::json::serialize(answer) << '\n';
    return line_.client.json;
  }

  void print_status(const boost::json::value& item) {
    const auto state = core::json_text(item, "state");
    const auto user = printable(core::json_text(item, "user"));
    std::string summary = tr("not connected");
    if (state == "connected")
      summary = user.empty() ? std::string(tr("connected")) : trf("connected as {}", user);
    if (state == "needs_reconnect")
      summary = trf("paused; run: kadenza scrobble connect {}", printable(core::json_text(item, "service")));
    console_.out << printable(core::json_text(item, "name")) << ": " << summary << '\n';
    const auto detail = [this](const std::string& text) { console_.out << "  " << printable(text) << '\n'; };
    const auto& problem = core::json_member(item, "problem");
    if (problem.is_object()) detail(translated(core::message_in(problem)));
    if (const auto count = core::json_number(item, "waiting"); count > 0)
      detail(trf("Plays waiting on this node: {}", count));
    if (const auto time = core::json_text(item, "retry_at"); !time.empty())
      detail(trf("Next attempt: {}", time));
    if (const auto time = core::json_text(item, "last_sent"); !time.empty())
      detail(trf("Last sent: {}", time));
    if (const auto count = core::json_number(item, "discarded"); count > 0)
      detail(trf("Plays refused or dropped: {}", count));
    if (const auto count = core::json_number(item, "set_aside"); count > 0)
      detail(trf("Plays set aside and retried every hour: {}", count));
    for (const auto& failure : core::json_items(item, "failures"))
      detail(translated(core::message_in(failure)));
  }

  const CommandLine& line_;
  const ScrobbleOptions& options_;
  Console& console_;
};

}  // namespace

void add_scrobble_command(CommandLine& line) {
  const auto options = std::make_shared<ScrobbleOptions>();
  auto* scrobble = line.app.add_subcommand("scrobble", tr("Send your plays to ListenBrainz or Last.fm"));
  scrobble->require_subcommand(1);
  scrobble->footer(
      tr("Examples:\n"
         "  kadenza scrobble connect listenbrainz\n"
         "  kadenza scrobble configure lastfm --api-key KEY"));
  const auto add = [&](const char* name, const char* help, ScrobbleCommand::Step step) {
    auto* command = scrobble->add_subcommand(name, help);
    line.add_client_options(*command);
    line.on_run(*command, [&line, options, step](Console& console) {
      return ScrobbleCommand(line, *options, console).run(step);
    });
    if (step != &ScrobbleCommand::status) {
      command->add_option("SERVICE", options->service, tr("listenbrainz or lastfm"))
          ->check(CLI::IsMember({"listenbrainz", "lastfm"}))
          ->required();
    }
    return command;
  };
  add("status", tr("Show your connections and the plays that are waiting"), &ScrobbleCommand::status);
  add("connect", tr("Connect your account at a service"), &ScrobbleCommand::connect)
      ->add_flag("--stdin", options->from_stdin, tr("Read the ListenBrainz token from standard input"));
  add("disconnect", tr("Stop sending plays and delete the token"), &ScrobbleCommand::disconnect);

  auto* configure =
      add("configure", tr("Show or change a service's settings (admin)"), &ScrobbleCommand::configure);
  configure->footer(
      tr("An empty value restores the default. After a new URL or API key, users must connect again."));
  const auto setting = [&](const char* name, std::optional<std::string>& value, const char* help,
                           const char* type) {
    configure
        ->add_option_function<std::string>(
            name, [&value](const std::string& given) { value = given; }, help)
        ->type_name(type);
  };
  setting("--url", options->url, tr("Base URL of the service's API"), "URL");
  setting("--contact", options->contact, tr("Email address or URL at which ListenBrainz can reach you"),
          tr("TEXT"));
  setting("--approval-url", options->approval_url, tr("Page on which Last.fm users allow access"), "URL");
  setting("--api-key", options->api_key, tr("Last.fm API key; prompts for its secret"), tr("TEXT"));
  configure->add_flag("--stdin", options->from_stdin, tr("Read the secret from standard input"));
}

}  // namespace kadenza::interface
