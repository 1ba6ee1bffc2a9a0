// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "core/clock.hpp"
#include "core/ids.hpp"
#include "services/documents/document.hpp"

namespace kadenza::services::listeners {

/// Every subject passed to user_document() to name a document, except the monthly parts of the play history.
/// A new subject must be added, so that removing an account erases it and joining a cluster keeps it.
std::set<std::string> fixed_subjects();

/// Recognises the personal data of removed accounts in stored documents, which carry no names. It matches
/// whole account keys, so another account with the same name is never affected. Immutable.
class ErasedAccounts {
 public:
  /// Each of `keys` is a core::account_key().
  explicit ErasedAccounts(std::vector<std::string> keys);

  const std::vector<std::string>& keys() const noexcept { return keys_; }

  /// Turns a document of such an account into a tombstone, and removes their entries from one that all users
  /// share. The result wins when it is merged with the original. False if there was nothing to erase.
  bool erase(const core::DocumentId& id, documents::Document& document, core::WallTime now) const;
  /// Drops every tombstone that erase() may have left, for any account; an erased document becomes empty.
  /// False if there was none.
  static bool withdraw(const core::DocumentId& id, documents::Document& document);
  bool owns(const core::DocumentId& id, const documents::Document& document) const;
  /// Returns the removed accounts' fields in a document that all users share.
  std::vector<std::string> fields_in(const core::DocumentId& id, const documents::Document& document) const;

 private:
  bool includes(std::string_view user, std::string_view account_id) const;

  std::vector<std::string> keys_;
  std::set<std::string, std::less<>> suffixes_;     ///< what user_document() appends to a subject
  std::unordered_set<core::DocumentId> documents_;  ///< all that have a fixed name
};

}  // namespace kadenza::services::listeners
