// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Logs the session changes made since the cluster document was last saved to a file beside it, so that a
/// login does not rewrite the document. `document` is the document's path. Blocking; one caller at a time.
namespace kadenza::services::accounts {

/// True once the delta is durable. False when the journal is full or the disk fails: save the document then.
bool append_to_journal(const std::string& document, std::string_view delta);
/// The deltas up to the first torn one.
std::vector<std::string> read_journal(const std::string& document);
/// Call after saving the document. Replaying a journal that survives this does no harm.
void clear_journal(const std::string& document);

}  // namespace kadenza::services::accounts
