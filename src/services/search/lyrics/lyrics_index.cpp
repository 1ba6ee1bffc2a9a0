// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/lyrics/lyrics_index.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <functional>
#include <map>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <xapian.h>

#include "core/base32.hpp"
#include "core/sha256.hpp"
#include "services/search/lyrics/passage.hpp"
#include "services/search/terms.hpp"
#include "services/search/xapian_errors.hpp"

namespace kadenza::services::search {
namespace {

/// Of the documents and terms. With another number, the database is begun anew.
constexpr int kLyricsVersion = 1;
constexpr std::size_t kFollowedRows = 1024;
/// A commit rewrites a block for nearly every word, and uncommitted texts take about 30 kB of memory each.
constexpr std::size_t kTextsPerCommit = 500;
/// The most frequent words that an unfinished one may stand for.
constexpr std::size_t kCompletionsMax = 32;

/// Worst first. A score is closeness·2⁴⁰ plus the upload time in seconds, which is below any name's.
enum class Closeness : std::uint8_t { kOneWrong = 1, kGaps, kUnfinished, kExact };
constexpr unsigned kClosenessShift = 40;

// Words are folded to lower case, so they cannot be mistaken for these terms.
std::string waiting_term(std::size_t shard) {
  return fmt::format("W{}", shard);
}
std::string text_term(std::size_t shard) {
  return fmt::format("T{}", shard);
}
std::string hash_term(const core::Digest& lyrics) {
  return "H" + lyrics.text().substr(0, 26);
}

/// The data of a document: the song's id, the hash, the upload time in seconds, and after a space the text.
struct SungSong {
  core::SongId song;
  core::Digest lyrics;
  std::uint32_t stored = 0;
  std::optional<std::string> text;

  static SungSong of(const Xapian::Document& document) {
    const auto data = document.get_data();
    SungSong entry;
    const auto size = entry.song.bytes.size();
    if (data.size() <= 2 * size) throw Xapian::DatabaseCorruptError("a lyrics document is too short");
    std::copy_n(data.data(), size, entry.song.bytes.begin());
    std::copy_n(data.data() + size, size, entry.lyrics.bytes.begin());
    const char* const end = data.data() + data.size();
    const char* const rest = std::from_chars(data.data() + 2 * size, end, entry.stored).ptr;
    if (rest != end) entry.text.emplace(rest + 1, end);
    return entry;
  }

  Xapian::Document document() const {
    Xapian::Document made;
    std::string data(song.bytes.begin(), song.bytes.end());
    data.append(lyrics.bytes.begin(), lyrics.bytes.end()).append(std::to_string(stored));
    made.set_data(text ? data + ' ' + *text : data);
    made.add_boolean_term(text ? text_term(song.bytes[0]) : waiting_term(song.bytes[0]));
    if (!text) return made;
    made.add_boolean_term(hash_term(lyrics));
    Xapian::termpos position = 0;
    for (const auto& word : sung_words(*text)) made.add_posting(word.text, ++position);
    return made;
  }
};

Xapian::Query completions(const Xapian::Database& database, const std::string& prefix) {
  std::vector<std::pair<Xapian::doccount, std::string>> words;
  for (auto at = database.allterms_begin(prefix); at != database.allterms_end(prefix); ++at)
    words.emplace_back(at.get_termfreq(), *at);
  std::ranges::sort(words, std::greater<>());
  std::vector<Xapian::Query> terms;
  for (std::size_t i = 0; i < std::min(words.size(), kCompletionsMax); ++i)
    terms.emplace_back(words[i].second);
  return {Xapian::Query::OP_OR, terms.begin(), terms.end()};
}

/// Empty if the query is too short for so loose a match.
Xapian::Query sung_query(const Xapian::Database& database, const std::vector<Token>& sought,
                         Closeness closeness) {
  std::vector<Xapian::Query> terms;
  terms.reserve(sought.size());
  for (const auto& word : sought) terms.emplace_back(word.text);
  const auto in_order = [](const std::vector<Xapian::Query>& parts, std::size_t gaps) {
    return Xapian::Query(Xapian::Query::OP_PHRASE, parts.begin(), parts.end(),
                         static_cast<Xapian::termcount>(parts.size() + gaps));
  };
  if (closeness == Closeness::kExact) return in_order(terms, 0);
  if (closeness == Closeness::kGaps && terms.size() >= 4) return in_order(terms, kSkippedWordsMax);
  if (closeness == Closeness::kUnfinished && terms.size() >= 2 && !sought.back().gram) {
    terms.back() = completions(database, sought.back().text);
    return terms.back().empty() ? Xapian::Query() : in_order(terms, 0);
  }
  if (closeness != Closeness::kOneWrong || terms.size() < 5) return {};
  std::vector<Xapian::Query> variants;
  for (std::size_t wrong = 0; wrong < terms.size(); ++wrong) {
    auto rest = terms;
    rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(wrong));
    variants.push_back(in_order(rest, 1));
  }
  return {Xapian::Query::OP_OR, variants.begin(), variants.end()};
}

}  // namespace

