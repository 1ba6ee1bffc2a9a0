// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/scanning/group_import.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/holds.hpp"
#include "core/sha256.hpp"
#include "core/song_editor.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/status/coverage.hpp"
#include "services/listeners/parallel.hpp"

namespace kadenza::services::folders {
namespace {

using core::Errc;
using core::Result;
using core::Task;
using rules::ingest::FileFacts;
using rules::ingest::KnownFile;

constexpr std::uint64_t kHeadBytes = 32U << 10U, kTailBytes = 4U << 10U, kMoreBytes = 64U << 10U;
constexpr std::uint64_t kImagePieceBytes = 1U << 20U;
constexpr std::size_t kPicturesKeptMax = 4;

/// The range to read next. It grows each round, and extends backwards near the end of the file, where parsers
/// search backwards.
core::ByteRange widened(core::ByteRange missing, std::uint64_t size, std::size_t round) {
  const auto more = kMoreBytes << std::min<std::size_t>(round, 6);
  const auto end = std::min(size, missing.offset + missing.length + more);
  const auto start = end == size ? missing.offset - std::min(missing.offset, more) : missing.offset;
  return {start, end - start};
}

}  // namespace

GroupImport::GroupImport(ScanProgress& scan, std::vector<WalkedFile> files, std::size_t audio, bool partial)
    : scan_(scan),
      folder_(scan.folder),
      context_(scan.folder.context),
      files_(std::move(files)),
      audio_(audio) {
  input_.guess = folder_.settings.guess;
  input_.overrides.encoding = folder_.settings.encoding;
  input_.partial = partial;
}

Task<Result<FileFacts>> GroupImport::facts_of(const SeenFile& file, bool audio) {
  const auto path = folder_.absolute(file.path);
  const auto size = file.stamp.size;
  if (!audio) {
    const auto role = rules::ingest::role_of(file.path);
    if (role == rules::ingest::FileRole::kPicture) co_return FileFacts();
    const auto limit = rules::ingest::text_bytes_max(role);
    if (size > limit) co_return rules::ingest::text_facts(role, size, {});
    KADENZA_CO_TRY(const auto text, co_await core::run_on(context_.disk, [&] {
                     return read_whole_file(path, limit, context_.private_directories);
                   }));
    co_return rules::ingest::text_facts(role, text.size(), text);
  }
  std::vector<core::ByteRange> ranges{{0, size}};
  if (size > kHeadBytes + kTailBytes) ranges = {{0, kHeadBytes}, {size - kTailBytes, kTailBytes}};
  for (std::uint64_t total = kHeadBytes + kTailBytes;;) {
    KADENZA_CO_TRY(auto parts,
                   co_await core::run_on(context_.disk, [&] { return read_ranges(path, ranges); }));
    rules::ingest::Excerpts excerpts{size, {}};
    for (std::size_t i = 0; i < ranges.size(); ++i)
      excerpts.parts.push_back({ranges[i].offset, std::move(parts[i])});
    auto print = rules::ingest::audio_print(excerpts);
    KADENZA_CO_TRY(auto found, co_await context_.media.inspect(
                                   std::move(excerpts), core::owner_key(scan_.owner), context_.deadline()));
    if (found.missing && found.missing->offset < size && ranges.size() < rules::ingest::kExcerptsMax) {
      ranges.push_back(widened(*found.missing, size, ranges.size() - 1));
      total += ranges.back().length;
      if (total <= rules::ingest::kExcerptBytesMax) continue;
    }
    co_return rules::ingest::audio_facts(std::move(found), std::move(print));
  }
}

Task<bool> GroupImport::read() {
  const auto settled = co_await core::run_on(context_.disk, [this] {
    std::vector<bool> each(files_.size(), true);
    for (std::size_t i = 0; i < audio_; ++i) each[i] = !files_[i].changed || scan_.is_settled(files_[i].seen);
    return each;
  });
  bool only_unsettled = false;
  for (std::size_t i = 0; i < audio_; ++i) {
    if (settled[i]) continue;
    scan_.record_unsettled(files_[i].seen);
    files_[i].changed = false;
    only_unsettled = input_.partial = true;
  }
  if (only_unsettled && std::ranges::none_of(files_, &WalkedFile::changed)) co_return false;

  std::vector<Result<FileFacts>> facts(files_.size());
  listeners::IndexedJob read_one = [&](std::size_t i) -> Task<Result<void>> {
    if (folder_.stopping) co_return core::fail(Errc::kCancelled);
    if (settled[i]) facts[i] = co_await facts_of(files_[i].seen, i < audio_);
    co_return Result<void>();
  };
  const auto read_all = co_await listeners::in_parallel(files_.size(), std::move(read_one));
  if (!read_all) co_return false;

  // Planning without a temporarily unreadable text file would remove lyrics or CUE tracks.
  const auto is_blocker = [](const Result<FileFacts>& one) {
    return !one && one.error().code == Errc::kUnavailable;
  };
  const auto blocker =
      std::find_if(facts.begin() + static_cast<std::ptrdiff_t>(audio_), facts.end(), is_blocker);
  for (std::size_t i = 0; i < files_.size(); ++i) {
    if (!settled[i]) continue;
    const SeenFile& file = files_[i].seen;
    if (blocker != facts.end() && i < audio_) facts[i] = *blocker;
    if (!facts[i] && !is_lasting(facts[i].error())) {
      if (i < audio_) scan_.record(file, facts[i].error());
      input_.partial = input_.partial || i < audio_;
      continue;
    }
    auto& planned = input_.files.emplace_back();
    planned.path = rules::ingest::utf8_name(file.path, "");
    planned.size = file.stamp.size;
    if (facts[i]) {
      planned.facts = std::move(*facts[i]);
    } else {
      planned.facts.error = facts[i].error();
    }
    const auto* known = folder_.list->known().find(file.path);
    if (known != nullptr && !known->songs.empty()) planned.song = known->songs.front().song;
    sources_.push_back(i);
  }
  co_return !sources_.empty() && sources_.front() < audio_;
}

Task<std::vector<core::AlbumId>> GroupImport::plan() {
  std::vector<rules::ingest::Release> none;
  auto planned = co_await rules::ingest::plan_for_library(context_.library, context_.clock, input_,
                                                          std::move(none), context_.deadline());
  if (scan_.owner.user.empty()) planned = core::fail(Errc::kUnavailable, invalid_owner("admin"));
  plan_ = planned ? std::move(planned->plan) : rules::ingest::FolderPlan();
  plan_error_ = planned ? std::nullopt : std::optional(planned.error());
  std::vector<core::AlbumId> albums;
  if (!planned) co_return albums;
  albums.reserve(planned->releases.size());
  for (const auto& release : planned->releases) albums.push_back(release.name);
  co_return albums;
}

bool GroupImport::has_cue_image() const {
  return std::ranges::any_of(plan_.songs, [](const Song& song) { return song.cut.has_value(); });
}

std::uint64_t GroupImport::plan_hash(const std::vector<const Song*>& songs) const {
  std::string text;
  for (const Song* song : songs) {
    for (const auto& [name, value] : rules::ingest::planned_values(*song))
      text.append(name).append("=").append(value).append(1, '\0');
    text += song->encoding + '\0' + song->lyrics.value_or("") + '\0';
    if (song->cut) text += fmt::format("{}-{}", song->cut->start, song->cut->end);
    for (const auto& image : {song->cover, song->artist_picture}) {
      const auto stamp = image ? files_[sources_[*image]].seen.stamp : rules::ingest::FileStamp();
      text += fmt::format(" {} {} {}", stamp.size, stamp.modified_ns, stamp.changed_ns);
    }
  }
  const auto digest = core::sha256(text);
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < sizeof hash; ++i) hash = hash << 8U | digest.bytes[i];
  return hash;
}

