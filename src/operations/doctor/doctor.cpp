// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/doctor/doctor.hpp"

#include <algorithm>
#include <bit>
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
#include <fmt/format.h>
#include <unistd.h>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "distributed/cluster/operators.hpp"
#include "distributed/enrolment/standing.hpp"
#include "distributed/member.hpp"
#include "operations/health/cluster_status.hpp"
#include "operations/health/member_probe.hpp"
#include "operations/storage/data_folder.hpp"
#include "services/accounts/account_book.hpp"
#include "services/blobs/blob_store.hpp"
#include "services/library/row_store.hpp"
#include "services/library/scrub/local_scrub.hpp"
#include "services/library/song_store.hpp"
#include "services/media/media_service.hpp"

namespace kadenza::operations {
namespace {

constexpr std::uint64_t kSpaceSignBytes = 50'000'000;

std::optional<core::WallTime> expiry_of(const std::filesystem::path& chain) {
  std::ifstream file(chain);
  const auto certificates =
      distributed::identity::certificates_from_pem(std::string(std::istreambuf_iterator<char>(file), {}));
  return certificates ? std::optional(certificates->front().not_after()) : std::nullopt;
}

bool is_in_other_members_folder(const core::Song& row, const NodeFacts& facts) {
  const auto source = row.source ? row.source : core::as_stored(row).source;
  if (!source || !facts.cluster || source == facts.cluster->network.self) return false;
  return std::ranges::count(facts.cluster->network.members, *source, &core::NetworkMember::id) > 0;
}

core::Task<void> explain_lost_files(services::library::RowStore& store, NodeFacts& facts) {
  if (!facts.health || facts.health->lost_files.files.empty()) co_return;
  std::vector<core::SongId> ids;
  for (const auto& file : facts.health->lost_files.files)
    ids.push_back(core::Hold{file.song, file.folder}.id(file.hash));
  const auto rows = co_await store.rows(std::move(ids));
  const auto is_foreign = [&facts](const core::Song& row) { return is_in_other_members_folder(row, facts); };
  facts.lost_files_are_foreign = rows && !rows->empty() && std::ranges::all_of(*rows, is_foreign);
}

/// A song is also marked as missing when its folder is removed. Only that folder's node can tell the two
/// apart.
core::Task<void> explain_lost_songs(services::library::RowStore& store, NodeFacts& facts) {
  if (!facts.health || facts.health->lost.names.empty()) co_return;
  std::vector<core::SongId> ids;
  for (const auto& song : facts.health->lost.names) ids.push_back(song.id);
  const auto rows = co_await store.rows(std::move(ids));
  if (!rows) co_return;
  std::uint64_t own = 0;
  for (const core::Song& row : *rows) {
    const auto source = core::as_stored(row).source;
    if (source && !row.source && !row.missing) facts.lost_songs_left_folders = true;
    if (!source || !facts.cluster || source == facts.cluster->network.self) ++own;
  }
  const auto is_foreign = [&facts](const core::Song& row) { return is_in_other_members_folder(row, facts); };
  facts.lost_songs_are_foreign = !rows->empty() && std::ranges::all_of(*rows, is_foreign);
  facts.lost_songs_were_deleted =
      std::ranges::all_of(*rows, &core::Song::missing) && own <= facts.folders.deleted_without_copy;
}

}  // namespace

core::Task<std::string> Doctor::signs() {
  const auto disk = parts_.health.disk();
  NodeFacts facts;
  facts.now = parts_.clock.wall_now();
  facts.capacity = parts_.capacity;
  facts.stored_bytes = parts_.library.songs().used_bytes();
  facts.audio_disk = disk.state;
  co_await core::run_on(parts_.blocking, [this, &facts] { read_files(facts, false); });
  std::string signs = co_await parts_.folders.signs();
  for (const Finding& finding : diagnose(facts)) {
    if (finding.is_problem())
      signs += fmt::format("{} {}\n", finding.detail.id(), static_cast<int>(finding.severity));
  }
  // It changes each time that the free space halves.
  if (facts.audio_folder != parts_.data)
    signs += fmt::format("{}\n", std::bit_width(disk.free_bytes / kSpaceSignBytes));
  if (parts_.cluster != nullptr) co_return signs + cluster_signs();
  // A standalone node counts no corrupt files, so it checks when the scrub has advanced.
  const auto scrub = parts_.library.scrub().status();
  co_return signs + fmt::format("{} {:.2f}", scrub.passes, scrub.progress);
}

std::string Doctor::cluster_signs() const {
  const auto repair = parts_.member->repair_state();
  auto signs = fmt::format("{} {}\n", repair.rotten, repair.healed);
  const auto view = parts_.cluster->document().view();
  for (const auto& member : view->members) {
    if (member.stores()) signs += parts_.member->directory().is_online(member.id) ? '+' : '-';
  }
  for (const auto& warning : parts_.cluster->status().warnings()) {
    if (warning.code == "old_release") signs += warning.node.text();
  }
  return signs;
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
  co_await explain_lost_songs(parts_.library.rows(), facts);
  co_await explain_lost_files(parts_.library.rows(), facts);
  if (parts_.domain != nullptr) facts.domain = co_await parts_.domain->findings();
  facts.now = parts_.clock.wall_now();
  facts.node = parts_.node;
  facts.last_corruption = parts_.library.scrub().status().last_corruption;
  facts.capacity = parts_.capacity;
  facts.stored_bytes = parts_.library.songs().used_bytes();
  co_await core::run_on(parts_.blocking, [this, &facts] { read_files(facts, true); });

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
  facts.folders = co_await parts_.folders.check();
}

void Doctor::read_files(NodeFacts& facts, bool with_audio_space) const {
  std::error_code error;
  const auto audio = parts_.data / "blobs";
  std::vector folders{parts_.data};
  facts.audio_folder = is_symlink(audio, error) ? read_symlink(audio, error) : parts_.data;
  facts.is_full_only_for_readers = parts_.library.blob_store().is_full_only_for_readers();
  if (facts.audio_folder != parts_.data) {
    if (with_audio_space && core::is_writable(facts.audio_disk) && !facts.is_full_only_for_readers)
      folders.push_back(facts.audio_folder);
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
    if (member.fetches_metadata)
      facts.fetching_metadata += (facts.fetching_metadata.empty() ? "" : ", ") + member.record.name;
    if (member.record.no_replicas) facts.without_replicas.insert(member.id);
    if (member.pending()) facts.pending.insert(member.id);
    const std::string* account = distributed::cluster::operator_of(view->state, member.id);
    const auto user = parts_.accounts.principal_of(
        account != nullptr ? *account : std::string(services::accounts::kFirstUser));
    if (user) facts.operators[member.id] = user->login();
  }
  facts.warnings = parts_.cluster->status().warnings();
  facts.refusals = parts_.cluster->exchange().refusals();
  std::ranges::copy(facts.network.repair.refused_rows, std::back_inserter(facts.refusals));
  std::ranges::copy(facts.network.repair.documents.refused, std::back_inserter(facts.refusals));
  co_return facts;
}

}  // namespace kadenza::operations
