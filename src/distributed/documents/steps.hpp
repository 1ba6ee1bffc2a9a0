// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/error.hpp"
#include "distributed/documents/document.hpp"
#include "services/crdt/stamp.hpp"

namespace kadenza::v1 {
class DocumentStep;
}

namespace kadenza::distributed::documents {

/// Carries out one step of proto/documents.proto. kInvalidArgument, kNotFound (an item to move, or one
/// to remove that this copy has never seen): the document may have changed, and is to be thrown away.
/// Removing something twice is no error.
core::Result<void> apply(const v1::DocumentStep& step, Document& document, const NextStamp& next);

/// How items are named to people: time and writer of the insertion, 32 hexadecimal digits.
std::string item_id(crdt::Stamp stamp);
core::Result<crdt::Stamp> parse_item_id(std::string_view text);

}  // namespace kadenza::distributed::documents
