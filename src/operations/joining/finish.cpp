// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/joining/finish.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "distributed/catalogue/member_rows.hpp"
#include "distributed/cluster/joined_accounts.hpp"
#include "distributed/documents/document.hpp"
#include "distributed/documents/methods.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "interface/join_view.hpp"
#include "operations/cluster_access.hpp"
#include "operations/joining/pending.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/folders/registry.hpp"
#include "services/library/local_library.hpp"
#include "services/library/local_replication.hpp"
#include "services/listeners/erased_accounts.hpp"
#include "services/listeners/foreign_documents.hpp"
#include "services/listeners/local_store.hpp"
#include "services/scrobbling/queue.hpp"

namespace kadenza::operations {
namespace {

using core::Result;
using core::Task;

Task<Result<std::vector<core::Song>>> no_cluster_rows(std::vector<core::SongId> /*ids*/) {
  co_return std::vector<core::Song>();
}

struct LibraryImport {
  const std::filesystem::path& data;
  services::library::LocalLibrary& library;
  ClusterAccess& cluster;
  const core::Clock& clock;
  const PendingJoin& join;
  std::function<std::string(const std::string&)> new_key;

  Task<Result<void>> songs() const {
    services::library::LocalReplication alone(library.songs(), clock);
    const services::library::Editing editing{library.songs(), library.rows(), alone, clock};
    Result<void> prepared = core::fail(core::Errc::kUnavailable);
    const auto members = cluster.known_contacts();  // the issuer first
    for (const auto& member : members) {
      auto rows = distributed::catalogue::rows_of_member(cluster.peers(), clock, member);
      prepared = co_await prepare_joined_rows(editing, std::move(rows), new_key);
      if (prepared) co_return prepared;
    }
    if (!join.needs_member) {
      services::library::ClusterRows none{no_cluster_rows, nullptr};
      co_return co_await prepare_joined_rows(editing, std::move(none), new_key);
    }
    co_return core::fail(
        prepared.error().code,
        core::message("join_unfinished",
                      "This node has joined, but could not compare its songs with a member's ({}). "
                      "Check that a member is running, then start this node again.",
                      prepared.error().detail));
  }

  Task<Result<void>> personal_data() const {
    services::listeners::MovedAccounts accounts;
    for (const auto& [key, stamp] : join.accounts.users.removals()) accounts[key] = "";
    for (const auto& [key, entry] : join.accounts.users.entries()) accounts[key] = new_key(key);
    accounts[join.admin] = new_key(join.admin);
    return services::listeners::move_personal_data(library.documents(), std::move(accounts));
  }

  Task<Result<void>> send_personal_data_to(distributed::kademlia::Contact member) const {
    constexpr std::size_t kPageSize = 16;
    std::vector<std::string> keys{new_key(join.admin)};
    for (const auto& [key, entry] : join.accounts.users.entries()) keys.push_back(new_key(key));
    const services::listeners::ErasedAccounts recogniser(std::move(keys));
    for (std::optional<core::DocumentId> after;;) {
      KADENZA_CO_TRY(const auto page, co_await library.documents().page(after, kPageSize));
      for (const auto& stored : page) {
        if (!stored.state) continue;
        const auto document = distributed::documents::decode(*stored.state);
        if (!document) continue;
        if (!recogniser.owns(stored.id, *document) && recogniser.fields_in(stored.id, *document).empty())
          continue;
        kadenza::v1::MergeDocumentRequest request;
        request.set_id(distributed::messages::bytes_of(stored.id));
        request.set_state(*stored.state);
        const auto by = clock.now() + distributed::documents::transfer_timeout(stored.state->size());
        KADENZA_CO_TRY_VOID(
            co_await distributed::peers::call(cluster.peers(), member, std::move(request), by));
      }
      if (page.size() < kPageSize) co_return Result<void>();
      after = page.back().id;
    }
  }

  /// Must precede accounts(): a member that knows a user but none of their documents reports empty lists
  /// while this node is off. If no member takes them now, repair copies them later.
  Task<void> send_personal_data() const {
    const auto members = cluster.known_contacts();
    for (const auto& member : members) {
      const auto sent = co_await send_personal_data_to(member);
      if (sent) co_return;
      core::log::warn("cannot copy personal data to node {} yet: {}", member.id.text(), sent.error().detail);
    }
  }

