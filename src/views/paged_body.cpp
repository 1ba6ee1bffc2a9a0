// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/paged_body.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "core/audio_stream.hpp"

namespace kadenza::views {
namespace {

constexpr std::size_t kBuiltAtOnceBytes = 8U << 20U;

class PagedStream final : public core::AudioStream {
 public:
  PagedStream(std::string first, NextPage next) : page_(std::move(first)), next_(std::move(next)) {}

  core::Task<core::Result<std::size_t>> read(std::span<std::uint8_t> out, core::Deadline) override {
    while (sent_ == page_.size() && more_) {
      page_.clear();
      sent_ = 0;
      KADENZA_CO_TRY(more_, co_await next_(page_));
    }
    const auto size = std::min(out.size(), page_.size() - sent_);
    std::copy_n(page_.data() + sent_, size, out.data());
    sent_ += size;
    co_return size;
  }

 private:
  std::string page_;
  std::size_t sent_ = 0;
  NextPage next_;
  bool more_ = true;
};

}  // namespace

core::Task<core::Result<Response>> with_paged_body(Environment& environment, Response response,
                                                   NextPage next) {
  std::string body;
  bool more = true;
  while (more && body.size() < kBuiltAtOnceBytes) {
    KADENZA_CO_TRY(more, co_await next(body));
  }
  if (!more) {
    response.body = std::move(body);
    co_return response;
  }
  auto& budget = environment.budgets.for_response(body.size());
  auto permit = budget.try_acquire(std::min(body.size(), budget.capacity()));
  if (!permit) co_return std::unexpected(overloaded());
  response.held = std::make_shared<core::Semaphore::Permit>(std::move(*permit));
  response.body = StreamBody{std::make_unique<PagedStream>(std::move(body), std::move(next)), kUnknownLength};
  co_return response;
}

}  // namespace kadenza::views
