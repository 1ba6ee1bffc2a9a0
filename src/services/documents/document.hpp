// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/ids.hpp"
#include "services/crdt/add_wins_set.hpp"
#include "services/crdt/causal_context.hpp"
#include "services/crdt/counter.hpp"
#include "services/crdt/lww_map.hpp"
#include "services/crdt/ordered_list.hpp"
#include "services/crdt/stamp.hpp"

namespace kadenza::services::documents {

/// The next stamp of whoever writes; each one is later than the ones before.
using NextStamp = std::function<crdt::Stamp()>;

/// No edit makes a document's live_bytes() grow past this.
inline constexpr std::size_t kDocumentBytesMax = 1u << 20;
/// Room for merging concurrent edits of a full document. It travels in one message.
inline constexpr std::size_t kMergedBytesMax = 7u << 19;
/// Of the tombstones of one document's fields: enough for deleting all of a full document.
inline constexpr std::size_t kTombstoneBytesMax = kDocumentBytesMax;
/// Writers of a set or list whose additions have all been removed; their entries are its tombstones.
inline constexpr std::size_t kPastWritersMax = 8192;
/// Of `Document::writes`. Forgetting one is harmless: that writer takes a new name.
inline constexpr std::size_t kRecentWritersMax = 256;

/// SHA-256 of "kadenza document " and the name: where it is placed.
core::DocumentId document_id(std::string_view name);

/// Something that listeners change: a playlist, a user's favourites, his plays of a month. It has one part of
/// each kind of replicated data; a playlist uses fields and items, favourites are members, plays are
/// counters. Merging is commutative, associative and idempotent, since that of every part is. Whole states
/// are merged, never parts of them. Pure; one owner.
struct Document {
  using Counters = std::map<std::string, crdt::Counter, std::less<>>;

  crdt::LwwMap fields;
  crdt::AddWinsSet members;
  Counters counters;
  crdt::OrderedList items;
  /// Of each writer, its last write: a writer whose last write is not here must not write on top of it.
  crdt::CausalContext writes;
  /// Final: it wins over every other change, and nothing of the parts is kept.
  std::optional<crdt::Stamp> removed;
  /// Protobuf fields of a newer version, one encoded occurrence each. They merge as a grow-only set.
  std::set<std::string> unknown_fields;

  /// True when it brought anything.
  bool merge(const Document& other);
  void remove(crdt::Stamp stamp);
  crdt::Stamp newest() const;
  /// About its encoded size without tombstones and past writers.
  std::size_t live_bytes() const;
  /// Drops the oldest tombstones and past writers beyond their limits, so that they cannot make it too large
  /// to send. Age alone never drops one, and the removal of the whole document stays for ever.
  void bound_history();

  friend bool operator==(const Document&, const Document&) = default;
};

}  // namespace kadenza::services::documents
