// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/successor.hpp"

#include <system_error>

#include "core/replace_file.hpp"

namespace kadenza::operations {
namespace {

constexpr const char* kSuccessorFile = "folders/successor";

}  // namespace

core::Result<void> mark_as_successor(const std::filesystem::path& data) {
  const auto file = data / kSuccessorFile;
  std::error_code reported_by_the_write;
  // The membership is saved next, which also makes the new directory durable.
  std::filesystem::create_directory(file.parent_path(), reported_by_the_write);
  return core::replace_file(file, "", 0600);
}

bool is_marked_as_successor(const std::filesystem::path& data) {
  std::error_code unknown;
  return exists(data / kSuccessorFile, unknown);
}

}  // namespace kadenza::operations
