// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "services/crdt/stamp.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::documents {

/// Applies `change` as `writer`, whose earlier writes `document` must include, and returns the stamp that
/// `Document::writes` now has for it. The new writes win a merge against everything in `document`, whatever
/// `now` is, and Document::newest() grows. Errors: those of `change`, and kTooLarge if live data grows past
/// kDocumentBytesMax or decode() would refuse an entry; `document` must then be thrown away. Pure.
core::Result<crdt::Stamp> apply_edit(
    Document& document, const std::function<core::Result<void>(Document&, const NextStamp&)>& change,
    crdt::Writer writer, core::WallTime now);

}  // namespace kadenza::services::documents