Task<bool> GroupImport::has_damaged_sidecar() {
  for (std::size_t i = audio_; i < files_.size(); ++i) {
    const auto* known = folder_.list->known().find(files_[i].seen.path);
    if (known == nullptr) continue;
    bool is_damaged = known->suspect && known->suspect->has_good_copy;
    if (files_[i].changed) {
      const auto checked = co_await scan_.damage.open(folder_, files_[i].seen, core::owner_key(scan_.owner));
      is_damaged = checked && checked->suspect;
    }
    if (is_damaged) co_return true;
  }
  co_return false;
}

Task<void> GroupImport::store() {
  // A first scan must create the references, whatever the list says.
  if (!scan_.walk.is_first()) damaged_sidecar_ = co_await has_damaged_sidecar();
  std::map<std::size_t, std::vector<const Song*>> songs;
  std::vector<std::size_t> together, in_order;
  for (const Song& song : plan_.songs) {
    auto& of_file = songs[song.file];
    if (of_file.empty()) (song.after || song.cut ? in_order : together).push_back(song.file);
    of_file.push_back(&song);
  }
  listeners::IndexedJob store_one = [&](std::size_t i) -> Task<Result<void>> {
    co_await store_file(together[i], songs[together[i]]);
    co_return Result<void>();
  };
  (void)co_await listeners::in_parallel(together.size(), std::move(store_one));
  for (const std::size_t index : in_order) co_await store_file(index, songs[index]);

  for (std::size_t index = 0; index < sources_.size() && sources_[index] < audio_; ++index) {
    const WalkedFile& file = files_[sources_[index]];
    if (songs.contains(index) || (!file.changed && !plan_error_)) continue;
    const core::Error unused{Errc::kInvalidArgument,
                             core::message("folder_file_unused", "other files of its folder have its songs")};
    const auto& error = input_.files[index].facts.error;
    scan_.record(file.seen, error.value_or(plan_error_.value_or(unused)));
  }
}