  /// The node may have another name in the cluster, and the folders' owners have other keys.
  Task<Result<void>> folders() const {
    const auto file = data / "folders" / "folders.json";
    KADENZA_CO_TRY(auto registry, services::folders::load_registry(file));
    distributed::rpc::SecureRandom random;
    services::listeners::LocalStore store(library.documents(), clock, random.next());
    KADENZA_CO_TRY(auto listed, co_await services::file_lists::listed_folders(store, core::Deadline::max()));
    for (auto& folder : listed) {
      if (std::ranges::count(registry, folder.id, &services::folders::FolderSettings::id) > 0)
        folder.node = cluster.name();
      if (!folder.owner.empty()) folder.owner = new_key(folder.owner);
      KADENZA_CO_TRY_VOID(co_await services::file_lists::list_folder(store, folder, core::Deadline::max()));
    }
    for (auto& folder : registry) {
      if (!folder.owner.empty()) folder.owner = new_key(folder.owner);
    }
    co_return registry.empty() ? Result<void>() : services::folders::save_registry(file, registry);
  }

  Result<void> unsent_scrobbles() const {
    services::scrobbling::Queue queue(data / "scrobbles.db", {});
    KADENZA_TRY_VOID(queue.load());
    for (const auto& [key, count] : queue.waiting()) KADENZA_TRY_VOID(queue.move(key, new_key(key.second)));
    return {};
  }

  /// Where `admin` was removed, the host's commands must not fall to the cluster's user of that name.
  std::string host_admin() const {
    if (join.accounts.users.find(join.admin) != nullptr) return join.admin;
    for (const auto& [key, entry] : join.accounts.users.entries()) {
      if (join.accounts.role_of(key) == core::Role::kAdmin) return key;
    }
    return join.admin;
  }

  Result<void> accounts() const {
    auto& document = cluster.document();
    KADENZA_TRY_VOID(document.write(distributed::cluster::put_joined_accounts(
        join.accounts, *cluster.account_keys(), join.stamp, document.self(), host_admin())));
    const auto view = document.view();
    for (const auto& [key, entry] : join.accounts.users.entries()) {
      const auto renamed = view->renamed.find(new_key(key));
      if (renamed != view->renamed.end())
        interface::print_renamed_user(core::account_name_of(key), renamed->second);
    }
    return {};
  }
};

}  // namespace

Task<Result<void>> finish_join(std::filesystem::path data, services::library::LocalLibrary& library,
                               ClusterAccess& cluster, const core::Clock& clock) {
  const auto view = cluster.document().view();
  KADENZA_CO_TRY(const auto join, PendingJoin::load(data, view->state, clock.wall_now()));
  // With another cluster, the join was interrupted before it changed anything, and then given up.
  if (join && join->accounts.cluster == view->state.cluster) {
    const auto new_key = [stamp = join->stamp](const std::string& key) {
      return distributed::cluster::joined_key(key, stamp);
    };
    const LibraryImport steps{data, library, cluster, clock, *join, new_key};
    KADENZA_CO_TRY_VOID(co_await steps.songs());
    KADENZA_CO_TRY_VOID(co_await steps.personal_data());
    KADENZA_CO_TRY_VOID(co_await steps.folders());
    KADENZA_CO_TRY_VOID(steps.unsent_scrobbles());
    co_await steps.send_personal_data();
    KADENZA_CO_TRY_VOID(steps.accounts());
  }
  // Durably: if it came back after a power cut, the cluster's own data would be moved.
  if (join) KADENZA_CO_TRY_VOID(core::remove_file(data / PendingJoin::kFile));
  std::error_code error;
  // A reunion that was given up has left the node alone, with nobody to compare with.
  if (exists(data / kReunionMarker, error)) {
    const PendingJoin reunion{.needs_member = view->members.size() > 1};
    const LibraryImport steps{data, library, cluster, clock, reunion, std::identity()};
    KADENZA_CO_TRY_VOID(co_await steps.songs());
    KADENZA_CO_TRY_VOID(core::remove_file(data / kReunionMarker));
  }
  if (!exists(data / kRejoinMarker, error) && !error) co_return Result<void>();
  KADENZA_CO_TRY_VOID(co_await services::listeners::withdraw_erasures(library.documents()));
  co_return core::remove_file(data / kRejoinMarker);
}

}  // namespace kadenza::operations
