// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "core/accounts.hpp"
#include "core/system_timers.hpp"
#include "distributed/documents/replicated_store.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "services/listening/sessions.hpp"
#include "services/notices/announcing_store.hpp"

namespace kadenza::app {

/// Builds and owns the core::Listeners service (playlists, stars, plays), the listening sessions and their
/// store. The data is kept in the cluster's documents, or in `local` if `replicated` is null. The referenced
/// objects must outlive it.
class PersonalData {
 public:
  PersonalData(distributed::documents::Documents* replicated, services::documents::DocumentStore& local,
               core::MusicLibrary& library, const core::Accounts& accounts, const core::Clock& clock,
               const boost::asio::any_io_executor& io, boost::asio::any_io_executor blocking)
      : store_(open_store(replicated, local, clock)),
        hub_(io, clock, timers_),
        announcing_(*store_, hub_),
        sessions_({*store_, hub_, library, clock, timers_, random_.next(),
                   [&accounts](std::string_view user) { return accounts.principal_of(user); }}),
        listeners_({announcing_, library, clock, random_,
                    [&accounts](std::string_view user) { return accounts.principal_of(user); },
                    std::move(blocking)}) {}

  services::listeners::StoredListeners& listeners() { return listeners_; }
  services::listeners::Store& store() { return *store_; }
  services::notices::Hub& hub() { return hub_; }
  services::listening::Sessions& sessions() { return sessions_; }

 private:
  std::unique_ptr<services::listeners::Store> open_store(distributed::documents::Documents* replicated,
                                                         services::documents::DocumentStore& local,
                                                         const core::Clock& clock) {
    if (replicated != nullptr) return std::make_unique<distributed::documents::ReplicatedStore>(*replicated);
    return std::make_unique<services::listeners::LocalStore>(local, clock, random_.next());
  }

  distributed::rpc::SecureRandom random_;
  std::unique_ptr<services::listeners::Store> store_;
  core::SystemTimers timers_;
  services::notices::Hub hub_;
  services::notices::AnnouncingStore announcing_;
  services::listening::Sessions sessions_;
  services::listeners::StoredListeners listeners_;
};

}  // namespace kadenza::app
