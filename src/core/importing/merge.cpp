// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/importing/merge.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include <fmt/format.h>

#include "core/importing/lease.hpp"
#include "core/importing/rule_references.hpp"
#include "core/sha256.hpp"
#include "core/smart/nsp.hpp"
#include "core/song_editor.hpp"

namespace kadenza::core::importing {
namespace {

/// Listeners refuses earlier plays: they come from unset clocks.
constexpr WallTime kEarliestTime{std::chrono::sys_days(std::chrono::year(1990) / 1 / 1)};
/// Spotify's two histories give one play different times, since one of them has no seconds.
constexpr std::chrono::milliseconds kSameStream = std::chrono::minutes(1);
/// Written under the deadline of one step.
constexpr std::size_t kItemsPerStep = 10'000;
constexpr std::size_t kLabelBytesMax = 200;
constexpr int kRuleReferenceDepthMax = 8;

std::chrono::year_month month_of(WallTime time) {
  const std::chrono::year_month_day date(std::chrono::floor<std::chrono::days>(time));
  return date.year() / date.month();
}

std::string short_label(std::string label) {
  shorten(label, kLabelBytesMax);
  return label;
}

/// Of a description such as "star ID". Stored, so descriptions never change.
Journal::Key journal_key(std::string_view description) {
  const auto hash = sha256(description);
  Journal::Key key = 0;
  for (const auto byte : std::span(hash.bytes).first<sizeof key>()) key = key << 8U | byte;
  return key;
}

struct Insertion {
  std::size_t index = 0;  ///< in the completed playlist
  SongId song;
};

/// The songs of `source` that `have` lacks, by index. Each follows the one that it follows in `source`.
std::vector<Insertion> missing_songs(const std::vector<SongId>& have, const std::vector<SongId>& source) {
  std::multimap<SongId, std::size_t> unused;
  for (std::size_t i = 0; i < have.size(); ++i) unused.emplace(have[i], i);
  std::vector<std::vector<SongId>> gaps(have.size() + 1);  // before each song, and at the end
  std::size_t gap = have.size();
  for (const SongId& song : source) {
    const auto same = unused.lower_bound(song);
    if (same == unused.end() || same->first != song) {
      gaps[gap].push_back(song);
      continue;
    }
    // The first common song takes those before it along.
    if (unused.size() == have.size()) gaps[same->second].swap(gaps.back());
    gap = same->second + 1;
    unused.erase(same);
  }
  std::vector<Insertion> missing;
  for (std::size_t i = 0; i < gaps.size(); ++i) {
    for (const SongId& song : gaps[i]) missing.push_back({i + missing.size(), song});
  }
  return missing;
}

/// Takes the entries that were added in one block, at the first one's index, to their own indexes.
std::vector<PlaylistEdit::Move> spread(const std::vector<Insertion>& missing, const Playlist& before,
                                       const Playlist& after) {
  std::set<std::string_view> old;
  for (const auto& entry : before.entries) old.insert(entry.id);
  std::vector<PlaylistEdit::Move> moves;
  std::size_t next = 0;
  for (const auto& entry : after.entries) {
    if (next == missing.size() || old.contains(entry.id) || entry.song.id != missing[next].song) continue;
    if (missing[next].index != missing.front().index + next) moves.push_back({entry.id, missing[next].index});
    ++next;
  }
  std::ranges::reverse(moves);
  return moves;
}

class Merger {
 public:
  Merger(History history, Matcher& matcher, Listeners& listeners, Journal& journal, MergeRequest request)
      : history_(std::move(history)),
        matcher_(matcher),
        listeners_(listeners),
        journal_(journal),
        source_(history_.source),
        who_(std::move(request.who)),
        now_(request.clock.wall_now()),
        dry_run_(request.dry_run),
        restore_(request.restore),
        lease_(journal, who_, request.clock, request.timers) {}

  Task<Result<Report>> run() {
    const auto merged = co_await merge_all();
    co_await lease_.release();
    KADENZA_CO_TRY_VOID(merged);
    if (left_removed_ > 0) {
      report_.skipped.push_back(
          {core::message("import_part_removed", "Items that you removed"),
           core::message("import_left_removed",
                         "An earlier import added them ({}). “kadenza import --restore” adds them again.",
                         left_removed_)});
    }
    co_return std::move(report_);
  }

