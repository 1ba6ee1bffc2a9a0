// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/doctor/doctor.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>
#include <string_view>
#include <system_error>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/strand.hpp>
#include <unistd.h>

#include "core/await_on.hpp"
#include "core/blocking.hpp"
#include "core/message_json.hpp"
#include "distributed/enrolment/standing.hpp"
#include "operations/health/member_probe.hpp"
#include "operations/storage/data_folder.hpp"
#include "services/library/song_store.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::operations {
namespace {

std::optional<core::WallTime> expiry_of(const std::filesystem::path& chain) {
  std::ifstream file(chain);
  const auto certificates =
      distributed::identity::certificates_from_pem(std::string(std::istreambuf_iterator<char>(file), {}));
  return certificates ? std::optional(certificates->front().not_after()) : std::nullopt;
}

}  // namespace

core::Task<boost::json::value> Doctor::examine() {
  auto on_strand = [this] { return gather(); };
  const NodeFacts facts = co_await core::await_on(boost::asio::make_strand(parts_.io), std::move(on_strand));
  constexpr std::array<std::string_view, 3> kSeverities{"error", "warning", "ok"};
  boost::json::array findings;
  for (const Finding& finding : diagnose(facts)) {
    boost::json::object shown;
    shown["check"] = finding.check;
    shown["severity"] = kSeverities.at(static_cast<std::size_t>(finding.severity));
    findings.push_back(core::with_message(std::move(shown), finding.detail));
  }
  boost::json::object answer;
  answer["findings"] = std::move(findings);
  co_return answer;
}

core::Task<NodeFacts> Doctor::gather() {
  NodeFacts facts;
  if (parts_.cluster != nullptr) {
    using boost::asio::experimental::awaitable_operators::operator&&;
    auto both = gather_cluster() && gather_health(facts);  // each waits for the offline members
    facts.cluster = co_await std::move(both);
  } else {
    co_await gather_health(facts);
  }
  if (parts_.domain != nullptr) facts.domain = co_await parts_.domain->findings();
  facts.now = parts_.clock.wall_now();
  facts.capacity = parts_.capacity;
  facts.stored_bytes = parts_.library.songs().used_bytes();
  auto read = [this, &facts] { read_files(facts); };
  co_await core::run_on(parts_.blocking, std::move(read));

  // A new process, because the running one may have been started before the host changed.
  services::media::MediaOptions options;
  options.program = parts_.media_program;
  services::media::MediaService media(parts_.clock, std::move(options));
  const auto sandbox = co_await media.self_test();
  if (!sandbox) facts.sandbox_problem = sandbox.error().detail;
  co_return facts;
}

core::Task<void> Doctor::gather_health(NodeFacts& facts) {
  facts.health = co_await parts_.health.check();
  facts.audio_disk = parts_.health.disk().state;
  facts.folders = co_await parts_.folders.findings();
}

void Doctor::read_files(NodeFacts& facts) const {
  std::error_code error;
  const auto audio = parts_.data / "blobs";
  std::vector folders{parts_.data};
  facts.audio_folder = is_symlink(audio, error) ? read_symlink(audio, error) : parts_.data;
  if (facts.audio_folder != parts_.data) {
    if (core::is_writable(facts.audio_disk)) folders.push_back(facts.audio_folder);
    if (::access(parts_.data.c_str(), W_OK) != 0 && errno == EROFS) facts.read_only_data = parts_.data;
  }
  for (const auto& folder : folders) {
    const auto space = std::filesystem::space(folder, error);
    if (!error) facts.disks.push_back({folder, space.available, space.capacity});
  }
  facts.file_system_problem = file_system_problem(parts_.data);
  if (const auto tls = parts_.https.files()) facts.https_end = expiry_of(tls->certificate);
  if (!facts.cluster) return;
  const distributed::enrolment::IdentityFiles files(parts_.data);
  const auto identity = distributed::identity::NodeIdentity::load(files.membership);
  if (identity && *identity) facts.cluster->certificate_end = (*identity)->certificate.not_after();
}

core::Task<ClusterFacts> Doctor::gather_cluster() {
  ClusterFacts facts;
  MemberProbe probe = co_await probe_members(*parts_.cluster, parts_.clock);
  for (const auto& [id, answer] : probe.answered) facts.versions[id] = answer.version;
  facts.stalled = std::move(probe.stalled);
  auto network = co_await parts_.network->snapshot(core::Deadline::max());
  if (network) facts.network = std::move(*network);
  auto& document = parts_.cluster->document();
  facts.network.self = document.self();
  facts.versions[document.self()] = KADENZA_VERSION;
  const auto view = document.view();
  for (const auto& member : view->members) {
    if (!member.authority.empty()) facts.issuers.push_back(member.id);
    if (member.stores()) ++facts.storing_members;
  }
  facts.warnings = member_warnings(*view, document.self(), parts_.cluster->exchange().monitor());
  facts.refusals = parts_.cluster->exchange().refusals();
  std::ranges::copy(facts.network.repair.refused_rows, std::back_inserter(facts.refusals));
  std::ranges::copy(facts.network.repair.documents.refused, std::back_inserter(facts.refusals));
  co_return facts;
}

}  // namespace kadenza::operations
