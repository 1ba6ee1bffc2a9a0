// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/foreign_documents.hpp"

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "listeners.pb.h"
#include "services/documents/codec.hpp"
#include "services/listeners/annotation_parts.hpp"
#include "services/listeners/erased_accounts.hpp"
#include "services/listeners/fields.hpp"

namespace kadenza::services::listeners {
namespace {

constexpr std::size_t kJoinPage = 16;

core::Principal principal_with_key(std::string_view key) {
  return {.user = std::string(core::account_name_of(key)),
          .account_id = std::string(core::account_id_of(key))};
}

/// Rewrites the documents of one account for its new key, which has the same name.
class AccountMove {
 public:
  AccountMove(const std::string& from, const std::string& to)
      : from_(principal_with_key(from)), to_(principal_with_key(to)), recogniser_({from}) {}

  /// Returns the id under which the document is stored from now on; none if it is dropped.
  std::optional<core::DocumentId> apply(const core::DocumentId& id, Document& document) const {
    const bool is_removed = to_.user.empty();
    const std::string suffix = user_document("", from_);
    for (const std::string& field : recogniser_.fields_in(id, document)) {
      if (is_removed) {
        document.fields.drop(field);
      } else if (field.ends_with(suffix)) {
        const auto moved = user_document(field.substr(0, field.size() - suffix.size()), to_);
        replace(document, field, moved, *document.fields.find(field));
      } else if (field.starts_with('s')) {
        move_summary(document, field);
      }
    }
    if (!recogniser_.owns(id, document)) return id;
    if (is_removed) return std::nullopt;
    const auto subject = subject_of(id, document);
    if (auto owner = parsed<kadenza::listeners::v1::Owner>(document, "owner")) {
      owner->set_account_id(to_.account_id);
      replace(document, "owner", "owner", owner->SerializeAsString());
    }
    if (subject == "playlists" || subject == "deleted-playlists") {
      const auto entries = document.fields.entries();
      for (const auto& [field, entry] : entries) {
        if (subject == "playlists" ? field.starts_with('s') : field != "owner") move_summary(document, field);
      }
    }
    return subject ? documents::document_id(user_document(*subject, to_)) : id;
  }

 private:
  /// Keeps the stamp, from which older values take their date.
  static void replace(Document& document, const std::string& field, const std::string& new_field,
                      std::string value) {
    const crdt::Stamp stamp = document.fields.entries().at(field).stamp;
    document.fields.drop(field);
    document.fields.put(new_field, std::move(value), stamp);
  }

  void move_summary(Document& index, const std::string& field) const {
    auto summary = parsed<kadenza::listeners::v1::PlaylistSummary>(index, field);
    if (!summary) return;
    summary->mutable_owner()->set_account_id(to_.account_id);
    replace(index, field, field, summary->SerializeAsString());
  }

  /// None for playlists and share links, whose names have no account.
  std::optional<std::string> subject_of(const core::DocumentId& id, const Document& document) const {
    auto subjects = fixed_subjects();
    const auto& fields = document.fields.entries();
    const bool may_be_plays = !fields.empty() && fields.begin()->first.size() == play_field({}).size();
    for (std::size_t segment = 0; may_be_plays && segment < kSegmentsMax; ++segment)
      subjects.insert(play_part(time_from(fields.begin()->first), segment));
    for (const std::string& subject : subjects) {
      if (documents::document_id(user_document(subject, from_)) == id) return subject;
    }
    return std::nullopt;
  }

  core::Principal from_, to_;
  ErasedAccounts recogniser_;
};

}  // namespace

core::Task<core::Result<void>> move_personal_data(documents::DocumentStore& store, MovedAccounts accounts) {
  using State = documents::DocumentStore::State;
  std::vector<AccountMove> moves;
  for (const auto& [from, to] : accounts) moves.emplace_back(from, to);
  const documents::DocumentStore::Change drop = [](const State&) { return core::Result<State>(); };
  for (std::optional<core::DocumentId> after;;) {
    KADENZA_CO_TRY(const auto page, co_await store.page(after, kJoinPage));
    for (const auto& stored : page) {
      if (!stored.state) continue;
      auto document = documents::decode(*stored.state);
      if (!document) continue;
      std::optional<core::DocumentId> id;
      if (!document->removed && stored.id != documents::document_id("share-policy")) id = stored.id;
      ErasedAccounts::withdraw(stored.id, *document);
      for (const AccountMove& move : moves) {
        if (id == stored.id) id = move.apply(stored.id, *document);
      }
      const documents::DocumentStore::Change put = [&document](const State&) {
        return core::Result<State>(documents::encode(*document));
      };
      if (id) KADENZA_CO_TRY_VOID(co_await store.update(*id, put));
      if (id != stored.id) KADENZA_CO_TRY_VOID(co_await store.update(stored.id, drop));
    }
    if (page.size() < kJoinPage) co_return core::Result<void>();
    after = page.back().id;
  }
}

core::Task<core::Result<void>> withdraw_erasures(documents::DocumentStore& store) {
  using State = documents::DocumentStore::State;
  for (std::optional<core::DocumentId> after;;) {
    KADENZA_CO_TRY(const auto page, co_await store.page(after, kJoinPage));
    for (const auto& stored : page) {
      if (!stored.state) continue;
      auto document = documents::decode(*stored.state);
      if (!document || !ErasedAccounts::withdraw(stored.id, *document)) continue;
      const documents::DocumentStore::Change replace = [&document](const State&) -> core::Result<State> {
        return *document == documents::Document() ? State() : State(documents::encode(*document));
      };
      KADENZA_CO_TRY_VOID(co_await store.update(stored.id, replace));
    }
    if (page.size() < kJoinPage) co_return core::Result<void>();
    after = page.back().id;
  }
}

}  // namespace kadenza::services::listeners