/// The database while it is open. Its functions throw Xapian's errors.
class LyricsIndex::Open {
 public:
  Open(const std::filesystem::path& directory, const catalogue::Catalogue& catalogue,
       std::uint64_t last_change)
      : catalogue_(catalogue),
        database_(directory.string(), Xapian::DB_CREATE_OR_OPEN | Xapian::DB_BACKEND_GLASS) {
    const auto owner =
        fmt::format("{} {}", kLyricsVersion, core::base32_encode(catalogue.database().identity()));
    const auto last = database_.get_metadata("last");
    std::from_chars(last.data(), last.data() + last.size(), last_);
    if (database_.get_metadata("owner") == owner && last_ <= last_change) return;
    database_.close();
    database_ = Xapian::WritableDatabase(directory.string(),
                                         Xapian::DB_CREATE_OR_OVERWRITE | Xapian::DB_BACKEND_GLASS);
    database_.set_metadata("owner", owner);
    last_ = 0;
  }

  core::Result<bool> follow(const ShardSet& wanted) {
    if (wanted != wanted_) want(wanted);
    const auto writes = catalogue_.database().writes();
    if (!current_ || writes != writes_) {
      KADENZA_TRY(const auto changes, catalogue_.changes(last_, kFollowedRows));
      if (changes.last != last_) apply(changes);
      current_ = changes.songs.size() < kFollowedRows;
      writes_ = writes;
    }
    drop_unwanted();
    return !current_ || unwanted_.any();
  }

  std::optional<Waiting> next_waiting() const {
    if (untried_.empty()) return std::nullopt;
    const auto id = untried_.begin()->first;
    const auto entry = SungSong::of(database_.get_document(id));
    return Waiting{id, entry.song, entry.lyrics};
  }

  void store(const Waiting& waiting, const core::Result<std::string>& text) {
    if (!untried_.contains(waiting.document)) return;
    auto entry = SungSong::of(database_.get_document(waiting.document));
    if (entry.song != waiting.song || entry.lyrics != waiting.lyrics) return;
    if (text && core::sha256(*text) == entry.lyrics) {
      entry.text = searched_lyrics(*text);
      return put(waiting.document, entry);
    }
    auto failed = untried_.extract(waiting.document);
    failed.mapped().lost = !text && text.error().code == core::Errc::kNotFound;
    failed_.insert(std::move(failed));
  }

  bool retry() {
    const bool any = !failed_.empty();
    untried_.merge(failed_);
    return any;
  }

  void commit() {
    if (std::exchange(changed_, false)) database_.commit();
    uncommitted_texts_ = 0;
  }

