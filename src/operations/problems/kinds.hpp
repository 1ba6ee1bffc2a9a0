// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "operations/problems/finding.hpp"

/// The table of the kinds of problems (docs/guides/notifications.md). Pure.
namespace kadenza::operations {

/// The start of a problem's id. Stored, and part of the API.
std::string_view kind_name(ProblemKind kind);
/// kOther for an unknown name.
ProblemKind kind_named(std::string_view name);

/// How long the problem must last before the operator is told. None: it is only shown.
std::optional<core::Duration> alert_delay(const Finding& finding);

struct KindTexts {
  core::Message title, risk;
};
/// Empty for kOther.
KindTexts kind_texts(ProblemKind kind, const std::string& subject);
/// The one thing to do, in words: Finding::command is shown beside it. Empty if only the finding's detail can
/// say it.
core::Message kind_remedy(ProblemKind kind);

}  // namespace kadenza::operations
