// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/document.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/sha256.hpp"
#include "services/crdt/codec.hpp"

namespace kadenza::services::documents {
namespace {

// What the encoding adds to names and values, at least.
constexpr std::size_t kEncodedFieldBytes = 22;
constexpr std::size_t kEncodedItemBytes = 40;
constexpr std::size_t kEncodedSumBytes = 13;

void bound_tombstones(crdt::LwwMap& fields) {
  std::vector<std::pair<crdt::Stamp, std::string_view>> tombstones;
  std::size_t bytes = 0;
  for (const auto& [name, entry] : fields.entries()) {
    if (entry.value) continue;
    tombstones.emplace_back(entry.stamp, name);
    bytes += kEncodedFieldBytes + name.size();
  }
  const auto fits = [&] {
    return bytes <= kTombstoneBytesMax && fields.entries().size() <= crdt::kEntriesMax;
  };
  if (fits()) return;
  std::ranges::sort(tombstones);
  for (const auto& [stamp, name] : tombstones) {
    if (fits()) return;
    bytes -= kEncodedFieldBytes + name.size();
    fields.drop(name);
  }
}

}  // namespace

core::DocumentId document_id(std::string_view name) {
  core::Sha256 hash;
  return {hash.update("kadenza document ").update(name).finish().bytes};
}

bool Document::merge(const Document& other) {
  if (removed || other.removed) {
    const auto before = removed;
    remove(std::max(removed.value_or(crdt::Stamp{}), other.removed.value_or(crdt::Stamp{})));
    return removed != before;
  }
  bool changed = fields.merge(other.fields);
  changed |= members.merge(other.members);
  for (const auto& [name, theirs] : other.counters) {
    const auto [mine, added] = counters.try_emplace(name);
    changed |= mine->second.merge(theirs) || added;
  }
  changed |= items.merge(other.items);
  changed |= writes.merge(other.writes);
  for (const auto& field : other.unknown_fields) changed |= unknown_fields.insert(field).second;
  return changed;
}

void Document::remove(crdt::Stamp stamp) {
  *this = {};
  removed = stamp;
}

crdt::Stamp Document::newest() const {
  if (removed) return *removed;
  auto newest = std::max({fields.newest(), members.newest(), items.newest()});
  for (const auto& [writer, time] : writes.times()) newest = std::max(newest, crdt::Stamp{time, writer});
  return newest;
}

std::size_t Document::live_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [name, entry] : fields.entries()) {
    if (entry.value) bytes += kEncodedFieldBytes + name.size() + entry.value->size();
  }
  for (const auto& [name, dots] : members.elements()) bytes += kEncodedFieldBytes + name.size();
  for (const auto& [name, counter] : counters)
    bytes += name.size() + kEncodedSumBytes * counter.by_writer().size();
  for (const auto& [id, item] : items.items())
    bytes += kEncodedItemBytes + item.value.size() + item.position.size();
  for (const auto& field : unknown_fields) bytes += field.size();
  return bytes;
}

void Document::bound_history() {
  bound_tombstones(fields);
  members.forget_writers_beyond(kPastWritersMax);
  items.forget_writers_beyond(kPastWritersMax);
  writes.keep_latest(kRecentWritersMax, {});
}

}  // namespace kadenza::services::documents
