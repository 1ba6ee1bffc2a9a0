// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/ids.hpp"
#include "core/release.hpp"

/// Who may take a library folder over or give its files up. This guards against accidents, not against a
/// hostile operator (docs/design/decisions/holds.md). Pure.
namespace kadenza::services::library {

/// The node that a folder or one of its files belongs to, as this node sees it.
enum class FolderNode : std::uint8_t {
  kThisNode,     ///< or the one that this node has replaced
  kOtherMember,  ///< online or not; or the one that it has replaced
  kLeft,
};

enum class FolderAction : std::uint8_t { kTakeOver, kForget, kRemoveSongs, kGiveUpFiles, kEmptyTrash };

enum class Permission : std::uint8_t {
  kAllowed,
  kAsk,  ///< a terminal asks first, no message advises it, and the folder's node is told
  kRefused,
};

constexpr Permission permission(FolderAction action, FolderNode node) {
  if (node != FolderNode::kOtherMember) return Permission::kAllowed;
  return action == FolderAction::kTakeOver || action == FolderAction::kForget ? Permission::kAsk
                                                                              : Permission::kRefused;
}

using MemberNames = std::map<core::NodeId, std::string>;

/// The member that answers for a node: itself, or else the successor that has its name. `id` is missing in
/// what a release before 0.8.0 wrote.
inline std::optional<core::NodeId> responsible_member(const std::optional<core::NodeId>& id,
                                                      std::string_view name,
                                                      const std::optional<core::NodeId>& self,
                                                      const MemberNames& members) {
  if (id && (id == self || members.contains(*id))) return id;
  std::optional<core::NodeId> found;
  for (const auto& [member, its_name] : members) {
    if (its_name == name && (!found || member == self)) found = member;
  }
  return found;
}

inline FolderNode relation_to(const std::optional<core::NodeId>& member,
                              const std::optional<core::NodeId>& self) {
  if (!member) return FolderNode::kLeft;
  return member == self ? FolderNode::kThisNode : FolderNode::kOtherMember;
}

/// Whether a node other than the folder's has forgotten it. Before 0.8.0, only an empty `by` showed that.
inline bool is_forgotten_by_other(const core::Release& release) {
  return release.cause == core::Release::Cause::kForgotten &&
         release.proof != core::Release::Proof::kAccepted && release.by.empty();
}

/// The member that answers for the folder of a released file.
inline std::optional<core::NodeId> responsible_member(const core::Release& release,
                                                      const std::optional<core::NodeId>& self,
                                                      const MemberNames& members) {
  const auto& name = is_forgotten_by_other(release) ? release.folder_host : release.host;
  return responsible_member(release.folder_node, name, self, members);
}

}  // namespace kadenza::services::library
