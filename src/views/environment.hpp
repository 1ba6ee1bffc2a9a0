// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/lru_cache.hpp"
#include "core/music_library.hpp"
#include "core/network.hpp"
#include "core/quota.hpp"
#include "views/admission/budgets.hpp"
#include "views/admission/connection_gate.hpp"
#include "views/admission/cover_loader.hpp"
#include "views/admission/visitors.hpp"
#include "views/http_options.hpp"
#include "views/metrics.hpp"
#include "views/site.hpp"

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

/// What every handler may use; owned by the server, lives as long as its connections. Thread-safe.
struct Environment {
  core::MusicLibrary& library;
  core::Accounts& accounts;
  core::Network* network;  ///< null = this node is alone
  Site site;
  std::function<std::string()> web_authority;        ///< may be null
  ProblemSource* problems;                           ///< likewise
  HealthSource* health;                              ///< likewise
  FolderSource* folders = nullptr;                   ///< likewise
  core::Users* users;                                ///< likewise
  core::Listeners* listeners;                        ///< likewise
  core::Recommendations* recommendations = nullptr;  ///< set with `listeners`
  core::MusicFilter* filter = nullptr;               ///< may be null
  core::Transcoder* transcoder;                      ///< likewise
  core::SeekTables* seek_tables;                     ///< likewise
  /// As in HttpDependencies.
  std::function<core::Task<core::Result<std::string>>(
      std::string name, std::optional<std::string> friend_name, std::chrono::seconds)>
      invite_node;
  rules::ingest::MediaReader* ingest;                        ///< likewise
  std::function<core::Result<void>()> write_check;           ///< likewise
  std::function<std::vector<std::string>()> announced_urls;  ///< likewise
  DomainSource* domain;                                      ///< likewise
  core::Scrobbling* scrobbling = nullptr;                    ///< likewise
  core::ListeningSessions* sessions = nullptr;               ///< likewise
  core::FetchedMetadata* metadata = nullptr;                 ///< likewise
  const core::Clock& clock;
  std::shared_ptr<spdlog::logger> access_log;
  HttpOptions options;
  Metrics metrics;
  std::atomic<bool> ready{false};
  std::atomic<bool> stopping{false};
  core::Quota uploads{options.limits.uploads};  ///< under way, by user
  Budgets budgets{options.limits};
  CoverLoader covers{library, clock, budgets};
  ConnectionGate gate{options.limits, options.trusted_proxies};
  Visitors visitors{options.limits, budgets};
  /// The songs that each app was not shown when it last read a playlist here. Apps remove entries by index.
  core::LruCache<std::string, std::vector<core::SongId>> hidden_from_apps{100'000};

  core::Result<void> check_writable() const { return write_check ? write_check() : core::Result<void>(); }
  bool is_cut_off() const { return network != nullptr && !network->has_quorum(); }
};

}  // namespace kadenza::views
