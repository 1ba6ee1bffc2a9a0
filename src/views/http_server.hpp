// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/music_library.hpp"
#include "core/network.hpp"
#include "core/task.hpp"
#include "views/http_options.hpp"
#include "views/site.hpp"

namespace prometheus {
class Registry;
}

namespace spdlog {
class logger;
}

namespace kadenza::core {
class FetchedMetadata;
class Listeners;
class MusicFilter;
class Recommendations;
class ListeningSessions;
class Scrobbling;
class SeekTables;
class Transcoder;
class Users;
}  // namespace kadenza::core

namespace kadenza::rules::ingest {
class MediaReader;
}

namespace kadenza::views {

class DomainSource;
class FolderSource;
class HealthSource;
class ProblemSource;

/// What the server speaks to. The references outlive the server and every thread of its executor.
struct HttpDependencies {
  core::MusicLibrary& library;
  core::Accounts& accounts;
  const core::Clock& clock;
  std::shared_ptr<prometheus::Registry> metrics;  ///< shared with whoever else measures; never null
  std::shared_ptr<spdlog::logger> access_log;     ///< one line a request, tokens redacted; null = none
  core::Network* network = nullptr;               ///< null = this node is alone
  Site site;                                      ///< the web player; empty = none
  /// The authority that listeners install, in PEM form, for GET /ca.pem; null or empty text = none.
  std::function<std::string()> web_authority;
  ProblemSource* problems = nullptr;                 ///< null = none
  HealthSource* health = nullptr;                    ///< null = none
  FolderSource* folders = nullptr;                   ///< null = none
  core::Users* users = nullptr;                      ///< null = no user management
  core::Listeners* listeners = nullptr;              ///< null = no personal data
  core::Recommendations* recommendations = nullptr;  ///< needed with `listeners`
  core::MusicFilter* filter = nullptr;               ///< null = all music is shown
  core::Transcoder* transcoder = nullptr;            ///< null = no transcoding
  core::SeekTables* seek_tables = nullptr;           ///< null = no song has one
  /// Creates a join token and returns the JSON of POST /api/v1/network/invitations; null = standalone.
  std::function<core::Task<core::Result<std::string>>(
      std::string name, std::optional<std::string> friend_name, std::chrono::seconds)>
      invite_node;
  rules::ingest::MediaReader* ingest = nullptr;        ///< null = no folder rules
  std::function<core::Result<void>()> check_writable;  ///< why changes are refused; may be null
  /// Where listeners are told to reach this node; may be null.
  std::function<std::vector<std::string>()> announced_urls;
  DomainSource* domain = nullptr;               ///< null = standalone
  core::Scrobbling* scrobbling = nullptr;       ///< null = plays are not forwarded
  core::ListeningSessions* sessions = nullptr;  ///< null = their routes answer 503
  core::FetchedMetadata* metadata = nullptr;    ///< null = off
};

/// An address that really is listened on (`port` is never 0), and its URL without a path.
struct BoundAddress {
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;

  std::string url() const;  ///< "http://127.0.0.1:4747", "https://[::1]:4747"
};

/// The HTTP side of a node: REST under /api/v1 (docs/openapi.yaml), health, metrics and the web player. One
/// coroutine for each connection, which stays on the loop that accepted it. `loops` are io_contexts'
/// executors, each run by one thread and no more, until stop() has answered. All members are thread-safe.
class HttpServer {
 public:
  HttpServer(std::vector<boost::asio::any_io_executor> loops, HttpDependencies dependencies,
             HttpOptions options);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  /// Nothing of the server may be running any more: stop() has answered, or its io_context is stopped.
  ~HttpServer();

  /// Takes the addresses; who connects waits for start(). On an error (address in use, bad certificate)
  /// nothing is left open.
  core::Result<void> listen();
  std::vector<BoundAddress> addresses() const;
  /// Begins to answer. Once, after listen().
  void start();

  /// What /readyz says; HttpOptions::ready from start() on unless set otherwise, false once stop() began.
  void set_ready(bool ready);

  /// Reads the certificate and key again; new connections use them. On an error the old ones stay.
  core::Result<void> reload_tls();

  /// Stops accepting, closes idle connections, lets requests under way finish, and cuts off what is left
  /// after HttpTimeouts::shutdown.
  core::Task<void> stop();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::views
