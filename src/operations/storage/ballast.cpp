// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/storage/ballast.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <system_error>
#include <utility>

#include <fcntl.h>

#include "core/log.hpp"
#include "core/unique_fd.hpp"

namespace kadenza::operations {
namespace {

constexpr const char* kBallastName = "ballast";
constexpr std::chrono::seconds kBallastInterval{2};

std::uintmax_t ballast_bytes(const std::filesystem::space_info& space) {
  return std::min<std::uintmax_t>(space.capacity / 12, 16 << 20);
}

bool is_nearly_full(const std::filesystem::space_info& space) {
  return space.available < ballast_bytes(space) / 2;
}

}  // namespace

void Ballast::make_room(const std::filesystem::path& data) {
  std::error_code error;
  const auto space = std::filesystem::space(data, error);
  if (error || !is_nearly_full(space) || !exists(data / "library.db", error)) return;
  core::log::warn("the disk of {} is full; deleting the ballast and the caches to start", data.string());
  for (const char* name : {kBallastName, "cache", "transcodes"}) remove_all(data / name, error);
}

Ballast::Ballast(std::filesystem::path data) : data_(std::move(data)) {
  adjust();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void Ballast::run(const std::stop_token& stop) const {
  std::mutex mutex;
  std::condition_variable_any stopped;
  std::unique_lock lock(mutex);
  while (!stopped.wait_for(lock, stop, kBallastInterval, [&stop] { return stop.stop_requested(); })) adjust();
}

void Ballast::adjust() const {
  std::error_code error;
  const auto space = std::filesystem::space(data_, error);
  if (error) return;
  const auto path = data_ / kBallastName;
  const auto wanted = ballast_bytes(space);
  auto size = file_size(path, error);
  if (error) size = 0;
  if (is_nearly_full(space) && size > wanted / 2) {
    resize_file(path, wanted / 2, error);
    core::log::warn("the disk of {} is full; released {} bytes of ballast", data_.string(),
                    size - wanted / 2);
  } else if (size < wanted && space.available >= 2 * wanted) {
    const core::UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (file) (void)::posix_fallocate(file.get(), 0, static_cast<off_t>(wanted));
  }
}

}  // namespace kadenza::operations