Task<void> GroupImport::store_file(std::size_t index, std::vector<const Song*> songs) {
  const bool changed = files_[sources_[index]].changed;
  SeenFile file = files_[sources_[index]].seen;
  const auto planned = plan_hash(songs);
  if (folder_.stopping || (!changed && planned == file.plan)) co_return;
  file.plan = planned;
  const auto slot = co_await scan_.start_reading(file);
  if (!slot || folder_.stopping) co_return;

  const Song& first = *songs.front();
  // Check unchanged files too: one that is read for its new cover may have become corrupt.
  auto checked = co_await scan_.damage.open(folder_, file, core::owner_key(scan_.owner));
  if (checked && !checked->suspect)
    co_await hold_before_overwrite(folder_, file.path, checked->opened->audio());
  Result<KnownFile> added;
  const auto* known = folder_.list->known().find(file.path);
  const bool keeps_songs =
      damaged_sidecar_ && checked && known != nullptr && !known->deleted && !known->suspect &&
      !known->songs.empty() &&
      held_file(*known).value_or(library::FileSong()).audio == checked->opened->audio() &&
      context_.referenced_songs.is_referenced(checked->opened->audio());
  if (checked && checked->suspect) {
    added = *checked->suspect;
  } else if (checked && checked->media_error) {
    added = std::unexpected(*checked->media_error);
  } else if (keeps_songs) {
    added = *known;
    added->stamp = file.stamp;
    file.plan = 0;
  } else if (first.cut && (checked || checked.error().code == Errc::kTooLarge)) {
    const auto hash = checked ? std::exchange(checked->opened, nullptr)->audio() : core::Digest();
    added = co_await add_image(file, hash, std::move(songs));
  } else if (first.error || !checked) {
    added = std::unexpected(checked ? *first.error : checked.error());
  } else {
    added = co_await add_in_place(file, first, *checked->opened, false);
  }
  if (checked) checked->opened.reset();
  if (added && checked && !checked->suspect) added->audio = checked->audio;
  Result<void> retired;
  if (added) retired = co_await scan_.retire(file.path, *added);
  if (!retired) added = std::unexpected(retired.error());
  if (changed) {
    ++folder_.counts.files_done;
    folder_.counts.bytes_done += file.stamp.size;
  }
  if (added) {
    folder_.counts.suspect += added->suspect ? 1 : 0;
    file.result = added->suspect ? SeenFile::Result::kRefused : SeenFile::Result::kSong;
    file.reason = added->suspect ? damage_reason(*added->suspect) : core::Message();
    scan_.results.files.push_back(std::move(file));
    co_return;
  }
  const auto stamp = co_await core::run_on(
      context_.disk, [&] { return rules::scanning::regular_file_stamp(folder_.absolute(file.path)); });
  if (stamp == file.stamp) {
    scan_.record(std::move(file), added.error());
  } else {
    scan_.record_unsettled(std::move(file));
  }
}

