// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/catalogue/member_rows.hpp"

#include <chrono>
#include <utility>
#include <vector>

#include "distributed/catalogue/catalogue_methods.hpp"
#include "distributed/catalogue/row_intake.hpp"
#include "distributed/catalogue/row_messages.hpp"
#include "distributed/messages/song_message.hpp"

namespace kadenza::distributed::catalogue {
namespace {

constexpr auto kMemberRowsTimeout = std::chrono::seconds(30);

core::Task<core::Result<std::vector<core::Song>>> read_member_rows(peers::Peers& peers,
                                                                   kademlia::Contact member,
                                                                   std::vector<core::SongId> ids,
                                                                   core::Deadline deadline) {
  v1::RowsRequest request;
  request.set_ids(pack(ids));
  KADENZA_CO_TRY(const auto reply, co_await peers::call(peers, member, std::move(request), deadline));
  std::vector<core::Song> rows;
  for (const auto& message : reply.rows()) {
    if (auto row = messages::song_from(message)) rows.push_back(std::move(*row));
  }
  co_return rows;
}

core::Task<core::Result<void>> write_member_rows(peers::Peers& peers, kademlia::Contact member,
                                                 std::vector<core::Song> rows, core::Deadline deadline) {
  v1::PutRowsRequest request;
  fill(*request.mutable_rows(), rows);
  KADENZA_CO_TRY_VOID(co_await peers::call(peers, member, std::move(request), deadline));
  co_return core::Result<void>();
}

}  // namespace

services::library::ClusterRows rows_of_member(peers::Peers& peers, const core::Clock& clock,
                                              const kademlia::Contact& member) {
  return {[&peers, &clock, member](std::vector<core::SongId> ids) {
            return read_member_rows(peers, member, std::move(ids), clock.now() + kMemberRowsTimeout);
          },
          [&peers, &clock, member](std::vector<core::Song> rows) {
            return write_member_rows(peers, member, std::move(rows), clock.now() + kMemberRowsTimeout);
          }};
}

}  // namespace kadenza::distributed::catalogue
