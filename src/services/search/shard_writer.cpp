// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/shard_writer.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/log.hpp"
#include "services/search/seen_rows.hpp"
#include "services/search/terms.hpp"

namespace kadenza::services::search {

struct ShardWriter::Batch {
  template <class T>
  void add(RowKind kind, const catalogue::Row<T>& row) {
    documents.emplace_back(document_id(kind, row.position), document(kind, searched(row), words));
  }
  void remove(RowKind kind, catalogue::Position position) { removed.push_back(document_id(kind, position)); }

  std::vector<Xapian::docid> removed;
  IndexStore::Documents documents;
  Vocabulary::NewWords words;
};

core::Result<void> ShardWriter::open(std::uint64_t budget) {
  KADENZA_TRY(bool usable, store_.open());
  KADENZA_TRY(const auto totals, catalogue_.totals());
  KADENZA_TRY(const auto last_change, catalogue_.last_change());
  auto order = SongOrder::read(catalogue_);
  if (!order) usable = false;  // catching up from the start fills it
  contents_ = {std::make_shared<const SongOrder>(std::move(order).value_or(SongOrder())),
               store_.shards().held};
  stored_ = store_.shards().stored;
  // An index that is ahead belongs to a later state of the catalogue than this one, such as before a restored
  // backup.
  if (usable && store_.last() > last_change) usable = false;
  if (usable && store_.last() == last_change && contents_.held == stored_)
    usable = store_.documents() == contents_.order->songs_in(stored_) + totals.albums + totals.artists;
  assigned_ = usable ? stored_ : ShardSet().set(kNamesShard);
  if (shards_within(budget, totals.songs) == kSongShards) assigned_ = all_shards();
  if (!usable) KADENZA_TRY_VOID(reset());
  peak_documents_ = store_.documents();
  current_ = store_.last() == last_change;
  return {};
}

core::Result<void> ShardWriter::reset() {
  current_ = false;
  resharding_.reset();
  peak_documents_ = 0;
  {
    const std::lock_guard lock(mutex_);
    contents_.held = stored_ = assigned_;  // catching up fills them
  }
  return store_.reset({stored_, stored_});
}

core::Result<bool> ShardWriter::update() {
  if (damaged_) {
    KADENZA_TRY_VOID(reset());
    damaged_ = false;
  }
  begin_resharding();
  KADENZA_TRY(const auto changes, catalogue_.changes(store_.last(), batch_songs_));
  if (changes.last == store_.last() && !resharding_) {
    current_ = true;
    return false;
  }
  if (!changes.songs.empty() || !changes.removed.songs.empty()) {
    auto order = std::make_shared<const SongOrder>(contents_.order->with(changes));
    const std::lock_guard lock(mutex_);
    contents_.order = std::move(order);
  }
  Batch batch;
  add_changes(changes, batch);
  const bool caught_up = changes.songs.size() < batch_songs_;
  auto shards = IndexStore::Shards{contents_.held, stored_};
  auto progress = resharding_;
  if (progress && caught_up) {
    KADENZA_TRY(const auto done, add_resharding(batch));
    if (done) {
      progress->done = *done;
    } else {
      shards = {shards.held | progress->adding, shards.stored & ~progress->dropping};
      progress.reset();
    }
  }
  const auto written = store_.write(batch.removed, batch.documents, changes.last, shards, batch.words);
  if (!written) {
    if (written.error().code == core::Errc::kCorrupted) note_damage();
    return std::unexpected(written.error());
  }
  current_ = caught_up;
  if (std::exchange(resharding_, progress) && !progress) finish_resharding(shards);
  peak_documents_ = std::max(peak_documents_, store_.documents());
  return true;
}

void ShardWriter::begin_resharding() {
  const std::lock_guard lock(mutex_);
  if (resharding_ && (resharding_->adding & ~assigned_).any()) resharding_.reset();
  if (resharding_ || (contents_.held == assigned_ && stored_ == assigned_)) return;
  resharding_ = Resharding{.adding = assigned_ & ~contents_.held, .dropping = stored_ & ~assigned_};
  contents_.held &= assigned_;
  stored_ |= assigned_;
}

void ShardWriter::finish_resharding(const IndexStore::Shards& shards) {
  {
    const std::lock_guard lock(mutex_);
    contents_.held = shards.held;
  }
  // Xapian reuses the space of deleted documents, but never returns it.
  if (store_.documents() < peak_documents_ - peak_documents_ / 8) {
    if (const auto compacted = store_.compact(); !compacted)
      core::log::warn("cannot compact the search index: {}", compacted.error().detail);
    peak_documents_ = 0;
  }
  const std::lock_guard lock(mutex_);
  stored_ = shards.stored;
}

void ShardWriter::add_changes(const catalogue::Changes& changes, Batch& batch) const {
  for (const auto position : changes.removed.songs) batch.remove(RowKind::kSong, position);
  for (const auto position : changes.removed.albums) batch.remove(RowKind::kAlbum, position);
  for (const auto position : changes.removed.artists) batch.remove(RowKind::kArtist, position);
  const auto followed = resharding_ ? stored_ & ~resharding_->dropping : stored_;
  for (const auto& row : changes.songs) {
    if (followed[row.item.id.bytes[0]]) {
      batch.add(RowKind::kSong, row);
    } else {
      batch.remove(RowKind::kSong, row.position);  // an indexed song may have had the position
    }
  }
  for (const auto& row : changes.albums) batch.add(RowKind::kAlbum, row);
  for (const auto& row : changes.artists) batch.add(RowKind::kArtist, row);
}

core::Result<std::optional<catalogue::Position>> ShardWriter::add_resharding(Batch& batch) const {
  const auto& order = *contents_.order;
  std::vector<catalogue::Position> added;
  auto at = order.count_up_to(resharding_->done, order.size());
  for (std::size_t work = 0; at < order.size() && work < batch_songs_; ++at) {
    const auto shard = SongOrder::shard_in(order.key(at));
    if (resharding_->adding[shard]) added.push_back(order.position(at));
    if (resharding_->dropping[shard]) batch.remove(RowKind::kSong, order.position(at));
    if (resharding_->adding[shard] || resharding_->dropping[shard]) ++work;
  }
  KADENZA_TRY(const auto rows, catalogue_.rows(added, {}, {}));
  for (const auto& row : rows.songs) batch.add(RowKind::kSong, row);
  return at < order.size() ? std::optional(order.position(at - 1)) : std::nullopt;
}

bool ShardWriter::assign(ShardSet shards) {
  shards.set(kNamesShard);
  const std::lock_guard lock(mutex_);
  return std::exchange(assigned_, shards) != shards;
}

ShardWriter::Contents ShardWriter::contents() const {
  const std::lock_guard lock(mutex_);
  return contents_;
}

ShardStatus ShardWriter::status() const {
  const std::lock_guard lock(mutex_);
  const bool current = is_current();
  return {.assigned = assigned_,
          .building = !current || contents_.held != assigned_ || stored_ != assigned_,
          .library_songs = contents_.order->size(),
          .indexed_songs = current ? contents_.order->songs_in(contents_.held) : 0,
          .bytes = store_.bytes()};
}

}  // namespace kadenza::services::search