Task<Result<std::optional<core::Image>>> GroupImport::picture(std::size_t file) {
  KADENZA_CO_TRY(const auto turn, co_await preparing_.acquire(kFileTimeout));
  if (const auto kept = pictures_.find(file); kept != pictures_.end()) co_return kept->second;
  const auto bytes =
      co_await core::run_on(context_.disk, [this, path = folder_.absolute(files_[sources_[file]].seen.path)] {
        return read_whole_file(path, rules::ingest::kFolderCoverBytesMax, context_.private_directories);
      });
  Result<core::Image> image;
  if (bytes) {
    std::vector<std::uint8_t> original(bytes->begin(), bytes->end());
    image = co_await context_.media.prepare_cover(std::move(original), core::owner_key(scan_.owner),
                                                  context_.deadline());
  } else {
    image = std::unexpected(bytes.error());
  }
  // A bad picture does not keep the song out.
  if (!image && !is_about_the_file(image.error())) co_return std::unexpected(image.error());
  if (pictures_.size() >= kPicturesKeptMax) pictures_.clear();
  auto& kept = pictures_[file];
  if (image) kept = std::move(*image);
  co_return kept;
}

Task<Result<core::TagOverrides>> GroupImport::overrides_for(const Song& song) {
  auto overrides = rules::ingest::planned_overrides(song);
  overrides.follow = true;
  overrides.by_admin = scan_.owner.role == core::Role::kAdmin;
  if (song.cover) {
    KADENZA_CO_TRY(overrides.cover, co_await picture(*song.cover));
  }
  if (song.artist_picture) {
    KADENZA_CO_TRY(overrides.artist_picture, co_await picture(*song.artist_picture));
  }
  co_return overrides;
}

/// Whether this scan will list other audio than `stream` at `path`. A damaged file keeps its entry, and so
/// its song.
Task<bool> GroupImport::has_new_occupant(std::string path, core::Digest stream) {
  const auto* known = folder_.list->known().find(path);
  const auto directory = scan_.walk.changed.find(rules::ingest::folder_of(path));
  if (known == nullptr || is_cue_image(*known) || directory == scan_.walk.changed.end() ||
      scan_.skipped.contains(path))
    co_return false;
  const auto is_it = [&path](const WalkedFile& file) { return file.seen.path == path; };
  const auto file = std::ranges::find_if(directory->second, is_it);
  if (file == directory->second.end() || !file->changed || file->seen.stamp == known->stamp) co_return false;

  const auto checked = co_await scan_.damage.open(folder_, file->seen, core::owner_key(scan_.owner));
  if (!checked || checked->suspect || checked->media_error) co_return false;
  core::TagOverrides any_tags;
  any_tags.title = any_tags.artist = "unknown";
  const auto deadline = context_.clock.now() + kFileTimeout;
  const auto examined = co_await checked->opened->examine(std::move(any_tags), deadline);
  co_return examined && examined->record.song.stream.value_or(stream) != stream;
}

/// A file may have moved after the walk, or from outside its scope, so candidates are looked up again.
Task<std::vector<core::PreviousFile>> GroupImport::previous_files(std::string path, core::Digest stream) {
  PathSet candidates, gone;
  const rules::ingest::KnownFiles::IsGone is_gone = [&](const std::string& other,
                                                        const KnownFile& known) -> std::optional<bool> {
    if (is_original(other)) return std::nullopt;
    if (known.deleted || scan_.walk.is_gone(other) || gone.contains(other)) return true;
    if (is_within(other, scan_.walk.unreachable)) return std::nullopt;
    candidates.insert(other);
    return false;
  };
  auto previous = folder_.list->known().previous(path, stream, is_gone);
  if (candidates.empty()) co_return previous;
  co_await core::run_on(context_.disk, [&] {
    for (const std::string& other : candidates) {
      if (!rules::scanning::regular_file_stamp(folder_.absolute(other))) gone.insert(other);
    }
  });
  // When files take each other's names, the list has a song at its old path until that path is filed too.
  const auto was_here = [&stream](const core::PreviousFile& was) {
    return was.relation == core::PreviousFile::Relation::kSamePath && was.identity.stream == stream;
  };
  if (std::ranges::none_of(previous, was_here)) {
    for (const std::string& other : candidates) {
      if (gone.contains(other)) continue;
      const bool replaced = co_await has_new_occupant(other, stream);
      if (replaced) gone.insert(other);
    }
  }
  co_return folder_.list->known().previous(path, stream, is_gone);
}

void GroupImport::count(const core::UploadOutcome& outcome, bool moved, bool rewritten) {
  auto& counts = folder_.counts;
  ++(outcome.added                  ? counts.added
     : moved                        ? counts.moved
     : outcome.updated || rewritten ? counts.updated
                                    : counts.existing);
  if (outcome.added || rewritten) folder_.new_bytes += outcome.song.size;
}

