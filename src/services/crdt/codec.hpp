// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "services/crdt/add_wins_set.hpp"
#include "services/crdt/counter.hpp"
#include "services/crdt/final_map.hpp"
#include "services/crdt/lww_map.hpp"
#include "services/crdt/ordered_list.hpp"

/// States as bytes (proto/crdt.proto): equal states have equal bytes, and bytes are accepted in this one form
/// only.
namespace kadenza::services::crdt {

/// What decode() accepts; whoever writes keeps within these.
inline constexpr std::size_t kKeyBytesMax = 256;
inline constexpr std::size_t kValueBytesMax = 16u << 10;
/// Of an LwwMap, which holds the file list of a library folder: a path of 4,096 bytes with a song id, and the
/// entry of a CUE image (docs/design/decisions/folders.md).
inline constexpr std::size_t kFieldKeyBytesMax = 4096 + 128;
inline constexpr std::size_t kFieldValueBytesMax = 512U << 10U;
inline constexpr std::size_t kEntriesMax = 65'536;
inline constexpr std::size_t kWritersMax = 65'536;
inline constexpr std::size_t kStateBytesMax = 4u << 20;

std::string encode(const LwwMap& map);
std::string encode(const FinalMap& map);
std::string encode(const AddWinsSet& set);
std::string encode(const Counter& counter);
std::string encode(const OrderedList& list);

/// Whether the entries of the state are within the limits of decode().
bool fits(const LwwMap& map);
bool fits(const AddWinsSet& set);
bool fits(const OrderedList& list);

/// kCorrupted with what is wrong.
template <class State>
core::Result<State> decode(std::string_view bytes) = delete;
template <>
core::Result<LwwMap> decode(std::string_view bytes);
template <>
core::Result<FinalMap> decode(std::string_view bytes);
template <>
core::Result<AddWinsSet> decode(std::string_view bytes);
template <>
core::Result<Counter> decode(std::string_view bytes);
template <>
core::Result<OrderedList> decode(std::string_view bytes);

}  // namespace kadenza::services::crdt
