// SPDX-License-Identifier: AGPL-3.0-or-later
// What members publish about their sites and absences: a record has one form, and a named member is in the
// zone of that name. Each part of the input is both notes of one member. The first two are also read as
// /proc/net/route and /proc/net/arp.
#include <cstddef>
#include <cstdint>
#include <span>
#include <sstream>
#include <string>
#include <string_view>

#include "core/check.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/connectivity/addresses.hpp"
#include "distributed/zones/zones.hpp"
#include "fuzz/parts.hpp"
#include "operations/zones/own_marks.hpp"
#include "support/manual_clock.hpp"

using namespace kadenza;
using namespace kadenza::distributed;

// Never called here. The real one would bring the whole network stack into the build.
bool connectivity::is_public(const kademlia::Endpoint& /*endpoint*/) noexcept {
  return false;
}

namespace {

void check_router(const std::string& routes, const std::string& neighbours) {
  std::istringstream route_lines(routes), neighbour_lines(neighbours);
  const auto hardware = operations::router_hardware_address(route_lines, neighbour_lines);
  KADENZA_CHECK(neighbours.contains(hardware) && hardware.find_first_of(" \t\n") == std::string::npos);
  KADENZA_CHECK(hardware != "00:00:00:00:00:00");
}

void check_record(const zones::SiteRecord& record) {
  KADENZA_CHECK(record.marks.addresses.size() <= zones::Marks::kAddressesMax);
  KADENZA_CHECK(record.former.size() <= placement::Site::kFormerZonesMax);
  KADENZA_CHECK(zones::SiteRecord::decode(record.encode()) == record);
}

void check_zones(const cluster::View& view, core::WallTime now) {
  const auto sites = zones::sites_of(view, now);
  for (const auto& [id, zone] : zones::zones_of(view)) {
    const auto record = zones::SiteRecord::decode(view.find(id)->site_record);
    KADENZA_CHECK(record.marks.name.empty() || zone.label == record.marks.name);
    KADENZA_CHECK(sites.at(id).is_known() && sites.at(id).zone == zone.id);
    const auto next = zones::next_site_record(view, id, record.marks, record.full, now);
    KADENZA_CHECK(next.current.zone == zone.id);
    check_record(next);
  }
}

void check_members(std::span<const std::string> notes) {
  const testing::ManualClock clock;
  const auto now = clock.wall_now();
  core::NodeId id;
  id.bytes.fill(1);
  const auto discard = [](std::string_view) { return core::Result<void>(); };
  const auto created = cluster::ClusterDocument::create({id, &clock, discard}, {}, {});
  KADENZA_CHECK(created);
  auto& document = **created;
  for (const std::string& note : notes) {
    if (note.empty()) continue;
    ++id.bytes[0];
    KADENZA_CHECK(document.write(cluster::put_member(id, {})));
    // A note may be too long.
    (void)document.write(cluster::put_note(id, cluster::MemberNote::kSite, note));
    (void)document.write(cluster::put_note(id, cluster::MemberNote::kAbsence, note));
  }
  const auto before = document.view();
  check_zones(*before, now);
  if (before->members.empty()) return;

  KADENZA_CHECK(before->find(id)->absences.size() <= cluster::Member::kAbsencesMax);
  KADENZA_CHECK(document.write(cluster::put_absence(id, now)));
  const auto after = document.view();
  KADENZA_CHECK(after->find(id)->absences.at(0) == now);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto parts = testing::split_input<5>(data, size);
  check_router(parts[0], parts[1]);
  for (const std::string& part : parts) check_record(zones::SiteRecord::decode(part));
  check_members(parts);
  return 0;
}