/// Removes a song's cover or lyrics once they are deleted from its file or sidecar. Skipped if sidecars are
/// not backed up, and until the first scan after a restore has ended: the library may have the only copy.
Task<Result<void>> GroupImport::drop_deleted_sidecars(library::ReferencedFile& opened,
                                                      const core::UploadOutcome& outcome,
                                                      const core::FileIdentity& was) {
  const core::Song& song = outcome.song;
  if (!folder_.settings.companions || scan_.restoring || scan_.walk.is_first() ||
      song.audio != opened.audio())
    co_return Result<void>();
  std::vector<std::string> fields;
  const auto note = [&](std::string_view field, const std::optional<core::Digest>& content) {
    if (content && was.tags.has(field, content->text()) && outcome.source.tags.has(field, ""))
      fields.emplace_back(field);
  };
  note(core::kCoverField, song.cover);
  note(core::kLyricsField, song.lyrics);
  for (const std::string& field : fields)
    KADENZA_CO_TRY_VOID(co_await opened.detach(song.id, field, scan_.owner.role == core::Role::kAdmin));
  co_return Result<void>();
}

Task<Result<KnownFile>> GroupImport::add_in_place(const SeenFile& file, const Song& song,
                                                  library::ReferencedFile& opened, bool restore) {
  const auto deadline = context_.clock.now() + kFileTimeout;
  KADENZA_CO_TRY(auto overrides, co_await overrides_for(song));
  overrides.restore = restore;
  KADENZA_CO_TRY(const auto examined, co_await opened.examine(overrides, deadline));
  const core::Song& found = examined.record.song;
  if (found.size != file.stamp.size)
    co_return core::fail(Errc::kConflict, core::message("folder_file_unsettled", "it is being written"));
  const auto previous = co_await previous_files(file.path, found.stream.value_or(core::Digest()));
  overrides.previous = previous;
  KADENZA_CO_TRY(auto outcome, co_await opened.add(std::move(overrides), deadline));

  // A file that returns after a prune brings its song back. A first scan leaves other removed songs alone.
  bool has_returned = outcome.song.removed && previous.empty() && !restore;
  if (has_returned && scan_.walk.is_first()) {
    const library::FileSong held{outcome.song.id, opened.audio(), found.size};
    KADENZA_CO_TRY(const auto hold, co_await find_hold(folder_, held));
    const auto release = hold ? core::release_of(*hold) : std::nullopt;
    has_returned = release && release->cause == core::Release::Cause::kPruned;
    if (!has_returned) {
      scan_.walk.warn(
          core::message("folder_song_stays_removed",
                        "The song of {} was removed from the library earlier, and stays removed. To bring it "
                        "back, run “kadenza upload --restore” on the file or its album.",
                        display_path(folder_.absolute(file.path))));
    }
  }
  if (has_returned) {
    auto restored = co_await add_in_place(file, song, opened, true);
    if (restored) co_return restored;
  }
  bool moved = false, rewritten = false;
  for (const core::PreviousFile& was : previous) {
    if (was.relation == core::PreviousFile::Relation::kPresent || was.identity.song != outcome.song.id)
      continue;
    moved = moved || was.relation == core::PreviousFile::Relation::kVanished;
    if (was.identity.file == opened.audio() || outcome.song.audio != was.identity.file ||
        outcome.song.removed)
      continue;
    KADENZA_CO_TRY(outcome.song, co_await opened.replace(outcome.song.id, was.identity.file,
                                                         scan_.owner.role == core::Role::kAdmin, deadline));
    rewritten = true;
  }
  // The owner uploaded this file before a retag. It takes the upload's place, so that it can be restored.
  bool was_uploaded = outcome.same_audio && outcome.song.owner == core::owner_key(scan_.owner) &&
                      !outcome.song.source && !context_.referenced_songs.is_referenced(outcome.song.audio);
  if (was_uploaded && !outcome.song.removed && outcome.song.audio != opened.audio()) {
    // A corrupt FLAC file keeps the MD5 in its header, so decode it.
    const auto decoded = co_await opened.verify_audio(deadline);
    if (!decoded && !is_lasting(decoded.error())) co_return std::unexpected(decoded.error());
    was_uploaded = decoded.has_value();
  }
  if ((outcome.song.missing || was_uploaded) && !outcome.song.removed &&
      outcome.song.audio != opened.audio()) {
    KADENZA_CO_TRY(outcome.song, co_await opened.replace(outcome.song.id, outcome.song.audio,
                                                         scan_.owner.role == core::Role::kAdmin, deadline));
    rewritten = outcome.song.audio == opened.audio();
  }
  count(outcome, moved, rewritten);
  scan_.note_new_song(outcome, file);
  KnownFile known;
  known.stamp = file.stamp;
  for (const core::PreviousFile& was : previous) {
    if (was.relation == core::PreviousFile::Relation::kPresent || was.identity.song != outcome.song.id)
      continue;
    if (!outcome.song.removed) {
      KADENZA_CO_TRY_VOID(co_await drop_deleted_sidecars(opened, outcome, was.identity));
    } else if (was.identity.file != opened.audio() || was.identity.tags != outcome.source.tags) {
      known.applied = was.identity.file;
      outcome.source.tags = was.identity.tags;
    }
    break;
  }
  known.songs.push_back(std::move(outcome.source));
  const bool has_names = !song.read.title.empty() || !song.read.artist.empty() || !song.read.album.empty();
  known.tagging = has_names ? KnownFile::Tagging::kTagged : KnownFile::Tagging::kUntagged;
  known.duration = std::max(found.properties.duration, std::chrono::milliseconds(1));
  co_return known;
}

