// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/change_signal.hpp"

namespace kadenza::services::notices {

/// Wakes only the coroutines that wait for what has changed, so that other waiting polls cost nothing. A
/// topic is any text. On one strand; must outlive its subscriptions.
class Topics {
  using Subscribers = std::multimap<std::string, core::ChangeSignal*, std::less<>>;

 public:
  class Subscription {
   public:
    Subscription(Topics& topics, const std::vector<std::string>& names)
        : topics_(topics), signal_(topics.strand_, topics.timers_) {
      for (const auto& name : names) entries_.push_back(topics_.subscribers_.emplace(name, &signal_));
    }
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    ~Subscription() {
      for (const auto entry : entries_) topics_.subscribers_.erase(entry);
    }

    /// Resumes at the next change, or at `until`.
    core::Task<void> wait(core::Instant until) { return signal_.wait(signal_.count(), until); }

   private:
    Topics& topics_;
    core::ChangeSignal signal_;
    std::vector<Subscribers::iterator> entries_;
  };

  Topics(boost::asio::any_io_executor strand, core::Timers& timers)
      : strand_(std::move(strand)), timers_(timers) {}

  void wake(std::string_view name) {
    for (auto [entry, end] = subscribers_.equal_range(name); entry != end; ++entry) entry->second->raise();
  }
  void wake_all() {
    for (const auto& [name, signal] : subscribers_) signal->raise();
  }

 private:
  boost::asio::any_io_executor strand_;
  core::Timers& timers_;
  Subscribers subscribers_;
};

}  // namespace kadenza::services::notices
