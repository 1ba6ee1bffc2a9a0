// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/joining.hpp"

#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "distributed/cluster/document.hpp"
#include "services/accounts/password_accounts.hpp"
#include "services/listeners/foreign_documents.hpp"

namespace kadenza::app {
namespace {

constexpr std::string_view kJoinedMarker = "join-pending";      // the documents are of other accounts
constexpr std::string_view kRejoinedMarker = "rejoin-pending";  // they are of this cluster's accounts

core::Result<bool> has_marker(const std::filesystem::path& file) {
  std::error_code error;
  const bool found = exists(file, error);
  if (error) return core::fail(core::Errc::kInternal, file.string() + ": " + error.message());
  return found;
}

}  // namespace

distributed::enrolment::SaveDocument save_document_in(std::filesystem::path data, SavedDocument before) {
  return
      [data = std::move(data), before = std::move(before)](std::string_view document) -> core::Result<void> {
        namespace cluster = distributed::cluster;
        const distributed::enrolment::IdentityFiles files(data);
        const auto save = cluster::save_to(files.document.string());
        KADENZA_TRY(auto state, cluster::ClusterState::decode(document));
        std::error_code unknown;
        const bool was_standalone =
            !before && exists(data / "accounts", unknown) && !exists(files.membership, unknown);
        if (was_standalone || (before && before->cluster != state.cluster)) {
          KADENZA_TRY_VOID(core::replace_file(data / kJoinedMarker, "", 0600));
        } else if (before) {
          KADENZA_TRY(const auto key, distributed::identity::NodeKey::load_or_create(files.node_key));
          const core::NodeId self = key.id();
          if (state.merge(*before) && !state.members.was_removed(cluster::key_of(self))) {
            const std::string merged = state.encode();
            if (state.fits(merged)) return save(merged);
          }
          KADENZA_TRY_VOID(core::replace_file(data / kRejoinedMarker, "", 0600));
        }
        return save(document);
      };
}

core::Task<core::Result<void>> finish_join(std::filesystem::path data,
                                           services::documents::DocumentStore& documents) {
  KADENZA_CO_TRY(const bool joined, has_marker(data / kJoinedMarker));
  if (joined) {
    const auto folder = data / "documents-before-join";
    services::listeners::SaveDocument save = [&folder](const core::DocumentId& id, const std::string& state) {
      std::error_code reported_by_the_write;
      create_directory(folder, reported_by_the_write);
      return core::replace_file(folder / id.text(), state, 0600);
    };
    std::string kept(services::accounts::kFirstUser);
    KADENZA_CO_TRY(const auto moved, co_await services::listeners::set_aside_foreign(
                                         documents, std::move(kept), std::move(save)));
    if (moved > 0) {
      core::log::warn(
          "this folder's accounts do not exist in the cluster; except for admin's, their personal data "
          "was moved to {}",
          folder.string());
    }
    // If it came back after a power cut, the cluster's own documents would be set aside.
    KADENZA_CO_TRY_VOID(core::remove_file(data / kJoinedMarker));
  }
  KADENZA_CO_TRY(const bool rejoined, has_marker(data / kRejoinedMarker));
  if (!rejoined) co_return core::Result<void>();
  KADENZA_CO_TRY_VOID(co_await services::listeners::withdraw_erasures(documents));
  co_return core::remove_file(data / kRejoinedMarker);
}

}  // namespace kadenza::app
