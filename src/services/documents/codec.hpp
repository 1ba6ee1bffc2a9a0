// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/error.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::documents {

/// A document as bytes (docs/formats/document.md): equal documents have equal bytes.
std::string encode(const Document& document);
/// kCorrupted with what is wrong.
core::Result<Document> decode(std::string_view bytes);

/// kTooLarge if an edit took a document from `before` to more than kDocumentBytesMax. One that merging has
/// made larger may still shrink.
core::Result<void> check_growth(std::size_t before, std::size_t after);

}  // namespace kadenza::services::documents
