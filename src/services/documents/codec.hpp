// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/error.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::documents {

/// A document as bytes (docs/reference/formats/personal-data.md): equal documents have equal bytes.
std::string encode(const Document& document);
/// kCorrupted with what is wrong.
core::Result<Document> decode(std::string_view bytes);

}  // namespace kadenza::services::documents
