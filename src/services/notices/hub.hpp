// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/strand.hpp>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "core/timers.hpp"
#include "services/notices/device_list.hpp"
#include "services/notices/topics.hpp"

namespace kadenza::services::notices {

/// Where the changes that polls wait for come together: those made on this node, and the notices of other
/// nodes. Nothing here is stored. It is set up before the node serves, and then used only on strand(). The
/// clock and the timers must outlive it.
class Hub {
 public:
  /// The other nodes. Notices may be lost.
  class Cluster {
   public:
    virtual ~Cluster() = default;
    /// Subscribes this node to notices for a while. After an idle time, waits briefly for the session clock
    /// and the other nodes' devices.
    virtual core::Task<void> activate() = 0;
    virtual core::WallTime session_time() const = 0;
    virtual void announce(const std::string& document) = 0;
    virtual void announce(const ListedDevice& device) = 0;
  };

  Hub(const boost::asio::any_io_executor& executor, const core::Clock& clock, core::Timers& timers)
      : strand_(boost::asio::make_strand(executor)),
        clock_(clock),
        topics_(strand_, timers),
        devices_(topics_, [this](const ListedDevice& device) {
          if (cluster_ != nullptr) cluster_->announce(device);
        }) {}

  /// A standalone node has none. It must stay valid while the strand runs.
  void connect(Cluster& cluster) { cluster_ = &cluster; }
  void on_document(std::function<void(const std::string&)> changed) { on_document_ = std::move(changed); }

  const boost::asio::any_io_executor& strand() const noexcept { return strand_; }
  Topics& topics() noexcept { return topics_; }
  DeviceList& devices() noexcept { return devices_; }

  core::Task<void> activate() {
    if (cluster_ != nullptr) co_await cluster_->activate();
  }
  core::WallTime session_time() const {
    return cluster_ != nullptr ? cluster_->session_time() : clock_.wall_now();
  }

  /// This node has edited the document.
  void announce(const std::string& document) {
    if (cluster_ != nullptr) cluster_->announce(document);
    receive(document);
  }
  /// Another node has.
  void receive(const std::string& document) {
    if (on_document_) on_document_(document);
  }

 private:
  const boost::asio::any_io_executor strand_;
  const core::Clock& clock_;
  Cluster* cluster_ = nullptr;
  std::function<void(const std::string&)> on_document_;
  Topics topics_;
  DeviceList devices_;
};

}  // namespace kadenza::services::notices
