// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <stop_token>

#include "core/error.hpp"
#include "core/song.hpp"
#include "services/catalogue/database.hpp"

/// Detects corruption in library.db and repairs single catalogue rows. Calls block.
namespace kadenza::services::catalogue {

/// Looks for damage that only a rebuild fixes: pages, indexes, schema and sums. kCorrupted says what was
/// found; other errors say nothing about the file. Reads the whole database; thread-safe.
core::Result<void> check_structure(const Database& database, std::stop_token stop = {});

struct RowRepairs {
  std::size_t repaired = 0;
  std::size_t unrepaired = 0;  ///< left for anti-entropy to fetch
};
using SongSource = std::function<std::optional<core::Song>(const core::SongId&)>;

/// Overwrites corrupt catalogue rows with the song's record or else with what `backup` has. Thread-safe.
core::Result<RowRepairs> repair_rows(Database& database, const SongSource& backup);

}  // namespace kadenza::services::catalogue
