// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <utility>

#include <boost/asio/post.hpp>

#include "services/listeners/fields.hpp"
#include "services/listeners/store.hpp"
#include "services/notices/hub.hpp"

namespace kadenza::services::notices {

/// A Store that announces the edits of playlists and of what users are playing, which polls can watch.
/// Thread-safe; what it is given must outlive it.
class AnnouncingStore final : public listeners::Store {
 public:
  AnnouncingStore(Store& store, Hub& hub) : store_(store), hub_(hub) {}

  core::Task<core::Result<Read>> read(std::string name, core::Deadline deadline) override {
    return store_.read(std::move(name), deadline);
  }
  core::Task<core::Result<listeners::Document>> edit(std::string name, Change change,
                                                     core::Deadline deadline) override {
    auto edited = co_await store_.edit(name, std::move(change), deadline);
    if (edited) announce(std::move(name));
    co_return edited;
  }
  core::Task<core::Result<Read>> edit_available(std::string name, Change change, Fallback fallback,
                                                core::Deadline deadline) override {
    auto edited = co_await store_.edit_available(name, std::move(change), std::move(fallback), deadline);
    if (edited) announce(std::move(name));
    co_return edited;
  }
  core::Task<bool> back_up(std::string name, core::Deadline deadline) override {
    return store_.back_up(std::move(name), deadline);
  }

 private:
  void announce(std::string name) {
    if (name != listeners::kNowPlaying && !name.starts_with(listeners::kPlaylistPrefix)) return;
    boost::asio::post(hub_.strand(), [&hub = hub_, changed = std::move(name)] { hub.announce(changed); });
  }

  Store& store_;
  Hub& hub_;
};

}  // namespace kadenza::services::notices