 private:
  Task<Result<void>> merge_all() {
    KADENZA_CO_TRY_VOID(co_await hold_lease());
    KADENZA_CO_TRY(mine_, co_await listeners_.current_annotations(who_, true, deadline()));
    KADENZA_CO_TRY(earlier_, co_await journal_.read_journal(who_, deadline()));
    KADENZA_CO_TRY(found_, co_await matcher_.find_all(history_));
    KADENZA_CO_TRY(const auto better, co_await keep_earlier_matches());
    KADENZA_CO_TRY_VOID(co_await report_matches());
    KADENZA_CO_TRY_VOID(co_await merge_marks(true));
    KADENZA_CO_TRY_VOID(co_await merge_marks(false));
    KADENZA_CO_TRY_VOID(co_await write_journal());
    KADENZA_CO_TRY_VOID(co_await merge_plays());
    KADENZA_CO_TRY_VOID(co_await merge_playlists());
    KADENZA_CO_TRY_VOID(co_await merge_bookmarks());
    KADENZA_CO_TRY_VOID(co_await merge_queue());
    if (who_.role == Role::kAdmin) KADENZA_CO_TRY_VOID(co_await merge_stations());
    KADENZA_CO_TRY_VOID(co_await write_journal());
    // Counts and dates may cover the whole library, so the entries make room for writing them.
    auto counts = new_counts();
    for (const auto& [index, found] : better) found_[index] = found;
    auto dates = dates_added();
    history_ = History();
    found_ = std::vector<Found>();
    KADENZA_CO_TRY_VOID(co_await merge_counts(std::move(counts)));
    KADENZA_CO_TRY_VOID(co_await merge_dates(std::move(dates)));
    KADENZA_CO_TRY_VOID(co_await merge_smart_playlists());
    co_return co_await write_journal();
  }

  /// Before each step that is not idempotent. The lease may expire during the others.
  Task<Result<void>> hold_lease() {
    if (dry_run_) co_return Result<void>();
    co_return co_await lease_.hold();
  }

  Deadline deadline() const { return matcher_.deadline(); }
  /// For one call that writes so many items.
  Deadline deadline_for(std::size_t items) const {
    return deadline() + std::chrono::seconds(30) * static_cast<std::int64_t>(items / kItemsPerStep);
  }

  std::optional<SongId> song_of(std::size_t index) const {
    if (!found_[index].id || history_.entries()[index].kind != ItemKind::kSong) return std::nullopt;
    return SongId{found_[index].id->bytes};
  }

  std::optional<WallTime> plausible(std::optional<WallTime> time) const {
    return time && *time >= kEarliestTime && *time <= now_ ? time : std::nullopt;
  }

  Result<void> require_complete() const {
    if (!who_.receipt.stale()) return {};
    return fail(Errc::kUnavailable,
                core::message("personal_data_unavailable",
                              "Too few nodes are online to read all of your data. Try again later."));
  }

  /// Whether to add an item of the source. The next settle() decides whether the journal gets it.
  bool offer(std::string_view description, bool user_has_it) {
    if (source_ == Source::kKadenza) return !user_has_it;
    const auto key = journal_key(description);
    if (!earlier_.items.contains(key)) {
      unsettled_.push_back(key);
    } else if (!user_has_it && !restore_) {
      ++left_removed_;
      return false;
    }
    return !user_has_it;
  }

  /// After the writes, because the journal must not list what a failed import never added.
  Task<Result<void>> write_journal() {
    auto records = std::exchange(noted_, {});
    if (dry_run_) co_return Result<void>();
    KADENZA_CO_TRY_VOID(co_await follow_recreated_playlists());  // before the journal forgets their old ids
    const auto by = deadline_for(records.items.size());
    const auto written = co_await journal_.extend_journal(who_, std::move(records), by);
    std::size_t unreported = 0;
    co_return settle(written, core::message("import_part_journal", "Import journal"), unreported);
  }

