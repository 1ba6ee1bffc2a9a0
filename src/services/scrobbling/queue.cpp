// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/scrobbling/queue.hpp"

#include <algorithm>
#include <fstream>
#include <system_error>

#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Transaction.h>

#include "core/log.hpp"
#include "services/catalogue/connection.hpp"

namespace kadenza::services::scrobbling {
namespace {

using catalogue::Query;

constexpr std::uint32_t kQueueCacheKib = 256;
// AUTOINCREMENT: the id of a dropped play that is being sent must not name a new one.
constexpr const char* kQueueSchema = R"(
  PRAGMA auto_vacuum = FULL;
  PRAGMA secure_delete = ON;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS plays (
    id INTEGER PRIMARY KEY AUTOINCREMENT, service INTEGER NOT NULL, account TEXT NOT NULL,
    connection TEXT NOT NULL, started INTEGER NOT NULL, track TEXT NOT NULL);
  CREATE INDEX IF NOT EXISTS plays_in_order ON plays (service, account, started);
)";

std::int32_t service_column(const Queue::Key& key) {
  return static_cast<std::int32_t>(key.first);
}

std::size_t changed_rows(catalogue::Connection& database) {
  return static_cast<std::size_t>(database.raw().getChanges());
}

}  // namespace

Queue::Queue(std::filesystem::path file, QueueLimits limits) : file_(std::move(file)), limits_(limits) {}

Queue::~Queue() = default;

void Queue::open() {
  namespace fs = std::filesystem;
  std::ofstream(file_, std::ios::app).close();
  std::error_code ignored;
  fs::permissions(file_, fs::perms::owner_read | fs::perms::owner_write, ignored);
  auto database =
      std::make_unique<catalogue::Connection>(file_, catalogue::Connection::Mode::kReadWrite, kQueueCacheKib);
  database->raw().exec(kQueueSchema);
  Counts counts;
  {
    Query query(*database, "SELECT service, account, count(*) FROM plays GROUP BY service, account");
    while (query.step())
      counts[{static_cast<Service>(query.integer(0)), query.text(1)}] =
          static_cast<std::size_t>(query.integer(2));
  }
  database_ = std::move(database);
  publish(std::move(counts));
}

core::Result<void> Queue::transact(const std::function<void(catalogue::Connection&, Counts&)>& work) {
  const std::lock_guard lock(database_mutex_);
  for (bool replaced = false;; replaced = true) {
    try {
      if (!database_) open();
      Counts counts = waiting();
      SQLite::Transaction transaction(database_->raw());
      work(*database_, counts);
      transaction.commit();
      publish(std::move(counts));
      return {};
    } catch (const SQLite::Exception& exception) {
      database_.reset();
      const core::Errc code = catalogue::to_error(exception).code;
      if (code != core::Errc::kCorrupted || replaced)
        return core::fail(code, file_.filename().string() + ": " + exception.what());
      auto aside = file_;
      aside += ".corrupt";
      core::log::warn("the scrobbling queue is corrupt and starts empty; the old one is {}", aside.string());
      std::error_code ignored;
      std::filesystem::rename(file_, aside, ignored);
    }
  }
}

void Queue::publish(Counts counts) {
  std::erase_if(counts, [](const auto& entry) { return entry.second == 0; });
  const std::lock_guard lock(counts_mutex_);
  counts_ = std::move(counts);
}

Queue::Counts Queue::waiting() const {
  const std::lock_guard lock(counts_mutex_);
  return counts_;
}

core::Result<void> Queue::load() {
  std::error_code unknown;
  if (!exists(file_, unknown) && !unknown) return {};
  return transact([](catalogue::Connection&, Counts&) {});
}

core::Result<Queue::Counts> Queue::push(const Key& key, const std::string& connection,
                                        std::span<const Listen> listens) {
  Counts dropped;
  const auto work = [&](catalogue::Connection& database, Counts& counts) {
    dropped.clear();
    for (const Listen& listen : listens) {
      const std::string track = listen.track.encode();
      Query(database,
            "INSERT INTO plays (service, account, connection, started, track) VALUES (?, ?, ?, ?, ?)",
            service_column(key), key.second, connection,
            static_cast<std::int64_t>(listen.started.time_since_epoch().count()), track)
          .run();
    }
    const auto drop_oldest = [&](const Key& of, std::size_t count) {
      Query(database,
            "DELETE FROM plays WHERE id IN "
            "(SELECT id FROM plays WHERE service = ? AND account = ? ORDER BY started, id LIMIT ?)",
            service_column(of), of.second, static_cast<std::int64_t>(count))
          .run();
      counts[of] -= count;
      dropped[of] += count;
    };
    const std::size_t own = counts[key] += listens.size();
    if (own > limits_.per_user) drop_oldest(key, own - limits_.per_user);
    std::size_t total = 0;
    for (const auto& entry : counts) total += entry.second;
    for (; total > limits_.total; --total)
      drop_oldest(std::ranges::max_element(counts, {}, &Counts::value_type::second)->first, 1);
  };
  KADENZA_TRY_VOID(transact(work));
  return dropped;
}

core::Result<std::vector<Queue::Entry>> Queue::front(const Key& key, std::size_t limit) {
  std::vector<Entry> entries;
  const auto work = [&](catalogue::Connection& database, Counts& counts) {
    entries.clear();
    Query query(database,
                "SELECT id, connection, started, track FROM plays WHERE service = ? AND account = ? "
                "ORDER BY started, id LIMIT ?",
                service_column(key), key.second, static_cast<std::int64_t>(limit));
    while (query.step()) {
      Entry& entry = entries.emplace_back(Entry{query.integer(0), query.text(1), std::nullopt});
      if (auto track = Track::decode(query.text(3)))
        entry.listen =
            Listen{std::move(*track), std::chrono::sys_seconds(std::chrono::seconds(query.integer(2)))};
    }
    if (entries.size() < limit) counts[key] = entries.size();
  };
  KADENZA_TRY_VOID(transact(work));
  return entries;
}

core::Result<void> Queue::move(const Key& key, const std::string& account) {
  return transact([&](catalogue::Connection& database, Counts& counts) {
    Query(database, "UPDATE plays SET account = ? WHERE service = ? AND account = ?", account,
          service_column(key), key.second)
        .run();
    counts.erase(key);
    counts[{key.first, account}] += changed_rows(database);
  });
}

core::Result<void> Queue::remove(const Key& key, std::span<const std::int64_t> ids) {
  return transact([&](catalogue::Connection& database, Counts& counts) {
    if (!counts.contains(key)) return;
    for (const std::int64_t id : ids) {
      Query(database, "DELETE FROM plays WHERE id = ? AND service = ? AND account = ?", id,
            service_column(key), key.second)
          .run();
      counts[key] -= std::min(counts[key], changed_rows(database));
    }
  });
}

}  // namespace kadenza::services::scrobbling
