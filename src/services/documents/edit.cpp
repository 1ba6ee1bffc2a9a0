// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/edit.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/message.hpp"
#include "core/planted_bugs.hpp"
#include "services/crdt/codec.hpp"

namespace kadenza::services::documents {
namespace {

/// An edit's stamps follow `newest`. When that came from a wrong clock, the fields that the edit wrote go
/// back to the true time, as far as the values that they replace allow. Otherwise no later write that has not
/// seen them could win.
void restamp_fields(crdt::LwwMap& fields, const crdt::LwwMap& before, crdt::Stamp newest, crdt::Writer writer,
                    core::WallTime now) {
  auto entries = fields.entries();
  std::vector<crdt::Stamp*> written;
  crdt::Stamp replaced;
  for (auto& [name, entry] : entries) {
    if (entry.stamp.writer != writer || entry.stamp.time <= newest.time) continue;
    written.push_back(&entry.stamp);
    const auto old = before.entries().find(name);
    if (old != before.entries().end()) replaced = std::max(replaced, old->second.stamp);
  }
  if (core::planted(core::PlantedBug::kStampFromClockAlone)) replaced = {};
  // One stamp for all, so that fields written together win or lose together.
  for (auto* stamp : written) *stamp = crdt::next_stamp(now, writer, newest, replaced);
  fields = crdt::LwwMap(std::move(entries));
}

/// A state that decode() refuses would reach no other node, and be lost here at the next read.
bool is_readable(const Document& document) {
  const auto name_fits = [](const auto& counter) { return counter.first.size() <= crdt::kKeyBytesMax; };
  return crdt::fits(document.fields) && crdt::fits(document.members) && crdt::fits(document.items) &&
         std::ranges::all_of(document.counters, name_fits);
}

}  // namespace

core::Result<crdt::Stamp> apply_edit(
    Document& document, const std::function<core::Result<void>(Document&, const NextStamp&)>& change,
    crdt::Writer writer, core::WallTime now) {
  const auto bytes_before = document.live_bytes();
  const auto newest = document.newest();
  std::optional<crdt::LwwMap> fields_before;
  if (crdt::is_ahead(newest, now)) fields_before = document.fields;

  auto last = newest;
  const NextStamp next = [&] { return last = crdt::next_stamp(now, writer, last, last); };
  KADENZA_TRY_VOID(change(document, next));
  if (document.removed) return last;
  if (fields_before) restamp_fields(document.fields, *fields_before, newest, writer, now);
  document.writes.add(next());
  document.bound_history();

  if (!is_readable(document)) {
    return core::fail(
        core::Errc::kTooLarge,
        core::message("document_entry_too_large",
                      "a name or value is too long for a document, or it has too many entries"));
  }
  // A document that merging has made too large may still shrink.
  if (document.live_bytes() <= std::max(bytes_before, kDocumentBytesMax)) return last;
  return core::fail(core::Errc::kTooLarge,
                    core::message("document_too_large", "the document would exceed the limit of {} bytes",
                                  kDocumentBytesMax));
}

}  // namespace kadenza::services::documents
