// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/network.hpp"
#include "core/random.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "distributed/catch_up/catch_up_state.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/documents/copies.hpp"
#include "distributed/documents/document_handoff.hpp"
#include "distributed/kademlia/contact.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/peers/peers.hpp"
#include "distributed/peers/refusal_log.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/repair/comparison.hpp"
#include "distributed/repair/duties.hpp"
#include "distributed/repair/hand_over.hpp"
#include "distributed/repair/occasions.hpp"
#include "distributed/repair/promises.hpp"

namespace kadenza::v1 {
class CompareDocumentsReply;
class CompareDocumentsRequest;
class MergeDocumentReply;
class MergeDocumentRequest;
class ReadDocumentReply;
class ReadDocumentRequest;
}  // namespace kadenza::v1

namespace kadenza::distributed::documents {

/// Keeps documents on as many nodes as shall hold them, by the trees, duties and promises with which songs
/// are kept (docs/design/replication.md): what the other holders have is merged, what others shall hold is
/// handed over and let go of when R of them have promised to keep it. Also this node's side of the others'
/// calls.
///
/// Lives until stop() has answered. Served methods and state() on any thread; all else on a strand of its
/// own.
class DocumentRepair {
 public:
  /// All outlive it.
  struct Parts {
    placement::Directory& directory;
    peers::Peers& peers;
    Copies& copies;
    const core::Clock& clock;
    core::Timers& timers;
    core::Random& random;  ///< used on the strand only
    boost::asio::any_io_executor executor;
    cluster::LiveSettings settings;
    repair::Schedule schedule;
    std::function<bool(const core::DocumentId&)> is_synchronised;  ///< as in Documents
    CatchUpState& catch_up;
  };
  explicit DocumentRepair(Parts parts);
  DocumentRepair(const DocumentRepair&) = delete;
  DocumentRepair& operator=(const DocumentRepair&) = delete;

  void add_methods(peers::Handlers& handlers);
  void start();
  core::Task<void> stop() { return background_.stop(); }

  core::DocumentsState state() const;
  /// For request_round() and is_complete().
  repair::Occasions& occasions() noexcept { return occasions_; }

 private:
  using Held = repair::HeldCopy;
  /// The outcome of a round of handoff.
  struct Handoff {
    repair::Summary held;  ///< all copies, when it began
    std::uint64_t surplus = 0;
    std::uint64_t safe = 0;  ///< copies with R leases, while this node drains
  };

  core::Task<core::Result<v1::ReadDocumentReply>> serve_read(v1::ReadDocumentRequest request);
  core::Task<core::Result<v1::MergeDocumentReply>> serve_merge(v1::MergeDocumentRequest request,
                                                               core::Deadline deadline);
  core::Task<core::Result<v1::CompareDocumentsReply>> serve_compare(peers::Caller caller,
                                                                    v1::CompareDocumentsRequest request);

  /// Merges another node's state. kInvalidArgument if it is malformed.
  core::Task<core::Result<repair::RowVersion>> merge(core::DocumentId id, const std::string& state);

  core::Task<void> run();
  core::Task<bool> compare_with(std::vector<kademlia::Contact> others);
  core::Task<bool> compare_with(kademlia::Contact other);
  core::Task<core::Result<bool>> fetch(kademlia::Contact source, Held theirs);
  core::Task<bool> hand_over();
  core::Task<repair::Duty> duty_for(core::DocumentId id, core::Deadline deadline);

  const Parts parts_;
  repair::Duties duties_;
  repair::Promises promises_;
  DocumentHandoff handoff_source_;
  repair::HandOver hand_over_;
  repair::Occasions occasions_;
  peers::RefusalLog refusals_{parts_.clock};
  core::Background background_;
  std::atomic<std::uint64_t> merged_{0};
  mutable std::mutex mutex_;  // guards the one below
  Handoff last_handoff_;
};

}  // namespace kadenza::distributed::documents
