// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "distributed/crdt.hpp"
#include "services/documents/codec.hpp"
#include "services/documents/document.hpp"

/// Documents are defined in the Services layer, because a standalone node has them too.
namespace kadenza::distributed::documents {

// NOLINTBEGIN(misc-unused-using-decls)
using services::documents::decode;
using services::documents::Document;
using services::documents::document_id;
using services::documents::encode;
using services::documents::kDocumentBytesMax;
using services::documents::kMergedBytesMax;
using services::documents::kRemovalsKept;
using services::documents::NextStamp;
// NOLINTEND(misc-unused-using-decls)

}  // namespace kadenza::distributed::documents
