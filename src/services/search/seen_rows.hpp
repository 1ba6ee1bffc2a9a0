// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "core/lru_cache.hpp"
#include "services/catalogue/catalogue.hpp"
#include "services/search/scoring.hpp"

namespace kadenza::services::search {

inline SearchedRow searched(const catalogue::Row<core::Artist>& row) {
  return searched(row.item, row.newest);
}
template <class T>
SearchedRow searched(const catalogue::Row<T>& row) {
  return searched(row.item);
}

/// A row of the catalogue, cut into words.
template <class T>
struct SeenRow {
  explicit SeenRow(catalogue::Row<T> read) : row(std::move(read)), words(searched(row)) {}
  SeenRow(const SeenRow&) = delete;  // `words` points into `row`
  SeenRow& operator=(const SeenRow&) = delete;

  const catalogue::Row<T> row;
  const SearchedRow words;
};
template <class T>
using SeenList = std::vector<std::shared_ptr<const SeenRow<T>>>;

/// The rows that searches found lately. While somebody types, the same ones come again and again, and to read
/// them and cut them into words is a third of a search. What was read before the last write is not used.
/// Thread-safe; reads block on the disk. `catalogue` must outlive it.
class SeenRows {
 public:
  struct Rows {
    SeenList<core::Song> songs;
    SeenList<core::Album> albums;
    SeenList<core::Artist> artists;
  };

  explicit SeenRows(const catalogue::Catalogue& catalogue) : catalogue_(catalogue) {}

  /// As Catalogue::rows().
  core::Result<Rows> at(std::span<const catalogue::Position> songs,
                        std::span<const catalogue::Position> albums,
                        std::span<const catalogue::Position> artists);
  /// The same by id.
  core::Result<Rows> with_ids(const core::LookupRequest& ids);

 private:
  /// Rows by the number of writes before they were read, and their position. The capacities count ordinary
  /// rows, of about 1.3 KB each.
  template <class T>
  using Kept = core::LruCache<std::uint64_t, std::shared_ptr<const SeenRow<T>>>;

  const catalogue::Catalogue& catalogue_;
  Kept<core::Song> songs_{8192};
  Kept<core::Album> albums_{2048};
  Kept<core::Artist> artists_{2048};
};

}  // namespace kadenza::services::search
