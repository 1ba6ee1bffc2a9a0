// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/listeners.hpp"
#include "core/music_library.hpp"
#include "core/timers.hpp"
#include "rules/ingest/media_reader.hpp"
#include "services/folders/restore/deferred_files.hpp"
#include "services/library/referenced_songs.hpp"
#include "services/listeners/store.hpp"

namespace kadenza::services::folders {

class Journals;

/// The services, executors and settings shared by all library folders of a node. FolderService owns the
/// Context, but not the services that it refers to: they must live until FolderService::stop() has completed.
struct Context {
  core::MusicLibrary& library;
  library::ReferencedSongs& referenced_songs;
  rules::ingest::MediaReader& media;
  listeners::Store& documents;
  core::Listeners& listeners;
  const core::Accounts& accounts;
  const core::Clock& clock;
  core::Timers& timers;
  boost::asio::any_io_executor strand;    ///< owns the state of the service and of every folder
  boost::asio::any_io_executor blocking;  ///< for the data folder
  boost::asio::any_io_executor disk;      ///< for the library folders, so that a hung mount stalls only scans
  std::filesystem::path directory;        ///< of the registry and the scan caches
  std::vector<std::string> private_directories;  ///< canonical paths of the data and audio folders
  std::string node;                              ///< this node's name
  std::optional<std::chrono::seconds> scan_every;
  /// How many passes the library's scrub has finished. Never blocks.
  std::function<std::uint64_t()> scrub_passes = [] { return std::uint64_t{0}; };
  /// The core::owner_key() of every account.
  std::function<std::vector<std::string>()> users = [] { return std::vector<std::string>(); };
  /// Clears this node's caches of a row's file. Blocking.
  std::function<void(const core::Song& row)> evict = [](const core::Song&) {};
  std::function<std::string()> first_admin;  ///< a core::owner_key(); empty if the node knows none yet
  /// Called when the listed files that this node stores have their holds, so that the trash may expire.
  std::function<void()> on_held = [] {};
  /// kUnavailable while a new or restored node may not know which songs its files became.
  std::function<core::Task<core::Result<void>>()> check_caught_up = []() -> core::Task<core::Result<void>> {
    co_return core::Result<void>();
  };
  /// Fails on a node that was removed from its cluster. Never blocks.
  std::function<core::Result<void>()> check_writable = [] { return core::Result<void>(); };
  /// The other members' copies of a document; complete if a majority answered. Empty on a standalone node.
  std::function<core::Task<listeners::Store::Read>(std::string name, core::Deadline)> read_majority = {};
  /// The names of the cluster's members.
  std::function<std::map<core::NodeId, std::string>()> members = [] {
    return std::map<core::NodeId, std::string>();
  };
  std::shared_ptr<DeferredFiles> deferred_files = std::make_shared<DeferredFiles>();
  std::optional<core::NodeId> self = {};  ///< none on a standalone node
  bool notifies = false;                  ///< the setting serve.notify has a URL
  Journals* journals = nullptr;           ///< null on a standalone node

  core::Deadline deadline() const { return clock.now() + std::chrono::minutes(2); }
};

}  // namespace kadenza::services::folders
