// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "services/file_lists/file_lists.hpp"
#include "services/folders/context.hpp"
#include "services/library/holds/ownership.hpp"

namespace kadenza::services::folders {

/// For KnownFile::reader.
inline std::uint64_t reader_key(const std::optional<core::NodeId>& node) {
  return node ? DeferredFiles::key_of({node->bytes}) : 0;
}

/// Says whose a folder or a file is, by the cluster's members at the time of its construction. `context`
/// outlives it.
class Owners {
 public:
  explicit Owners(const Context& context) : context_(context), members_(context.members()) {}

  std::optional<core::NodeId> member_of(const file_lists::ListedFolder& folder) const {
    return library::responsible_member(folder.node_id, folder.node, context_.self, members_);
  }

  library::FolderNode node_of(const file_lists::ListedFolder& folder) const {
    const auto member = member_of(folder);
    if (!member && folder.node == context_.node) return library::FolderNode::kThisNode;  // standalone
    return library::relation_to(member, context_.self);
  }

  bool is_own(const file_lists::ListedFolder& folder) const {
    return node_of(folder) == library::FolderNode::kThisNode;
  }

  bool allows(library::FolderAction action, const file_lists::ListedFolder& folder) const {
    return library::permission(action, node_of(folder)) == library::Permission::kAllowed;
  }

  /// The member that alone may give this file up, unless that is this node. A takeover does not change it.
  std::optional<core::NodeId> other_owner(const rules::ingest::KnownFile& file) const {
    for (const auto& member : members_) {
      if (reader_key(member.first) != file.reader) continue;
      const auto node = library::relation_to(member.first, context_.self);
      if (library::permission(library::FolderAction::kGiveUpFiles, node) != library::Permission::kAllowed)
        return member.first;
    }
    return std::nullopt;
  }

  const std::string& name_of(const core::NodeId& member) const { return members_.at(member); }

  core::Message files_stay(const core::NodeId& owner) const {
    return core::message("folder_files_of_former_node",
                         "Files that this node never had stay in the backup. They belong to the node {} for "
                         "as long as it is a member.",
                         name_of(owner));
  }

 private:
  const Context& context_;
  const library::MemberNames members_;
};

}  // namespace kadenza::services::folders
