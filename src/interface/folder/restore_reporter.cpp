// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/folder/restore_reporter.hpp"

#include <algorithm>
#include <utility>

#include "core/json_getters.hpp"
#include "interface/node_socket.hpp"

namespace kadenza::interface {

std::uint64_t RestoreReporter::batch_bytes(std::uint64_t total) {
  constexpr std::uint64_t kBytesMax = 128U << 20U, kBatchesMin = 50;
  return std::min(kBytesMax, total / kBatchesMin);
}

void RestoreReporter::add(const boost::json::value& entry, bool written) {
  constexpr std::size_t kPathBytesMax = 64U << 10U;  // well within a request of the control socket
  constexpr auto kPeriod = std::chrono::seconds(30);
  const std::scoped_lock lock(mutex_);
  const auto& path = batch_.paths.emplace_back(core::json_text(entry, "path_base32"));
  const auto size = core::json_number(entry, "size");
  const bool has_spare_copy = core::json_flag(entry, "spare_copy");
  batch_.path_bytes += path.get_string().size();
  batch_.has_spare_copies = batch_.has_spare_copies || has_spare_copy;
  if (written || has_spare_copy) batch_.file_bytes += size;
  if (written) written_ += size;
  if (written_ == 0) writing_since_ = Clock::now();  // a resumed restore first checks what is there
  if (batch_.file_bytes > batch_bytes(total_) || batch_.path_bytes > kPathBytesMax ||
      Clock::now() > batch_.began + kPeriod)
    send();
}

void RestoreReporter::flush() {
  const std::scoped_lock lock(mutex_);
  send();
}

void RestoreReporter::send() {
  const auto left = total_ - std::min(total_, written_);
  const std::chrono::duration<double> taken = Clock::now() - writing_since_;
  const double seconds =
      written_ == 0 ? 0 : 1 + taken.count() * static_cast<double>(left) / static_cast<double>(written_);
  (void)ask_node(options_.data, "restore.advance",
                 {{"folder", options_.folder},
                  {"written", std::move(batch_.paths)},
                  {"release_copies", batch_.has_spare_copies},
                  {"bytes_left", left},
                  {"seconds_left", static_cast<std::uint64_t>(seconds)}});
  batch_ = {};
}

}  // namespace kadenza::interface
