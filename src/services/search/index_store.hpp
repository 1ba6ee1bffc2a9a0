// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <vector>

#include <xapian.h>

#include "core/error.hpp"
#include "services/search/posting_lists.hpp"
#include "services/search/shard_index.hpp"
#include "services/search/vocabulary.hpp"

namespace kadenza::services::search {

/// The Xapian database on disk: one writer, a pool of readers, and the words in memory. reset(), write()
/// and compact() have one caller at a time; read() is thread-safe and may run beside them.
class IndexStore {
 public:
  using Documents = std::vector<std::pair<Xapian::docid, Xapian::Document>>;
  using Read = std::function<void(PostingLists&, const VocabularySnapshot&)>;
  /// As in ShardWriter. An index that does not say has all.
  struct Shards {
    ShardSet held = all_shards();
    ShardSet stored = all_shards();
  };

  /// `owner` names the catalogue that the index belongs to, and the version of its documents.
  IndexStore(std::filesystem::path directory, std::string owner, std::size_t readers);

  /// Opens the index that is there. False when there is none, or one that is damaged or not the owner's.
  core::Result<bool> open();
  /// Starts an empty index in place of whatever is there.
  core::Result<void> reset(const Shards& shards);
  /// Takes documents out, as far as they are there, adds or replaces others, and commits all of it with
  /// `last`, which says how far it goes. `words` are all words of the added ones. kNoSpace when the disk is
  /// full: the last commit stays, and the next call tries anew.
  core::Result<void> write(const std::vector<Xapian::docid>& removed, const Documents& documents,
                           std::uint64_t last, const Shards& shards, const Vocabulary::NewWords& words);
  /// Rewrites the files without their free space. Needs disk space for a second index meanwhile.
  core::Result<void> compact();

  /// Runs `work` on a reader that sees the last commit, once more from the start when the writer has
  /// overtaken the reader meanwhile. kCorrupted when the index turns out to be damaged.
  core::Result<void> read(const Read& work) const;

  std::uint64_t last() const noexcept { return last_; }
  std::uint64_t documents() const;
  /// As open() found them.
  const Shards& shards() const noexcept { return shards_; }
  /// Of the files at the last commit. Thread-safe.
  std::uint64_t bytes() const noexcept { return bytes_; }
  /// Thread-safe.
  VocabularySnapshot vocabulary() const;

 private:
  struct Reader {
    Xapian::Database database;
    std::uint64_t commit;
    std::uint64_t generation;
    std::shared_ptr<KeptLists> lists;  ///< of the database as this reader sees it
  };

  core::Result<void> attach(int flags);
  void save(std::uint64_t last, const Shards& shards);
  void measure();
  std::filesystem::path compacted_directory() const { return directory_ / "compacted"; }
  void read_once(const Read& work) const;
  /// Opening or reopening may itself be overtaken by the writer: DatabaseModifiedError.
  std::unique_ptr<Reader> take_reader() const;
  void return_reader(std::unique_ptr<Reader> reader) const;
  /// Those of the other readers that see the same commit.
  std::shared_ptr<KeptLists> lists_of(std::uint64_t commit, std::uint64_t generation) const;

  const std::filesystem::path directory_;
  const std::string owner_;
  const std::size_t readers_max_;

  Xapian::WritableDatabase writer_;
  bool attached_ = false;  // to the files, by `writer_`
  std::uint64_t last_ = 0;
  Shards shards_;
  std::atomic<std::uint64_t> bytes_{0};
  mutable std::shared_mutex files_mutex_;     // keeps readers from opening files while they are replaced
  std::atomic<std::uint64_t> commit_{0};      // counts commits: readers of an earlier one reopen
  std::atomic<std::uint64_t> generation_{0};  // counts resets: readers of an earlier one are thrown away
  std::unique_ptr<Vocabulary> vocabulary_;
  mutable std::mutex vocabulary_mutex_;  // guards the pointer

  mutable std::mutex readers_mutex_;  // guards the four below
  mutable std::vector<std::unique_ptr<Reader>> idle_;
  mutable std::size_t busy_ = 0;
  mutable std::shared_ptr<KeptLists> lists_;  // of the reader that was opened last
  mutable std::pair<std::uint64_t, std::uint64_t> lists_version_;
  mutable std::condition_variable reader_returned_;
};

}  // namespace kadenza::services::search