  /// What only this part fails for is reported, and the import goes on. Otherwise `counter` grows by `count`.
  template <class T>
  Result<void> settle(const Result<T>& written, Message name, std::size_t& counter, std::size_t count = 1) {
    const auto offered = std::exchange(unsettled_, {});
    if (written) {
      noted_.items.insert(offered.begin(), offered.end());
      counter += count;
      return {};
    }
    const Error& error = written.error();
    if (error.code != Errc::kInvalidArgument && error.code != Errc::kTooLarge &&
        error.code != Errc::kConflict && error.detail.id() != "smart_playlists_need_upgrade")
      return std::unexpected(error);
    report_.skipped.push_back({std::move(name), error.detail});
    return {};
  }

  /// The entries that have personal data.
  std::vector<bool> used_entries() const {
    const std::unordered_set<SongId> queued(history_.queue.songs.begin(), history_.queue.songs.end());
    std::vector<bool> used;
    for (const Entry& entry : history_.entries())
      used.push_back(entry.is_annotated() || (entry.id && queued.contains({entry.id->bytes})));
    for (const auto& playlist : history_.playlists()) {
      for (const EntryIndex song : playlist.songs) used[song] = true;
    }
    for (const auto& bookmark : history_.bookmarks()) used[bookmark.song] = true;
    return used;
  }

  /// A track whose data went to another release of the recording stays with that song while it exists, or
  /// its plays would count twice. Returns the matches that this overrides.
  Task<Result<std::map<std::size_t, Found>>> keep_earlier_matches() {
    std::map<std::size_t, Found> overridden;
    const auto used = used_entries();
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      if (!used[i] || entry.kind != ItemKind::kSong || source_ == Source::kKadenza) continue;
      const auto key = journal_key(fmt::format("match {} {} {} {}\n{}\n{}\n{}\n{}", to_string(source_),
                                               entry.disc, entry.track, entry.duration.count(), entry.title,
                                               entry.artist, entry.album, entry.path));
      if (const auto known = earlier_.targets.find(key); known != earlier_.targets.end()) {
        if (found_[i].id == known->second) continue;
        const SongId earlier{known->second.bytes};
        const auto song = co_await matcher_.library().song(earlier, deadline());
        if (!song && song.error().code != Errc::kNotFound) co_return std::unexpected(song.error());
        if (song) {
          overridden.emplace(i, std::exchange(found_[i], {.id = Digest{song->id.bytes}}));
          continue;
        }
      }
      if (found_[i].id && found_[i].other_release) noted_.targets.emplace(key, *found_[i].id);
    }
    co_return overridden;
  }

  Task<Result<void>> report_matches() {
    const auto used = used_entries();
    std::vector<ItemRef> candidates;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      const Found& found = found_[i];
      if (found.wants_hash) report_.hash_wanted.push_back(static_cast<EntryIndex>(i));
      // Kadenza's export lists the whole library for its dates.
      const bool missed = entry.kind == ItemKind::kSong && (source_ != Source::kKadenza || !entry.added);
      if (!found.id && !used[i] && !missed) continue;
      if (entry.kind == ItemKind::kSong) {
        ++report_.tracks;
        report_.matched += found.id ? 1U : 0U;
      }
      if (found.id) continue;
      if (found.candidates.empty()) {
        if (report_.unmatched.size() < kListedMax) report_.unmatched.push_back(short_label(entry.label()));
      } else if (report_.ambiguous.size() < kListedMax) {
        const auto name =
            entry.album.empty() ? entry.label() : fmt::format("{} ({})", entry.label(), entry.album);
        report_.ambiguous.push_back({short_label(name), std::vector<std::string>(found.candidates.size())});
        for (const Digest& id : found.candidates) candidates.push_back({entry.kind, id});
      }
    }
    KADENZA_CO_TRY(auto labels, co_await matcher_.labels(std::move(candidates)));
    auto label = labels.begin();
    for (auto& ambiguous : report_.ambiguous) {
      for (auto& candidate : ambiguous.candidates) candidate = short_label(std::move(*label++));
    }
    co_return Result<void>();
  }

