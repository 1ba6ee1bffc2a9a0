// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/membership.hpp"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

namespace kadenza::distributed::enrolment {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kPrefixMin = 4;
constexpr std::size_t kNameBytesMax = 64;
constexpr std::size_t kAutomaticIssuersMax = 32;

auto seniority(const Member& member) {
  return std::tuple(member.since, member.id);
}

}  // namespace

const Member* find(std::span<const Member> members, const core::NodeId& id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

std::vector<identity::Certificate> authorities(std::span<const Member> members) {
  std::vector<identity::Certificate> found;
  for (const Member& member : members) {
    if (member.authority) found.push_back(*member.authority);
  }
  return found;
}

void sort_by_seniority(std::vector<Member>& members) {
  std::ranges::sort(members, {}, seniority);
}

bool should_issue(std::vector<Member> members, const core::NodeId& id) {
  std::erase_if(members, [](const Member& member) { return !member.stores; });
  sort_by_seniority(members);
  return find(std::span(members).first(std::min(members.size(), kAutomaticIssuersMax)), id) != nullptr;
}

const Member* web_authority_owner(std::span<const Member> members) {
  const Member* owner = nullptr;
  for (const Member& member : members) {
    if (!member.authority || !member.web_authority) continue;
    if (owner == nullptr || seniority(member) < seniority(*owner)) owner = &member;
  }
  return owner;
}

core::Result<Member> named_member(std::span<const Member> members, std::string_view text) {
  std::vector<Member> fitting;
  for (const Member& member : members) {
    if (member.id.text() == text || member.name == text) return member;
    if (text.size() >= kPrefixMin && member.id.text().starts_with(text)) fitting.push_back(member);
  }
  if (fitting.size() == 1) return fitting.front();
  if (fitting.empty()) {
    return fail(Errc::kNotFound, core::message("member_not_found",
                                               "No member has the name or id prefix “{}” (a prefix needs at "
                                               "least {} characters). “kadenza cluster members” lists them.",
                                               text, kPrefixMin));
  }
  return fail(Errc::kConflict, core::message("member_id_ambiguous",
                                             "{} members have ids that begin with “{}”. Use a longer prefix.",
                                             fitting.size(), text));
}

core::Result<std::string> free_name(std::span<const Member> members, const core::NodeId& id,
                                    std::string_view wish) {
  const auto control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (wish.empty() || wish.size() > kNameBytesMax || std::ranges::any_of(wish, control)) {
    return fail(
        Errc::kInvalidArgument,
        core::message("node_name_invalid", "A node name must have 1 to {} bytes and no control characters.",
                      kNameBytesMax));
  }
  std::string name(wish);
  const auto taken = [&](const Member& member) { return member.name == name && member.id != id; };
  for (int number = 2; std::ranges::any_of(members, taken); ++number)
    name = fmt::format("{}-{}", wish, number);
  return name;
}

}  // namespace kadenza::distributed::enrolment
