// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/error.hpp"
#include "core/health.hpp"
#include "core/task.hpp"
#include "services/library/row_store.hpp"
#include "services/library/song_store.hpp"

/// Builds the library health report by comparing the catalogue with the files that each node has. It repairs
/// nothing. Stores passed by reference must outlive the call.
namespace kadenza::services::library {

inline constexpr std::size_t kMissingNamesMax = 10'000;
inline constexpr std::size_t kOnlyHereNamesMax = 100;

struct NodeInventory {
  core::NodeHealth node;  ///< without its numbers of songs and files
  Inventory copies;
  Inventory by_reference = {};  ///< those of `copies` that are only files in a library folder
  Inventory offline = {};       ///< those of `by_reference` that cannot be read now
  std::string disk_id = {};     ///< of its audio, as core::disk_id(); empty if unknown
};
using ListNodes = std::function<core::Task<std::vector<NodeInventory>>()>;

/// The status, disk and copies of this node. The caller fills in the node's identity.
core::Task<NodeInventory> own_inventory(SongStore& songs);

/// Checks every catalogue row against the nodes' copies. `list_nodes` is called after the rows were read, so
/// that a song that is uploaded meanwhile does not seem lost. Fails only if the catalogue cannot be read.
core::Task<core::Result<core::LibraryHealth>> check_health(RowStore& rows, std::uint32_t replicas,
                                                           ListNodes list_nodes,
                                                           boost::asio::any_io_executor blocking);

}  // namespace kadenza::services::library
