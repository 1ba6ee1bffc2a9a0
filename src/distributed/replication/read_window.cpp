// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/replication/read_window.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include <boost/asio/experimental/concurrent_channel.hpp>
#include <boost/asio/this_coro.hpp>

#include "core/await_tuple.hpp"
#include "distributed/peers/peers.hpp"

namespace kadenza::distributed::replication {
namespace {

/// Copies may add one base delay of queueing, within these bounds.
constexpr core::Duration kQueueDelayMin = std::chrono::milliseconds(150);
constexpr core::Duration kQueueDelayMax = std::chrono::milliseconds(500);
constexpr std::uint64_t kReadsPerWindow = 4;
/// Two of the smallest reads share 0.5 Mbit/s within this time. Beyond it, other traffic needs the link.
constexpr core::Duration kCongestedDelay = std::chrono::milliseconds(600);
constexpr int kBackoffFactor = 8;
constexpr core::Duration kBackoffMax = std::chrono::seconds(2);

}  // namespace

/// A position in the queue, for as long as it lives.
class ReadWindow::Waiter {
 public:
  Waiter(std::shared_ptr<ReadWindow> window, const boost::asio::any_io_executor& executor)
      : window_(std::move(window)), woken_(executor, 1) {
    const std::lock_guard lock(window_->mutex_);
    window_->waiters_.push_back(this);
    window_->wake_next();
  }
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  ~Waiter() {
    const std::lock_guard lock(window_->mutex_);
    std::erase(window_->waiters_, this);
    window_->wake_next();
  }

  void wake() { woken_.try_send(boost::system::error_code()); }
  core::Task<void> wait() {
    const auto [cancelled] = co_await woken_.async_receive(core::kAwaitTuple);
    if (cancelled) throw boost::system::system_error(boost::asio::error::operation_aborted);
  }

 private:
  const std::shared_ptr<ReadWindow> window_;
  boost::asio::experimental::concurrent_channel<void(boost::system::error_code)> woken_;
};

ReadWindow::Slot::Slot(std::shared_ptr<ReadWindow> window, std::uint64_t bytes, std::uint64_t delivered)
    : window_(std::move(window)), bytes_(bytes), delivered_before_(delivered) {}

ReadWindow::Slot::~Slot() {
  const std::lock_guard lock(window_->mutex_);
  window_->in_use_ -= bytes_;
  window_->wake_next();
}

core::Duration ReadWindow::Slot::delivered(std::uint64_t bytes, core::Duration elapsed) {
  auto& window = *window_;
  const std::lock_guard lock(window.mutex_);
  elapsed = std::max<core::Duration>(elapsed, std::chrono::microseconds(1));
  window.delivered_ += bytes;
  window.base_delay_ = std::min(window.base_delay_, elapsed);
  const std::chrono::duration<double> target =
      window.base_delay_ + std::clamp(window.base_delay_, kQueueDelayMin, kQueueDelayMax);
  const auto meanwhile = static_cast<double>(window.delivered_ - delivered_before_);
  const auto fitting = static_cast<std::uint64_t>(meanwhile * (target / elapsed));
  // Changes are gradual: traffic shapers let a first burst pass at full speed, and one lost packet delays
  // a whole window.
  const auto limit =
      elapsed > target
          ? std::clamp(fitting, window.limit_ - std::min(window.limit_, bytes) / 2, window.limit_)
          : std::clamp(fitting, window.limit_, window.limit_ + 3 * bytes);
  window.limit_ = std::clamp(limit, kBytesMin, kBytesMax);
  window.wake_next();
  if (elapsed <= target || window.limit_ > kBytesMin) return {};
  return std::clamp(kBackoffFactor * (elapsed - kCongestedDelay), core::Duration(), kBackoffMax);
}

void ReadWindow::Slot::timed_out() {
  const std::lock_guard lock(window_->mutex_);
  window_->limit_ = kBytesMin;
}

core::Task<std::unique_ptr<ReadWindow::Slot>> ReadWindow::acquire(std::uint64_t wanted) {
  if (auto slot = try_acquire(wanted)) co_return slot;
  const auto executor = co_await boost::asio::this_coro::executor;
  Waiter waiter(shared_from_this(), executor);
  co_await waiter.wait();
  const std::lock_guard lock(mutex_);
  co_return grant(wanted);
}

std::unique_ptr<ReadWindow::Slot> ReadWindow::try_acquire(std::uint64_t wanted) {
  const std::lock_guard lock(mutex_);
  return waiters_.empty() && in_use_ < limit_ ? grant(wanted) : nullptr;
}

std::unique_ptr<ReadWindow::Slot> ReadWindow::grant(std::uint64_t wanted) {
  const auto share = std::bit_floor(limit_ / kReadsPerWindow);
  const auto bytes = std::min(wanted, std::clamp<std::uint64_t>(share, kBytesMin, peers::kPieceBytes));
  in_use_ += bytes;
  return std::make_unique<Slot>(shared_from_this(), bytes, delivered_);
}

void ReadWindow::wake_next() {
  if (!waiters_.empty() && in_use_ < limit_) waiters_.front()->wake();
}

}  // namespace kadenza::distributed::replication
