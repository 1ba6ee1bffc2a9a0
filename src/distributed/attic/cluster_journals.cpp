// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/attic/cluster_journals.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <sys/stat.h>

#include "attic.pb.h"
#include "core/await_on.hpp"
#include "core/backoff.hpp"
#include "core/file_hash.hpp"
#include "core/log.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/peers/reach.hpp"
#include "distributed/repair/lanes.hpp"

KADENZA_METHOD(kadenza::v1::JournalRequest, kadenza::v1::JournalReply, "/kadenza.v1.Attic/Journal");
KADENZA_METHOD(kadenza::v1::AtticReadRequest, kadenza::v1::AtticReadReply, "/kadenza.v1.Attic/Read");

namespace kadenza::distributed {
namespace {

namespace journal = rules::journal;
using core::Result;
using core::Task;
using services::attic::Keeper;
using services::blobs::StoreState;

constexpr std::uint64_t kJournalPageBytes = 128U << 10U, kAtticReadBytesMax = 512U << 10U;
constexpr std::size_t kAtticSourcesMax = 1000;
constexpr std::chrono::seconds kAtticPingTimeout{4}, kAtticCallTimeout{120};
/// They begin again with each new folder.
constexpr core::Backoff kJournalListPauses{std::chrono::seconds(2), std::chrono::hours(6)};
/// While a node reports a failure, since somebody may be fixing it.
constexpr core::Duration kFailingJournalPause = std::chrono::minutes(1);

Result<v1::JournalReply> journal_page(StoreState& store, const v1::JournalRequest& request) {
  v1::JournalReply reply;
  const auto file = journal::file_of(store.path(), request.folder());
  const auto add = [&](const journal::Version& version) {
    auto& line = *reply.add_lines();
    line.set_text(journal::format_line(version));
    line.set_stored(services::attic::has_bytes(store, version.hash));
  };
  KADENZA_TRY(const auto read, journal::read_lines(file, add, request.offset(), kJournalPageBytes));
  reply.set_next(read.next);
  if (struct stat status{}; ::stat(file.c_str(), &status) == 0) reply.set_file(status.st_ino);
  return reply;
}

Result<v1::AtticReadReply> attic_piece(StoreState& store, const core::Digest& hash,
                                       const v1::AtticReadRequest& request) {
  store.attic().note_reader();
  auto file = store.open_blob(hash);
  if (!file) file = store.attic().open(hash);
  if (!file) return std::unexpected(file.error());
  if (request.offset() == 0 && !core::has_content(file->get(), hash)) {
    core::log::warn("stored file {} does not match its hash", hash.text());
    return core::fail(core::Errc::kNotFound);
  }
  std::vector<std::uint8_t> bytes(std::min<std::uint64_t>(request.length(), kAtticReadBytesMax));
  KADENZA_TRY(const auto count, services::blobs::read_at(file->get(), request.offset(), bytes));
  v1::AtticReadReply reply;
  reply.set_bytes(bytes.data(), count);
  return reply;
}

Task<Result<v1::JournalReply>> answer(Keeper& keeper, v1::JournalRequest request) {
  if (request.refresh()) (void)co_await keeper.refresh();  // what it has is still worth reading
  if (journal::is_valid_id(request.folder()))
    co_return co_await keeper.parts().on_disk(
        [request](StoreState& store) { return journal_page(store, request); });
  KADENZA_CO_TRY_VOID(keeper.parts().blobs.open_state());
  v1::JournalReply reply;
  for (const journal::About& about : keeper.journals()) {
    auto& one = *reply.add_journals();
    one.set_folder(about.id);
    one.set_text(journal::format_about(about));
  }
  co_return reply;
}

Task<Result<v1::AtticReadReply>> answer(Keeper& keeper, v1::AtticReadRequest request) {
  const auto hash =
      core::Digest::from_bytes(std::vector<std::uint8_t>(request.hash().begin(), request.hash().end()));
  if (!hash) co_return core::fail(core::Errc::kInvalidArgument, "a hash has 32 bytes");
  co_return co_await keeper.parts().on_disk(
      [hash, request](StoreState& store) { return attic_piece(store, *hash, request); });
}

template <class Request>
auto ask_attic(const ClusterJournals::Parts& parts, const kademlia::Contact& member, const Request& request) {
  if (member.id == parts.document.self()) return answer(parts.keeper, request);
  return peers::call(parts.peers, member, request, parts.keeper.parts().clock.now() + kAtticCallTimeout);
}

}  // namespace

void ClusterJournals::serve(peers::Handlers& handlers) {
  const auto on_strand = [&keeper = parts_.keeper](const peers::Caller&, const auto& request) {
    return core::await_on(keeper.parts().strand, [&keeper, request] { return answer(keeper, request); });
  };
  handlers.add<v1::JournalRequest>(on_strand);
  handlers.add<v1::AtticReadRequest>(on_strand);
}

Task<Result<kademlia::Contact>> ClusterJournals::reach(core::NodeId member) {
  kademlia::Contact contact;
  contact.id = member;
  if (member == parts_.document.self()) co_return contact;
  const core::Deadline deadline = parts_.keeper.parts().clock.now() + kAtticPingTimeout;
  co_return co_await peers::reach(parts_.peers, parts_.find_contact, member, deadline);
}

Task<ClusterJournals::Silent> ClusterJournals::for_each_member(const Step& step) {
  const auto view = parts_.document.view();
  Silent silent;
  std::size_t next = 0;
  const std::function<Task<bool>()> ask_next = [&]() -> Task<bool> {
    if (next == view->members.size()) co_return false;
    const cluster::Member& member = view->members[next++];
    const auto contact = co_await reach(member.id);
    Result<void> done = core::fail(core::Errc::kUnavailable);
    if (contact) done = co_await step(*contact);
    online_.erase(member.id);
    if (done) online_.emplace(member.id, *contact);
    if (!done && member.stores()) silent.insert(member.record.name);
    co_return true;
  };
  co_await repair::in_lanes(ask_next);
  co_return silent;
}

Task<ClusterJournals::Listing> ClusterJournals::list_all(bool refresh) {
  Listing listing;
  const Step step = [&](kademlia::Contact member) -> Task<Result<void>> {
    v1::JournalRequest request;
    request.set_refresh(refresh);
    KADENZA_CO_TRY(const auto reply, co_await ask_attic(parts_, member, request));
    auto& journals = known_[member.id];
    journals.clear();
    for (const auto& one : reply.journals())
      journals.push_back(journal::parse_about(one.folder(), one.text()));
    listing.journals.insert(listing.journals.end(), journals.begin(), journals.end());
    co_return Result<void>();
  };
  listing.silent = co_await for_each_member(step);
  co_return listing;
}

std::vector<journal::About> ClusterJournals::last_known(const std::string& folder) {
  std::vector<journal::About> found;
  const auto view = parts_.document.view();
  for (const auto& [member, journals] : known_) {
    const auto about = std::ranges::find(journals, folder, &journal::About::id);
    if (about == journals.end() || member == parts_.document.self() || view->find(member) == nullptr)
      continue;
    found.emplace_back(*about).keeper = view->find(member)->record.name;
    if (!about->failure.empty()) pause_ = std::min(pause_, kFailingJournalPause);
  }
  const auto now = parts_.keeper.parts().clock.now();
  if (view->members.size() > 1 && now - asked_ >= pause_) {
    asked_ = now;
    pause_ = kJournalListPauses.next(pause_);
    background_.spawn([this]() -> Task<void> { co_await list_all(false); });
  }
  if (asked_for_.insert(folder).second) pause_ = {};
  return found;
}

/// Any read counts, so this asks for a file that nobody has.
void ClusterJournals::reserve() {
  reserved_ = parts_.keeper.parts().clock.now();
  for (const auto& entry : online_) {
    background_.spawn([this, member = entry.second]() -> Task<void> {
      v1::AtticReadRequest request;
      request.set_hash(messages::bytes_of(core::Digest{}));
      (void)co_await ask_attic(parts_, member, request);
    });
  }
}

void ClusterJournals::renew_reservation() {
  constexpr core::Duration kTime = services::blobs::Attic::kReaderTime;
  const auto age = reserved_ ? parts_.keeper.parts().clock.now() - *reserved_ : core::Duration::max();
  if (age > kTime / 4 && age < kTime) reserve();
}

Task<ClusterJournals::Silent> ClusterJournals::visit(std::string folder, Visitor visitor) {
  const Step step = [&](kademlia::Contact member) -> Task<Result<void>> {
    v1::JournalRequest request;
    request.set_folder(folder);
    for (std::uint64_t file = 0;;) {
      request.set_refresh(request.offset() == 0);
      KADENZA_CO_TRY(const auto page, co_await ask_attic(parts_, member, request));
      for (const auto& line : page.lines()) {
        if (const auto version = journal::parse_line(line.text())) visitor(*version, line.stored());
      }
      if (std::exchange(file, page.file()) != page.file() && request.offset() > 0)
        co_return core::fail(core::Errc::kConflict);
      if (page.next() <= request.offset()) co_return Result<void>();
      request.set_offset(page.next());
    }
  };
  co_return co_await for_each_member(step);
}

Task<Result<std::vector<std::uint8_t>>> ClusterJournals::read(core::Digest file, core::ByteRange range) {
  v1::AtticReadRequest request;
  request.set_hash(messages::bytes_of(file));
  request.set_offset(range.offset);
  request.set_length(static_cast<std::uint32_t>(std::min(range.length, kAtticReadBytesMax)));
  if (!reserved_ || parts_.keeper.parts().clock.now() - *reserved_ >= services::blobs::Attic::kReaderTime)
    reserve();
  if (sources_.size() >= kAtticSourcesMax) sources_.clear();
  const auto first = sources_.try_emplace(file, parts_.document.self()).first->second;
  std::vector<kademlia::Contact> members;
  for (const auto& [id, contact] : online_)
    members.insert(id == first ? members.begin() : members.end(), contact);
  core::Error error{core::Errc::kNotFound,
                    core::message("attic_no_copy", "No online node has an intact copy of this version.")};
  for (const kademlia::Contact& member : members) {
    const auto reply = co_await ask_attic(parts_, member, request);
    if (!reply && reply.error().code != core::Errc::kNotFound) error = reply.error();
    if (!reply) continue;
    sources_[file] = member.id;
    co_return std::vector<std::uint8_t>(reply->bytes().begin(), reply->bytes().end());
  }
  co_return std::unexpected(std::move(error));
}

}  // namespace kadenza::distributed
