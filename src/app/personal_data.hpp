// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "core/accounts.hpp"
#include "distributed/documents/replicated_store.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"

namespace kadenza::app {

/// Builds and owns the core::Listeners service (playlists, stars, plays) and its store. The data is kept in
/// the cluster's documents, or in `local` if `replicated` is null. The referenced objects must outlive it.
class PersonalData {
 public:
  PersonalData(distributed::documents::Documents* replicated, services::documents::DocumentStore& local,
               core::MusicLibrary& library, const core::Accounts& accounts, const core::Clock& clock,
               std::function<core::FeatureLevel()> feature_level, boost::asio::any_io_executor blocking)
      : store_(open_store(replicated, local, clock)),
        listeners_({*store_, library, clock, random_,
                    [&accounts](std::string_view user) { return accounts.principal_of(user); },
                    std::move(feature_level), std::move(blocking)}) {}

  core::Listeners& listeners() { return listeners_; }
  services::listeners::Store& store() { return *store_; }

 private:
  std::unique_ptr<services::listeners::Store> open_store(distributed::documents::Documents* replicated,
                                                         services::documents::DocumentStore& local,
                                                         const core::Clock& clock) {
    if (replicated != nullptr) return std::make_unique<distributed::documents::ReplicatedStore>(*replicated);
    return std::make_unique<services::listeners::LocalStore>(local, clock, random_.next());
  }

  distributed::rpc::SecureRandom random_;
  std::unique_ptr<services::listeners::Store> store_;
  services::listeners::StoredListeners listeners_;
};

}  // namespace kadenza::app
