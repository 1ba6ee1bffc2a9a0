// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/documents/local_documents.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/sha256.hpp"
#include "services/catalogue/connection.hpp"
#include "services/catalogue/database.hpp"

namespace kadenza::services::documents {
namespace {

using catalogue::Connection;
using catalogue::Query;
using core::Result;

std::string text_of(std::span<const std::uint8_t> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
std::span<const std::uint8_t> bytes_of(const std::string& text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

/// From the columns hash, state, revision. Empty if the row is corrupt.
std::optional<Revision> revision_in(const Query& query) {
  auto text = text_of(query.blob(1));
  if (!std::ranges::equal(core::sha256(text).bytes, query.blob(0))) return std::nullopt;
  return Revision{std::move(text), query.integer(2)};
}

DocumentStore::State state_in(const Query& query, const core::DocumentId& id,
                              const DocumentSnapshots& snapshots) {
  if (auto row = revision_in(query)) return std::move(row->state);
  if (auto snapshot = snapshots.read(id)) return std::move(snapshot->state);
  core::log::warn("a document in library.db is corrupt; it will be fetched from another node");
  return std::nullopt;
}

constexpr const char* kFindDocument = "SELECT hash, state, revision FROM documents WHERE id = ?1";

DocumentStore::State find_in(Connection& connection, const core::DocumentId& id,
                             const DocumentSnapshots& snapshots) {
  Query query(connection, kFindDocument, id);
  return query.step() ? state_in(query, id, snapshots) : std::nullopt;
}

std::int64_t next_revision(Connection& connection) {
  Query query(connection, "SELECT value FROM totals WHERE name = 'document_revision'");
  return query.step() ? query.integer(0) + 1 : 1;
}

void put_in(Connection& connection, const core::DocumentId& id, const Revision& revision) {
  Query(connection, "INSERT OR REPLACE INTO documents VALUES (?1, ?2, ?3, ?4)", id,
        core::sha256(revision.state), bytes_of(revision.state), revision.number)
      .run();
  Query(connection, "UPDATE totals SET value = max(value, ?1) WHERE name = 'document_revision'",
        revision.number)
      .run();
}

}  // namespace

core::Task<Result<DocumentStore::State>> LocalDocuments::find(core::DocumentId id) {
  co_return co_await core::run_on(blocking_, [this, id] {
    return database_.read(
        [&](Connection& connection) -> Result<State> { return find_in(connection, id, snapshots_); });
  });
}

core::Task<Result<void>> LocalDocuments::update(core::DocumentId id, Change change) {
  co_return co_await core::run_on(blocking_,
                                  [this, id, change = std::move(change)] { return update_now(id, change); });
}

Result<void> LocalDocuments::update_now(const core::DocumentId& id, const Change& change) {
  const std::lock_guard lock(lock_of(id));
  std::optional<Revision> written;
  auto done = database_.write([&](catalogue::Transaction& transaction) -> Result<void> {
    auto& connection = transaction.connection();
    const auto before = find_in(connection, id, snapshots_);
    KADENZA_TRY(auto after, change(before));
    if (after == before) return {};
    if (!after) {
      Query(connection, "DELETE FROM documents WHERE id = ?1", id).run();
      return snapshots_.remove(id);
    }
    written = Revision{std::move(*after), next_revision(connection)};
    put_in(connection, id, *written);
    return {};
  });
  if (done && written) snapshots_.write(id, *written);
  return done;
}

Result<std::size_t> LocalDocuments::reconcile(const std::stop_token& stop) {
  KADENZA_TRY(const auto files, snapshots_.ids());
  std::set ids(files.begin(), files.end());
  KADENZA_TRY_VOID(database_.read([&](Connection& connection) -> Result<void> {
    for (Query rows(connection, "SELECT id FROM documents"); rows.step();)
      ids.insert(rows.id<core::DocumentId>(0));
    return {};
  }));
  std::size_t count = 0;
  for (const auto& id : ids) {
    if (stop.stop_requested()) break;
    KADENZA_TRY(const bool restored, reconcile_one(id));
    if (restored) ++count;
  }
  return count;
}

Result<bool> LocalDocuments::reconcile_one(const core::DocumentId& id) {
  const std::lock_guard lock(lock_of(id));
  const auto read_row = [&](Connection& connection) -> Result<std::optional<Revision>> {
    Query query(connection, kFindDocument, id);
    return query.step() ? revision_in(query) : std::nullopt;
  };
  KADENZA_TRY(const auto row, database_.read(read_row));
  const auto snapshot = snapshots_.read(id);
  if (row == snapshot) return false;
  if (row && (!snapshot || snapshot->number <= row->number)) {
    snapshots_.write(id, *row);
    return false;
  }
  KADENZA_TRY_VOID(database_.write([&](catalogue::Transaction& transaction) -> Result<void> {
    put_in(transaction.connection(), id, *snapshot);
    return {};
  }));
  return true;
}

core::Task<Result<std::vector<DocumentStore::Stored>>> LocalDocuments::page(
    std::optional<core::DocumentId> after, std::size_t limit) {
  co_return co_await core::run_on(blocking_, [this, after, limit] {
    return database_.read([&](Connection& connection) -> Result<std::vector<Stored>> {
      std::vector<Stored> page;
      Query query(
          connection,
          "SELECT hash, state, revision, id FROM documents WHERE ?1 IS NULL OR id > ?1 ORDER BY id LIMIT ?2",
          after, std::uint64_t{limit});
      while (query.step()) {
        const auto id = query.id<core::DocumentId>(3);
        page.push_back({id, state_in(query, id, snapshots_)});
      }
      return page;
    });
  });
}

}  // namespace kadenza::services::documents