  ShardHits find(const ShardQuery& query) const {
    ShardHits hits{.searched = current_ ? query.shards & wanted_ : ShardSet()};
    for (const auto* gaps : {&untried_, &failed_}) {
      for (const auto& [id, gap] : *gaps)
        if (!gap.lost) hits.searched.reset(gap.shard);
    }
    const auto sought = sought_words(query.text);
    const auto limit = sought.empty() ? 0 : std::min(query.songs, core::kLyricsHitsMax);
    using enum Closeness;
    for (const auto closeness : {kExact, kUnfinished, kGaps, kOneWrong}) {
      if (hits.songs.size() >= limit || (closeness < kUnfinished && !hits.songs.empty())) break;
      append_hits(sought, closeness, limit, hits.songs);
    }
    std::ranges::sort(hits.songs, std::less<>());
    return hits;
  }

 private:
  /// A waiting document of a wanted shard.
  struct Gap {
    std::size_t shard = 0;
    bool lost = false;
  };

  void want(const ShardSet& wanted) {
    const auto is_unwanted = [&wanted](const auto& gap) { return !wanted[gap.second.shard]; };
    std::erase_if(untried_, is_unwanted);
    std::erase_if(failed_, is_unwanted);
    for (std::size_t shard = 0; shard < kSongShards; ++shard) {
      unwanted_[shard] = !wanted[shard];
      if (!wanted[shard] || wanted_[shard]) continue;
      const auto term = waiting_term(shard);
      for (auto at = database_.postlist_begin(term); at != database_.postlist_end(term); ++at)
        untried_.emplace(*at, Gap{shard});
    }
    wanted_ = wanted;
  }

  /// At most kTextsPerCommit of them.
  void drop_unwanted() {
    std::size_t dropped = 0;
    for (std::size_t shard = 0; shard < kSongShards; ++shard) {
      while (unwanted_[shard] && dropped < kTextsPerCommit) {
        const auto id = first_with(text_term(shard));
        unwanted_[shard] = id.has_value();
        if (!id) break;
        auto entry = SungSong::of(database_.get_document(*id));
        entry.text.reset();
        put(*id, entry);
        ++dropped;
      }
    }
    if (dropped > 0) commit();
  }

  void apply(const catalogue::Changes& changes) {
    // Texts are looked up first: a corrected song may have moved to another position.
    std::map<Xapian::docid, std::optional<SungSong>> entries;
    for (const auto position : changes.removed.songs) entries[document_id(RowKind::kSong, position)];
    for (const auto& row : changes.songs) {
      auto& entry = entries[document_id(RowKind::kSong, row.position)];
      if (!row.item.lyrics) continue;
      const auto stored = std::chrono::floor<std::chrono::seconds>(row.newest.time_since_epoch());
      entry = SungSong{row.item.id, *row.item.lyrics, static_cast<std::uint32_t>(stored.count()), {}};
      const auto same = wanted_[row.item.id.bytes[0]] ? first_with(hash_term(entry->lyrics)) : std::nullopt;
      if (same) entry->text = SungSong::of(database_.get_document(*same)).text;
    }
    for (const auto& [id, entry] : entries) entry ? put(id, *entry) : remove(id);
    last_ = changes.last;
    database_.set_metadata("last", std::to_string(last_));
    changed_ = true;
  }

  std::optional<Xapian::docid> first_with(const std::string& term) const {
    const auto first = database_.postlist_begin(term);
    return first == database_.postlist_end(term) ? std::nullopt : std::optional(*first);
  }

  void put(Xapian::docid id, const SungSong& entry) {
    database_.replace_document(id, entry.document());
    changed_ = true;
    untried_.erase(id);
    failed_.erase(id);
    if (!entry.text && wanted_[entry.song.bytes[0]]) untried_.emplace(id, Gap{entry.song.bytes[0]});
    if (entry.text && ++uncommitted_texts_ >= kTextsPerCommit) commit();
  }

