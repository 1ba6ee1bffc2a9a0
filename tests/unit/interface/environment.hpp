// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdlib>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "interface/run.hpp"
#include "rules/ingest/file_roles.hpp"
#include "support/scripted_server.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::interface {

/// Sets a variable of the environment for as long as it lives.
class Variable {
 public:
  Variable(std::string name, const std::string& value) : name_(std::move(name)) {
    if (const char* before = std::getenv(name_.c_str())) before_ = before;
    ::setenv(name_.c_str(), value.c_str(), 1);
  }
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;
  ~Variable() { before_ ? ::setenv(name_.c_str(), before_->c_str(), 1) : ::unsetenv(name_.c_str()); }

 private:
  std::string name_;
  std::optional<std::string> before_;
};

/// Finds nothing in any file. The body has a length of four bytes, a JSON header, and parts of the files.
inline std::string empty_findings(const std::string& body) {
  std::size_t length = 0;
  for (const char byte : body.substr(0, 4)) length = 256 * length + static_cast<unsigned char>(byte);
  const auto count = boost::json::parse(body.substr(4, length)).at("files").as_array().size();
  boost::json::object answer;
  answer["files"] = boost::json::array(count, boost::json::object());
  return boost::json::serialize(answer);
}

/// Plans each audio file as it is.
inline std::string plain_plan(const std::string& body) {
  const auto files = boost::json::parse(body).at("files").as_array();
  boost::json::array songs;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (rules::ingest::role_of(files[i].at("path").as_string()) == rules::ingest::FileRole::kAudio)
      songs.push_back(boost::json::object{{"file", i}});
  }
  boost::json::object answer;
  answer["songs"] = std::move(songs);
  return boost::json::serialize(answer);
}

/// Answers as a node without a network to what commands ask beside the person's question. It closes each
/// connection, because an upload plans on one while it sends on another, and the server takes one at a time.
inline testing::ScriptedServer::Script lone_node(
    std::function<std::string(const testing::SeenRequest&)> answer) {
  const auto respond = [answer = std::move(answer)](const testing::SeenRequest& request) {
    using testing::http_answer;
    if (request.has("/api/v1/uploads/inspect ")) return http_answer("200 OK", empty_findings(request.body));
    if (request.has("/api/v1/uploads/plan ")) return http_answer("200 OK", plain_plan(request.body));
    const bool unknown = request.has("/api/v1/network ") || request.has("/api/v1/uploads/");
    return unknown ? http_answer("404 Not Found", R"({"code":"not_found"})") : answer(request);
  };
  return [respond](testing::ScriptedServer::Socket& socket) {
    std::string rest;
    std::string response = respond(testing::read_request(socket, rest));
    testing::send_text(socket, response.insert(response.find("\r\n"), "\r\nConnection: close"));
  };
}

/// What a run of the program wrote, and with what it ended.
struct Ended {
  int code = -1;
  std::string out, err;
};

/// Runs the command line in this process, with a configuration folder of its own.
class Program {
 public:
  Ended operator()(std::vector<std::string> arguments) {
    std::ostringstream out;
    std::ostringstream err;
    Console console{out, err};
    const Variable config("XDG_CONFIG_HOME", folder_.path().string());
    const Variable state("XDG_STATE_HOME", folder_.path().string());
    const auto serve = [this](const ServeOptions& options) {
      served = options;
      return 0;
    };
    const auto recover = [this](const RecoverRequest& request) -> core::Result<std::string> {
      recovered = request;
      return "an-id";
    };
    const int code = run(std::move(arguments), console,
                         {.version = "1.2.3", .serve = serve, .proxy = {}, .recover = recover});
    return {code, out.str(), err.str()};
  }
  const std::filesystem::path& folder() const { return folder_.path(); }

  std::optional<ServeOptions> served;
  std::optional<RecoverRequest> recovered;

 private:
  testing::TemporaryFolder folder_;
};

}  // namespace kadenza::interface
