// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "core/sound.hpp"
#include "services/library/analysis/derived_database.hpp"

namespace kadenza::services::library {

/// The sound vectors of the whole cluster's songs, as a log that other nodes read from a cursor. The first
/// vector of a key stays; only an empty one is replaced. An error is a miss. Thread-safe; calls block unless
/// noted.
class SoundStore {
 public:
  struct Row {
    core::SoundKey key = 0;
    core::SoundVector vector;
  };
  struct Cursor {
    std::uint64_t log = 0;  ///< random for each file, so that the readers of a deleted one start again
    std::uint64_t row = 0;
    friend bool operator==(const Cursor&, const Cursor&) = default;
  };
  struct Page {
    std::vector<Row> rows;
    Cursor next;
  };
  static constexpr std::size_t kPageRows = 1000;

  explicit SoundStore(const std::filesystem::path& directory);

  /// None if the recording has not been analysed.
  std::optional<core::SoundVector> find(core::SoundKey key);
  /// The same for each key, in one transaction.
  std::vector<std::optional<core::SoundVector>> find_all(const std::vector<core::SoundKey>& keys);
  bool put(const Row& row);
  /// Fewer than kPageRows: the end.
  Page read(Cursor after);
  Cursor end();

  /// How far this node has read the log of `peer`.
  Cursor cursor_of(const core::NodeId& peer);
  /// Skips vectors of a wrong size.
  bool put_from(const core::NodeId& peer, const Page& page);

  /// Asks for an exchange with the neighbours, as every new row does. These two do not block.
  void request_exchange() noexcept { exchange_requested_ = true; }
  bool take_request() noexcept { return exchange_requested_.exchange(false); }

 private:
  void insert(catalogue::Connection& connection, const Row& row);

  DerivedDatabase database_;
  std::atomic<bool> exchange_requested_ = false;
};

}  // namespace kadenza::services::library
