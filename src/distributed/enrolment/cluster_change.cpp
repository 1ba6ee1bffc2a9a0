// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/cluster_change.hpp"

#include <string>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "core/log.hpp"
#include "distributed/cluster/state.hpp"
#include "enrolment.pb.h"

namespace kadenza::distributed::enrolment {
namespace {

core::Result<void> set_cluster_aside(const std::filesystem::path& folder, const core::Digest& cluster) {
  const IdentityFiles files(folder);
  const auto aside = folder / ("previous-cluster-" + cluster.text().substr(0, 10));
  std::error_code error;
  std::filesystem::create_directory(aside, error);
  // The membership goes last: after a crash, the same command repeats the change.
  for (const auto& file :
       {files.contacts, files.invitations, files.web_certificate, files.web_key, files.web_authority,
        files.authority, files.document, files.keys, files.membership}) {
    if (!error && exists(file, error)) std::filesystem::rename(file, aside / file.filename(), error);
  }
  if (error) {
    return core::fail(
        core::Errc::kInternal,
        core::message("cluster_files_move_failed", "Cannot move the previous cluster's files to {}: {}.",
                      aside.string(), error.message()));
  }
  core::log::info("this node leaves its own cluster, whose keys are kept in {}", aside.string());
  return {};
}

}  // namespace

JoinCall leaving_on_success(JoinCall call, std::filesystem::path folder, core::Digest current,
                            std::function<core::Result<void>()> may_leave) {
  return [call = std::move(call), folder = std::move(folder), current, may_leave = std::move(may_leave)](
             std::string address, core::Digest authority, std::string request,
             core::Deadline deadline) -> core::Task<core::Result<std::string>> {
    auto answer = co_await call(std::move(address), authority, std::move(request), deadline);
    v1::JoinReply reply;
    if (answer && reply.ParseFromString(*answer) && reply.cluster() != cluster::key_of(current)) {
      KADENZA_CO_TRY_VOID(may_leave());
      KADENZA_CO_TRY_VOID(set_cluster_aside(folder, current));
    }
    co_return answer;
  };
}

}  // namespace kadenza::distributed::enrolment
