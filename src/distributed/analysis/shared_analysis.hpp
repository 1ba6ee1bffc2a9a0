// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/streaming/remote_songs.hpp"
#include "services/library/analyser.hpp"
#include "services/library/analysis/analysis_peers.hpp"

namespace kadenza::distributed {

/// Lets one node analyse a song for all: the first in its preference list that is online and has the
/// file, with its source node moved to the front. Nodes that disagree about that only decode twice.
/// Thread-safe. What the parts refer to outlives it, and it must live until the analyser and the RPC server
/// have stopped.
class SharedAnalysis final : public services::library::AnalysisPeers {
 public:
  struct Parts {
    services::library::Analyser& analyser;
    placement::Directory& directory;
    peers::Peers& peers;  ///< not observed by the directory: a slow decode does not make a node silent
    const core::Clock& clock;
    std::function<cluster::Settings()> settings;
    streaming::RemoteSongs& remote_songs;
  };
  explicit SharedAnalysis(Parts parts) : parts_(std::move(parts)) {}

  void serve(peers::Handlers& handlers);

  core::Task<std::optional<core::DerivedFacts>> delegate(const core::Song& song) override;
  core::Task<std::optional<core::DerivedFacts>> find(const core::Song& song,
                                                     std::optional<core::Digest> recording) override;
  core::Task<std::optional<core::SoundVector>> sound(const core::Song& song) override;
  core::Task<std::optional<core::SeekTable>> seek_table(const core::Song& song,
                                                        core::Deadline deadline) override;

 private:
  /// In the order of their turns; may include this node.
  core::Task<std::vector<kademlia::Contact>> nodes_of(const core::Song& song);
  core::Task<std::optional<core::DerivedFacts>> request(const core::Song& song,
                                                        std::optional<core::Digest> recording, bool compute);

  const Parts parts_;
};

}  // namespace kadenza::distributed
