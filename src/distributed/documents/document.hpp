// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "distributed/crdt.hpp"
#include "services/documents/codec.hpp"
#include "services/documents/document.hpp"
#include "services/documents/edit.hpp"

/// Imports the document types from `services`, where they are defined because standalone nodes use them too,
/// and adds the timeout and retry rules for transferring documents.
namespace kadenza::distributed::documents {

// NOLINTBEGIN(misc-unused-using-decls)
using services::documents::apply_edit;
using services::documents::decode;
using services::documents::Document;
using services::documents::document_id;
using services::documents::encode;
using services::documents::kDocumentBytesMax;
using services::documents::kMergedBytesMax;
using services::documents::NextStamp;
// NOLINTEND(misc-unused-using-decls)

/// The timeout of a transfer that no client waits for. It is enough on a link of 0.5 Mbit/s that eight
/// transfers share.
constexpr core::Duration transfer_timeout(std::uint64_t document_bytes) {
  constexpr std::uint64_t kBytesPerSecond = 7'000;
  return std::chrono::seconds(5 + document_bytes / kBytesPerSecond);
}

/// After this error, further transfers with the same node can wait for the next round.
inline bool is_unreachable(const core::Error& error) {
  return error.code == core::Errc::kUnavailable || error.code == core::Errc::kDeadlineExceeded;
}

}  // namespace kadenza::distributed::documents
