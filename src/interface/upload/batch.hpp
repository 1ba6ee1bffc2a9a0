// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <span>

#include "core/error.hpp"
#include "core/task.hpp"
#include "interface/console.hpp"
#include "interface/upload/folder_scan.hpp"
#include "interface/upload/report.hpp"
#include "middleware/client.hpp"
#include "middleware/token_store.hpp"

/// Uploads the files that a scan found. A plain upload sends one batch, and `--watch` sends one for each scan
/// with changes. A batch skips files that the UploadCache knows and the node confirms, and plans and sends
/// the rest.
namespace kadenza::interface {

struct UploadOptions;

/// Files to send in parallel. Owns nothing that it refers to.
struct UploadBatch {
  middleware::Client& client;
  const middleware::TokenStore& tokens;
  const UploadOptions& options;
  Console& console;
  UploadReport& report;
  std::span<const UploadFile> files;
  std::span<const UploadFile> sidecars;
  /// Optional. Files for which it is false only serve as the context of their folder.
  std::function<bool(const UploadFile&)> is_selected{};
  /// Optional. Called just before a file is opened; false leaves it without an outcome.
  std::function<bool(const UploadFile&)> may_send{};
  /// Optional. Called once for each file with an outcome; the error is null unless the file was refused.
  std::function<void(const UploadFile&, const core::Error*)> on_outcome{};
};

/// Plans the files folder by folder, sends them on the client's thread, shows progress and records the
/// outcomes in the report. Fails at the first error that the remaining files would also get: no node, no
/// login, no space.
core::Task<core::Result<void>> send_batch(const UploadBatch& batch);

}  // namespace kadenza::interface