  void remove(Xapian::docid id) {
    if (database_.get_doccount() == 0) return;
    untried_.erase(id);
    failed_.erase(id);
    try {
      (void)database_.get_doclength(id);  // a deletion that fails may discard the uncommitted changes
    } catch (const Xapian::DocNotFoundError&) {
      return;  // the song had no lyrics
    }
    database_.delete_document(id);
  }

  /// Newer songs have smaller document ids, so the search can end with the first that match.
  void append_hits(const std::vector<Token>& sought, Closeness closeness, std::uint32_t limit,
                   std::vector<Hit>& hits) const {
    Xapian::Enquire enquire(database_);
    enquire.set_weighting_scheme(Xapian::BoolWeight());
    enquire.set_query(sung_query(database_, sought, closeness));
    const auto found = enquire.get_mset(0, limit);
    for (auto at = found.begin(); at != found.end() && hits.size() < limit; ++at) {
      const auto entry = SungSong::of(at.get_document());
      const core::Digest id{entry.song.bytes};
      if (!entry.text || std::ranges::contains(hits, id, &Hit::id)) continue;
      hits.push_back({std::uint64_t{std::to_underlying(closeness)} << kClosenessShift | entry.stored, id,
                      best_line(*entry.text, sought)});
    }
  }

  const catalogue::Catalogue& catalogue_;
  Xapian::WritableDatabase database_;
  std::uint64_t last_ = 0;    // change of the catalogue
  std::uint64_t writes_ = 0;  // of its database, before it was last read
  bool current_ = false;
  bool changed_ = false;  // since the last commit
  std::size_t uncommitted_texts_ = 0;
  ShardSet wanted_;
  ShardSet unwanted_;  // may still have texts
  std::map<Xapian::docid, Gap> untried_, failed_;
};

template <class T, class Work>
core::Result<T> LyricsIndex::use(const Work& work) {
  core::Result<T> result;
  const auto done = guarded([&]() -> core::Result<void> {
    if (!open_) {
      KADENZA_TRY(const auto last_change, catalogue_.last_change());
      std::filesystem::create_directories(directory_);
      open_ = std::make_unique<Open>(directory_, catalogue_, last_change);
    }
    result = work(*open_);
    return {};
  });
  if (done) return result;
  open_.reset();
  std::error_code ignored;
  if (done.error().code != core::Errc::kUnavailable && has_room(directory_))
    std::filesystem::remove_all(directory_, ignored);
  return core::fail(core::Errc::kUnavailable, done.error().detail);
}

LyricsIndex::LyricsIndex(std::filesystem::path directory, const catalogue::Catalogue& catalogue)
    : directory_(std::move(directory)), catalogue_(catalogue) {
  std::error_code ignored;
  if (std::filesystem::exists(directory_, ignored)) (void)commit();  // follow() reports an error that lasts
}

LyricsIndex::~LyricsIndex() = default;

core::Result<bool> LyricsIndex::follow(const ShardSet& wanted) {
  return use<bool>([&wanted](Open& open) { return open.follow(wanted); });
}

core::Result<std::optional<LyricsIndex::Waiting>> LyricsIndex::next_waiting() {
  return use<std::optional<Waiting>>([](const Open& open) { return open.next_waiting(); });
}

core::Result<void> LyricsIndex::store(const Waiting& waiting, const core::Result<std::string>& text) {
  return use<void>([&](Open& open) {
    open.store(waiting, text);
    return core::Result<void>();
  });
}

bool LyricsIndex::retry() {
  return open_ && open_->retry();
}

core::Result<void> LyricsIndex::commit() {
  return use<void>([](Open& open) {
    open.commit();
    return core::Result<void>();
  });
}

core::Result<ShardHits> LyricsIndex::find(const ShardQuery& query) {
  return use<ShardHits>([&query](const Open& open) { return open.find(query); });
}

bool LyricsIndex::is_verbatim(const Hit& hit) {
  return hit.score >> kClosenessShift >= std::to_underlying(Closeness::kUnfinished);
}

}  // namespace kadenza::services::search