  /// Stars or else ratings: apart, so that a limit of one does not refuse the other.
  Task<Result<void>> merge_marks(bool stars) {
    std::vector<Mark> marks;
    std::unordered_set<Digest> seen;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      const auto& id = found_[i].id;
      if (!id || !(stars ? entry.starred : entry.rating > 0) || !seen.insert(*id).second) continue;
      const ItemRef item{entry.kind, *id};
      const auto own = mine_->of(item);
      if (stars && offer("star " + id->text(), own.starred.has_value()))
        marks.push_back({item, true, std::nullopt, entry.starred_at});
      if (!stars && offer("rating " + id->text(), own.rating > 0))
        marks.push_back({item, std::nullopt, entry.rating, std::nullopt});
    }
    const auto count = marks.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.mark(who_, std::move(marks), deadline_for(count));
    if (stars) co_return settle(written, core::message("import_part_stars", "Stars"), report_.stars, count);
    co_return settle(written, core::message("import_part_ratings", "Ratings"), report_.ratings, count);
  }

  /// The plays that the user lacks, as far as their months have room.
  std::vector<Play> new_plays() {
    const auto& entries = history_.entries();
    if (std::ranges::all_of(entries, [](const Entry& entry) { return entry.plays.empty(); })) return {};
    const auto stored = mine_->history(0, SIZE_MAX);
    std::set<Play> known(stored.begin(), stored.end());
    std::map<std::chrono::year_month, std::size_t> per_month;
    for (const Play& play : stored) ++per_month[month_of(play.time)];
    // Spotify's files may come with others, of which the first names the source.
    const bool exact = source_ == Source::kKadenza || source_ == Source::kNavidrome;
    const auto tolerance = exact ? std::chrono::milliseconds(0) : kSameStream;
    std::vector<Play> plays;
    std::size_t over_limit = 0;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const auto song = song_of(i);
      if (!song) continue;
      for (const WallTime time : entries[i].plays) {
        if (!plausible(time)) continue;
        const auto near = known.lower_bound({*song, time - tolerance});
        if (near != known.end() && near->song == *song && near->time <= time + tolerance) continue;
        if (++per_month[month_of(time)] > kPlaysPerMonthMax) {
          ++over_limit;
          continue;
        }
        known.insert(plays.emplace_back(Play{*song, time}));
      }
    }
    if (over_limit > 0) {
      report_.skipped.push_back({core::message("import_part_plays", "Plays"),
                                 core::message("import_plays_over_limit",
                                               "{} were left out, because a month holds at most {} plays.",
                                               over_limit, kPlaysPerMonthMax)});
    }
    std::ranges::sort(plays, {}, &Play::time);
    return plays;
  }

  Task<Result<void>> merge_plays() {
    auto plays = new_plays();
    const auto count = plays.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.add_plays(who_, std::move(plays), deadline_for(count));
    co_return settle(written, core::message("import_part_plays", "Plays"), report_.plays, count);
  }

  /// Those that would change something. Duplicates in the source that are one song here add up.
  std::vector<BaseCount> new_counts() const {
    std::unordered_map<SongId, BaseCount> by_song;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const Entry& entry = history_.entries()[i];
      const auto song = song_of(i);
      if (!song || entry.play_count == 0) continue;
      std::set<WallTime> singles;
      for (const WallTime time : entry.plays) {
        if (plausible(time)) singles.insert(time);
      }
      const auto total = std::min(entry.play_count, kBasePlaysMax);
      const auto included = entry.included_plays.value_or(static_cast<std::uint32_t>(singles.size()));
      BaseCount& count = by_song[*song];
      count.song = *song;
      count.plays = std::min(count.plays + total, kBasePlaysMax);
      count.included = std::min(count.included + std::min(included, total), count.plays);
      count.last_played = std::max(count.last_played, plausible(entry.last_played));
    }
    std::vector<BaseCount> counts;
    for (const auto& [song, count] : by_song) {
      const auto old = mine_->base_count(song);
      if (old.merged(count) != old) counts.push_back(count);
    }
    return counts;
  }

  Task<Result<void>> merge_counts(std::vector<BaseCount> counts) {
    const auto count = counts.size();
    if (count == 0) co_return Result<void>();
    if (dry_run_) counts.clear();  // an empty list still checks the feature level
    const auto written = co_await listeners_.add_base_counts(who_, std::move(counts), deadline_for(count));
    co_return settle(written, core::message("import_part_counts", "Play counts"), report_.play_counts, count);
  }

  /// In the library's order. In any other, each transaction would rewrite pages all over the database.
  std::vector<DateAdded> dates_added() const {
    std::vector<std::size_t> order(found_.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::stable_sort(order, {}, [this](std::size_t i) { return found_[i].position; });
    std::vector<DateAdded> dates;
    for (const std::size_t i : order) {
      const auto song = song_of(i);
      const auto date = plausible(history_.entries()[i].added);
      if (song && date && !found_[i].other_release) dates.push_back({*song, *date});
    }
    return dates;
  }

  Task<Result<void>> merge_dates(std::vector<DateAdded> dates) {
    SongEditor* editor = matcher_.library().editor();
    if (dates.empty() || editor == nullptr || who_.role == Role::kListener) co_return Result<void>();
    const auto by = deadline_for(dates.size());
    const auto changed = co_await editor->set_dates_added(std::move(dates), who_, dry_run_, by);
    co_return settle(changed, core::message("import_part_dates", "Dates added"), report_.dates_added,
                     changed.value_or(0));
  }

  Task<Result<void>> list_own_playlists() {
    KADENZA_CO_TRY_VOID(co_await hold_lease());
    KADENZA_CO_TRY(unclaimed_, co_await listeners_.playlists(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::erase_if(unclaimed_, [](const auto& info) { return !info.owned; });
    // Playlists of one name were created in the order of the file.
    std::ranges::stable_sort(unclaimed_, {}, &PlaylistInfo::created);
    for (const auto& info : unclaimed_) owned_.emplace(info.id, info.smart);
    std::erase_if(unclaimed_, [this](const auto& info) { return reserved_.contains(info.id); });
    co_return Result<void>();
  }

  /// Smart playlists wait until all that their rules may refer to is imported.
  Task<Result<void>> merge_playlists() {
    if (history_.playlists().empty()) co_return Result<void>();
    std::set<std::string> labels;
    for (const auto& saved : history_.playlists()) {
      if (const auto id = exported_id(saved)) reserved_.insert(*id);
      labels.insert(label_of(saved, saved.name));
    }
    for (const auto& label : labels) {
      for (std::size_t ordinal = 0; const auto id = earlier_target(label, ordinal); ++ordinal)
        reserved_.insert(*id);
    }
    KADENZA_CO_TRY_VOID(co_await list_own_playlists());
    for (const auto& saved : history_.playlists()) {
      if (saved.rules.empty()) {
        KADENZA_CO_TRY_VOID(co_await merge_in_parts(saved));
      } else {
        with_rules_.push_back(saved);
      }
    }
    co_return Result<void>();
  }

  std::optional<PlaylistId> exported_id(const SavedPlaylist& saved) const {
    return source_ == Source::kKadenza ? PlaylistId::parse(saved.key) : std::nullopt;
  }

  /// A playlist of the source is known by its id if the source has ids.
  std::string label_of(const SavedPlaylist& saved, const std::string& name) const {
    return fmt::format("{} {} {}", saved.rules.empty() ? "playlist" : "smart", to_string(source_),
                       saved.key.empty() ? "name " + name : "id " + saved.key);
  }

  static Journal::Key target_key(const std::string& label, std::size_t ordinal) {
    return journal_key(fmt::format("{} {}", label, ordinal));
  }

  std::optional<PlaylistId> earlier_target(const std::string& label, std::size_t ordinal) const {
    const auto known = earlier_.targets.find(target_key(label, ordinal));
    if (known == earlier_.targets.end()) return std::nullopt;
    return PlaylistId{known->second.bytes};
  }

  /// Where a playlist of the source goes.
  struct Target {
    Journal::Key key = 0;
    std::optional<PlaylistId> id = {};      ///< none: into a new playlist
    std::optional<PlaylistId> former = {};  ///< the one that it stood for before
    bool removed = false;
  };

  /// Where it went before, whatever its name is now; or else the user's playlist of that name and kind. Each
  /// playlist stands for one playlist of the source.
  Target claim(const SavedPlaylist& saved, const std::string& name) {
    const bool has_rules = !saved.rules.empty();
    const auto label = label_of(saved, name);
    const auto ordinal = namesakes_[label]++;
    Target target{.key = target_key(label, ordinal), .former = earlier_target(label, ordinal)};
    if (const auto id = exported_id(saved); id && ordinal == 0 && (!target.former || owned_.contains(*id)))
      target.former = id;
    const auto own = target.former ? owned_.find(*target.former) : owned_.end();
    const bool exists = own != owned_.end() && own->second == has_rules;
    if (target.former && (exists || (!restore_ && source_ != Source::kKadenza))) {
      target.id = target.former;
      target.removed = !exists;
      left_removed_ += target.removed ? 1U : 0U;
      playlist_ids_.emplace(saved.key, *target.id);
      return target;
    }
    const bool keep_private = source_ != Source::kKadenza && saved.visibility == Visibility::kPrivate;
    const auto same = std::ranges::find_if(unclaimed_, [&](const PlaylistInfo& info) {
      if (keep_private && info.visibility != Visibility::kPrivate) return false;
      // Sources without ids come a file at a time, so the playlist that has the claim may be in another.
      if (saved.key.empty() && earlier_.items.contains(claim_key(info.id))) return false;
      return info.name == name && info.smart == has_rules;
    });
    if (same == unclaimed_.end()) return target;
    target.id = same->id;
    note_playlist(saved, target, same->id);
    unclaimed_.erase(same);
    return target;
  }

  Journal::Key claim_key(const PlaylistId& id) const {
    return journal_key(fmt::format("claim {} {}", to_string(source_), id.text()));
  }

  void note_playlist(const SavedPlaylist& saved, const Target& target, const PlaylistId& id) {
    playlist_ids_.emplace(saved.key, id);
    if (target.former && !owned_.contains(*target.former)) recreated_.emplace(target.former->text(), id);
    noted_.targets.emplace(target.key, Digest{id.bytes});
    if (saved.key.empty()) noted_.items.insert(claim_key(id));
  }

  /// `songs` without those that the user removed from the playlist, which has `have`.
  std::vector<SongId> offer_songs(const PlaylistId& id, const std::vector<SongId>& have,
                                  const std::vector<SongId>& songs) {
    std::unordered_map<SongId, std::size_t> present, seen;
    for (const SongId& song : have) ++present[song];
    std::vector<SongId> kept;
    for (const SongId& song : songs) {
      const auto repeat = seen[song]++;
      const bool there = repeat < present[song];
      if (offer(fmt::format("entry {} {} {}", id.text(), song.text(), repeat), there) || there)
        kept.push_back(song);
    }
    return kept;
  }

  static PlaylistEdit content_of(const SavedPlaylist& saved) {
    PlaylistEdit content;
    content.name = saved.name;
    content.comment = saved.comment;
    content.visibility = saved.visibility;
    return content;
  }

  Task<Result<void>> create(const SavedPlaylist& saved, Target target, PlaylistEdit content,
                            std::size_t& counter) {
    Result<Playlist> created;
    if (!dry_run_) created = co_await listeners_.create_playlist(who_, content, deadline());
    if (created) {
      note_playlist(saved, target, created->info.id);
      offer_songs(created->info.id, content.add, content.add);
    }
    co_return settle(created, *content.name, counter);
  }

  /// One with too many songs becomes several. They are cut before matching, so that songs which are found
  /// later move no others.
  Task<Result<void>> merge_in_parts(const SavedPlaylist& saved) {
    for (std::size_t first = 0; first == 0 || first < saved.songs.size(); first += kPlaylistSongsMax) {
      auto content = content_of(saved);
      if (first > 0) {
        shorten(*content.name, kNameBytesMax - 8);
        *content.name += fmt::format(" ({})", first / kPlaylistSongsMax + 1);
      }
      for (std::size_t i = first; i < std::min(saved.songs.size(), first + kPlaylistSongsMax); ++i) {
        if (const auto song = song_of(saved.songs[i])) content.add.push_back(*song);
      }
      KADENZA_CO_TRY_VOID(co_await hold_lease());
      const auto target = claim(saved, *content.name);
      if (!target.id) {
        KADENZA_CO_TRY_VOID(co_await create(saved, target, std::move(content), report_.playlists));
      } else if (!target.removed) {
        KADENZA_CO_TRY_VOID(co_await complete_playlist(*target.id, std::move(content.add)));
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> complete_playlist(PlaylistId id, std::vector<SongId> songs) {
    KADENZA_CO_TRY(const auto playlist, co_await listeners_.playlist(who_, id, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::vector<SongId> have;
    have.reserve(playlist.entries.size());
    for (const auto& entry : playlist.entries) have.push_back(entry.song.id);
    const auto missing = missing_songs(have, offer_songs(id, have, songs));
    Result<Playlist> edited;
    if (!dry_run_ && !missing.empty()) edited = co_await insert_songs(playlist, missing);
    co_return settle(edited, playlist.info.name, report_.playlists, missing.empty() ? 0 : 1);
  }

  /// Adds and moves, since replacing the list would undo what others have changed since it was read.
  Task<Result<Playlist>> insert_songs(const Playlist& playlist, const std::vector<Insertion>& missing) {
    PlaylistEdit adding;
    adding.add_at = missing.front().index;
    for (const auto& one : missing) adding.add.push_back(one.song);
    KADENZA_CO_TRY(auto grown,
                   co_await listeners_.edit_playlist(who_, playlist.info.id, std::move(adding), deadline()));
    PlaylistEdit moving;
    moving.moves = spread(missing, playlist, grown);
    if (moving.moves.empty()) co_return grown;
    co_return co_await listeners_.edit_playlist(who_, playlist.info.id, std::move(moving), deadline());
  }

  /// In rounds, because rules may refer to another smart playlist. The last round takes those in a cycle.
  Task<Result<void>> merge_smart_playlists() {
    if (with_rules_.empty()) co_return Result<void>();
    KADENZA_CO_TRY_VOID(co_await list_own_playlists());  // the lease may have expired since
    std::vector<const SavedPlaylist*> waiting;
    waiting.reserve(with_rules_.size());
    for (const auto& saved : with_rules_) waiting.push_back(&saved);
    for (int round = 1; !waiting.empty(); ++round) {
      std::set<std::string> pending;
      for (const auto* saved : waiting) pending.insert(saved->key);
      const auto this_round = std::exchange(waiting, {});
      for (const auto* saved : this_round) {
        bool ready = true;
        const auto rules = replace_playlist_ids(saved->rules, [&](const std::string& key) {
          const auto known = playlist_ids_.find(key);
          if (known != playlist_ids_.end()) return known->second.text();
          ready = ready && !pending.contains(key);
          return key;
        });
        if (ready || round == kRuleReferenceDepthMax) {
          KADENZA_CO_TRY_VOID(co_await merge_smart_playlist(*saved, rules));
        } else {
          waiting.push_back(saved);
        }
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> merge_smart_playlist(const SavedPlaylist& saved, std::string rules) {
    KADENZA_CO_TRY_VOID(co_await hold_lease());
    const auto target = claim(saved, saved.name);
    if (target.id) co_return Result<void>();
    auto checked = smart::canonical_rules(rules);
    if (!checked) co_return settle(checked, saved.name, report_.smart_playlists);
    auto content = content_of(saved);
    content.rules = std::move(*checked);
    co_return co_await create(saved, target, std::move(content), report_.smart_playlists);
  }

  /// A playlist that was deleted and imported again has a new id, which the user's rules must follow.
  Task<Result<void>> follow_recreated_playlists() {
    const auto recreated = std::exchange(recreated_, {});
    if (recreated.empty()) co_return Result<void>();
    for (const auto& [id, smart] : owned_) {
      if (!smart) continue;
      const auto playlist = co_await listeners_.playlist(who_, id, deadline());
      if (!playlist) continue;  // deleted meanwhile, or its rules cannot be evaluated
      bool changed = false;
      PlaylistEdit edit;
      edit.rules = replace_playlist_ids(playlist->rules, [&](const std::string& old_id) {
        const auto found = recreated.find(old_id);
        changed = changed || found != recreated.end();
        return found == recreated.end() ? old_id : found->second.text();
      });
      if (!changed) continue;
      const auto edited = co_await listeners_.edit_playlist(who_, id, std::move(edit), deadline());
      std::size_t unreported = 0;
      KADENZA_CO_TRY_VOID(settle(edited, playlist->info.name, unreported));
    }
    co_return Result<void>();
  }

  Task<Result<void>> merge_bookmarks() {
    if (history_.bookmarks().empty()) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.bookmarks(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    std::unordered_set<SongId> marked, seen;
    for (const Bookmark& bookmark : existing) marked.insert(bookmark.song);
    std::vector<Bookmark> bookmarks;
    for (const auto& saved : history_.bookmarks()) {
      const auto song = song_of(saved.song);
      if (song && seen.insert(*song).second && offer("bookmark " + song->text(), marked.contains(*song)))
        bookmarks.push_back({*song, saved.position, saved.comment, {}, {}});
    }
    const auto count = bookmarks.size();
    Result<void> written;
    if (!dry_run_ && count > 0)
      written = co_await listeners_.save_bookmarks(who_, std::move(bookmarks), deadline());
    co_return settle(written, core::message("import_part_bookmarks", "Bookmarks"), report_.bookmarks, count);
  }

  Task<Result<void>> merge_queue() {
    if (history_.queue.songs.empty() || dry_run_) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.queue(who_, deadline()));
    KADENZA_CO_TRY_VOID(require_complete());
    if (!existing.songs.empty()) co_return Result<void>();
    std::unordered_map<SongId, SongId> matches;
    for (std::size_t i = 0; i < found_.size(); ++i) {
      const auto& id = history_.entries()[i].id;
      if (const auto song = song_of(i); song && id) matches.emplace(SongId{id->bytes}, *song);
    }
    auto queue = history_.queue;
    for (SongId& song : queue.songs) {
      if (const auto match = matches.find(song); match != matches.end()) song = match->second;
    }
    co_return co_await listeners_.save_queue(who_, std::move(queue), deadline());
  }

  Task<Result<void>> merge_stations() {
    if (history_.stations().empty()) co_return Result<void>();
    KADENZA_CO_TRY(const auto existing, co_await listeners_.radio_stations(deadline()));
    std::set<std::string> urls, seen;
    for (const auto& station : existing) urls.insert(station.stream_url);
    for (const auto& station : history_.stations()) {
      if (!seen.insert(station.stream_url).second) continue;
      const bool wanted = offer("station " + station.stream_url, urls.contains(station.stream_url));
      Result<RadioStation> saved;
      if (!dry_run_ && wanted) saved = co_await listeners_.save_radio_station(who_, station, deadline());
      KADENZA_CO_TRY_VOID(settle(saved, station.name, report_.radio_stations, wanted ? 1 : 0));
    }
    co_return Result<void>();
  }

  History history_;
  Matcher& matcher_;
  Listeners& listeners_;
  Journal& journal_;
  const Source source_;
  const Principal who_;
  const WallTime now_;
  const bool dry_run_, restore_;
  Lease lease_;
  std::shared_ptr<const Annotations> mine_;  ///< before the import
  std::vector<Found> found_;                 ///< for each entry
  Journal::Records earlier_, noted_;
  std::vector<Journal::Key> unsettled_;
  std::size_t left_removed_ = 0;
  std::map<PlaylistId, bool> owned_;  ///< true for a smart one
  std::set<PlaylistId> reserved_;     ///< those that stand for a playlist of this import already
  std::vector<PlaylistInfo> unclaimed_;
  std::map<std::string, std::size_t> namesakes_;
  std::vector<SavedPlaylist> with_rules_;
  std::map<std::string, PlaylistId> playlist_ids_;  ///< by SavedPlaylist::key
  std::map<std::string, PlaylistId> recreated_;     ///< by former id
  Report report_;
};

}  // namespace

Task<Result<Report>> merge(History history, Matcher& matcher, Listeners& listeners, Journal& journal,
                           MergeRequest request) {
  Merger merger(std::move(history), matcher, listeners, journal, std::move(request));
  co_return co_await merger.run();
}

}  // namespace kadenza::core::importing