Task<Result<std::string>> GroupImport::receive_image(const SeenFile& file) {
  KADENZA_CO_TRY(const auto image, co_await context_.media.receive_image(core::owner_key(scan_.owner)));
  for (std::uint64_t offset = 0; offset < file.stamp.size; offset += kImagePieceBytes) {
    const std::vector<core::ByteRange> range{{offset, std::min(kImagePieceBytes, file.stamp.size - offset)}};
    KADENZA_CO_TRY(const auto piece, co_await core::run_on(context_.disk, [&] {
                     return read_ranges(folder_.absolute(file.path), range);
                   }));
    KADENZA_CO_TRY_VOID(co_await image->write(piece.front()));
  }
  co_return image->finish();
}

Task<Result<core::UploadOutcome>> GroupImport::add_track(const SeenFile& file, std::string image,
                                                         const Song& track) {
  const auto deadline = context_.clock.now() + kFileTimeout;
  const auto owner = core::owner_key(scan_.owner);
  KADENZA_CO_TRY(auto overrides, co_await overrides_for(track));
  overrides.receipt = core::Receipt(true);  // like a reference, it needs no other node
  const core::Digest unknown_stream;
  overrides.previous = co_await previous_files(file.path, unknown_stream);
  KADENZA_CO_TRY(auto tags, core::checked_tags(overrides.apply_to({})));
  const std::optional<std::uint64_t> unknown_size;
  KADENZA_CO_TRY(const auto upload, co_await context_.library.start_upload(unknown_size, owner, deadline));
  rules::ingest::CueTrack cut{std::move(tags), *track.cut};
  KADENZA_CO_TRY_VOID(
      co_await context_.media.cut(std::move(image), owner, std::move(cut), *upload, deadline));
  co_return co_await upload->finish(std::move(overrides), deadline);
}

/// CUE tracks have no file of their own to reference, so they are stored like uploads.
Task<Result<KnownFile>> GroupImport::add_image(const SeenFile& file, core::Digest hash,
                                               std::vector<const Song*> tracks) {
  KADENZA_CO_TRY(const auto image, co_await receive_image(file));
  KnownFile known;
  known.hash = hash;
  if (hash == core::Digest{}) known.gap = KnownFile::Gap::kTooLarge;
  known.stamp = file.stamp;
  std::optional<core::Error> error;
  for (const Song* track : tracks) {
    Result<core::UploadOutcome> outcome = std::unexpected(track->error.value_or(core::Error()));
    if (!track->error) outcome = co_await add_track(file, image, *track);
    if (outcome) {
      count(*outcome, false, false);
      scan_.note_new_song(*outcome, file);
      known.songs.push_back(std::move(outcome->source));
      continue;
    }
    error = outcome.error();
    if (!is_lasting(*error)) break;
  }
  context_.media.release_image(image, core::owner_key(scan_.owner));
  if (error && (known.songs.empty() || !is_lasting(*error))) co_return std::unexpected(*error);
  co_return known;
}

}  // namespace kadenza::services::folders
