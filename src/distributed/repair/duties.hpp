// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/cluster/settings.hpp"
#include "distributed/placement/directory.hpp"
#include "distributed/placement/partition.hpp"

namespace kadenza::distributed::repair {

/// Who shall hold the songs of one partition, as this node sees it now.
struct Duty {
  /// The first R of the order; silent ones keep their place for the grace period. When fewer than W of them
  /// live, the next live ones as well, at once: one more loss could be the last. Then the extra replicas.
  std::vector<core::NodeId> keepers;
  /// The keepers that are only there for their zone or uptime. They count towards neither R nor W.
  std::vector<core::NodeId> extras;
  /// The extras for which no node has room. It would be in vain to compare songs with them.
  std::vector<core::NodeId> full_extras;
  /// The first live keeper: the others compare with it, and it with them.
  std::optional<core::NodeId> driver;
  std::size_t silent = 0;  ///< keepers, other than extras, that do not answer

  bool keeps(const core::NodeId& node) const;
  bool is_extra(const core::NodeId& node) const;
  /// Whether it is a keeper that the others compare with. One that is not has to offer what it holds.
  bool is_compared(const core::NodeId& node) const;
  /// The number of keepers without the extras.
  std::size_t replicas() const { return keepers.size() - extras.size(); }
  /// Whether these two compare the partition with each other.
  bool pairs(const core::NodeId& a, const core::NodeId& b) const;

  friend auto operator<=>(const Duty&, const Duty&) = default;
};

/// Pure. Whoever leaves is passed over, and so are those in `without`: they have no room.
Duty duty_of(const placement::Order& order, const cluster::LiveSettings& settings,
             const std::vector<core::NodeId>& without = {});

/// The duties of all partitions that this node has songs of, computed from the directory every now and then.
/// Thread-safe.
class Duties {
 public:
  using Map = std::unordered_map<core::NodeId, const Duty*>;  ///< by the key of the partition
  using Partitions = std::vector<placement::Partition>;

  /// Documents do not count towards a node's capacity, so a full node takes them.
  enum class Of : std::uint8_t { kSongs, kDocuments };

  /// `directory` outlives it.
  Duties(placement::Directory& directory, cluster::LiveSettings settings, Of stored = Of::kSongs)
      : directory_(directory), settings_(std::move(settings)), stored_(stored) {}

  /// Computes them anew for these partitions, in ascending order. Takes about 5 µs for each in a network of
  /// 20, and lets others run in between.
  core::Task<void> renew(std::vector<placement::Partition> partitions, core::Deadline deadline);

  /// As last computed; never null.
  std::shared_ptr<const Map> current() const;
  /// The partitions that this node and the other compare with each other, as last computed, in ascending
  /// order; never null.
  std::shared_ptr<const Partitions> shared_with(const core::NodeId& other) const;

 private:
  struct View {
    std::set<Duty>
        distinct;  ///< which `duties` points to: a few nodes have few, for any number of partitions
    Map duties;
    std::unordered_map<core::NodeId, Partitions> shared;  ///< with each of the others
  };
  void add(View& view, const placement::Partition& partition, Duty duty) const;
  std::shared_ptr<const View> view() const;

  placement::Directory& directory_;
  const cluster::LiveSettings settings_;
  const Of stored_;
  mutable std::mutex mutex_;  // guards the one below
  std::shared_ptr<const View> view_ = std::make_shared<const View>();
};

}  // namespace kadenza::distributed::repair
