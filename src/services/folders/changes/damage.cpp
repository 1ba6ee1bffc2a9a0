// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/changes/damage.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/amendments.hpp"
#include "core/blocking.hpp"
#include "core/file_system.hpp"
#include "core/holds.hpp"
#include "core/log.hpp"
#include "core/message_ids.hpp"
#include "rules/ingest/name_rules.hpp"
#include "rules/ingest/text.hpp"
#include "rules/scanning/file_status.hpp"
#include "services/folders/changes/audio_proof.hpp"
#include "services/folders/changes/originals.hpp"
#include "services/folders/held_files.hpp"
#include "services/folders/restore/folder_backup.hpp"
#include "services/folders/scanning/backup_rules.hpp"
#include "services/folders/scanning/file_reader.hpp"
#include "services/folders/scanning/scan_progress.hpp"
#include "services/folders/status/coverage.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;
using rules::ingest::AudioCheck;
using rules::ingest::Damage;
using rules::ingest::KnownFile;

/// Succeeds for valid audio, whatever its tags.
Task<Result<library::ExaminedSong>> examine_audio(const Context& context, library::ReferencedFile& opened) {
  core::TagOverrides overrides;
  overrides.title = overrides.artist = "unknown";
  return opened.examine(std::move(overrides), context.clock.now() + kFileTimeout);
}

/// A CUE image is at least as long as its tracks.
Task<Result<std::chrono::milliseconds>> least_duration(const Context& context, const KnownFile& file) {
  auto duration = file.duration;
  if (!is_cue_image(file)) co_return duration;
  core::LookupRequest lookup;
  for (const core::FileIdentity& track : file.songs) lookup.songs.push_back(track.song);
  KADENZA_CO_TRY(const auto found, co_await context.library.lookup(std::move(lookup), context.deadline()));
  for (std::size_t i = 0; i < found.songs.size(); ++i) {
    if (found.songs[i] && found.songs[i]->stream == file.songs[i].stream)
      duration += found.songs[i]->properties.duration;
  }
  co_return duration;
}

bool have_same_size_and_time(const rules::ingest::FileStamp& a, const rules::ingest::FileStamp& b) {
  return a.size == b.size && a.modified_ns == b.modified_ns;
}

bool is_read_error(const std::optional<Damage>& damage) {
  return damage && damage->hash == core::Digest{};
}

/// Whether the embedded picture is the earlier one with a flipped bit or blank sectors: it has the same
/// length, and all bytes that differ have one value. No other picture does.
Task<bool> has_corrupt_cover(const Context& context, const core::FileIdentity& good,
                             library::ReferencedFile& opened) {
  if (good.tags.has(core::kCoverField, "")) co_return false;
  const auto examined = co_await examine_audio(context, opened);
  if (!examined || !examined->cover) co_return false;
  const auto& hash = examined->record.song.cover;
  if (hash && good.tags.has(core::kCoverField, hash->text())) co_return false;
  const auto earlier = co_await context.library.cover(good.song, 0, context.deadline());
  const auto& bytes = examined->cover->bytes;
  if (!earlier || earlier->bytes.size() != bytes.size()) co_return false;
  std::set<std::uint8_t> values;
  for (std::size_t i = 0; i < bytes.size() && values.size() < 2; ++i) {
    if (bytes[i] != earlier->bytes[i]) values.insert(bytes[i]);
  }
  co_return values.size() == 1;
}

/// Whether a change outside the audio stream looks like corruption rather than a retag.
Task<bool> has_rotten_tags(const FolderState& folder, const KnownFile& good, const SeenFile& file,
                           library::ReferencedFile& opened) {
  if (!have_same_size_and_time(good.stamp, file.stamp)) co_return false;
  const bool in_cover = co_await has_corrupt_cover(folder.context, good.songs.front(), opened);
  if (in_cover) co_return true;
  if (good.stamp != file.stamp) co_return false;
  co_return co_await core::run_on(folder.context.disk, [&] {
    const auto disk = core::file_system_of(folder.absolute(file.path));
    return !disk.lacks_permissions() && (disk.reports_all_changes() || disk.type.starts_with("nfs"));
  });
}

/// Whether a file without songs looks truncated. Shrinking alone may be an edit, so a picture or PDF must
/// have lost its end marker, and audio more than the likely size of its tags. Any of these or a CUE sheet
/// also counts if it is empty. Blocking.
bool is_cut_short(const std::string& path, std::uint64_t size, std::uint64_t good_size) {
  struct Format {
    std::string_view extension, start, end;
  };
  constexpr std::array<Format, 4> kFormats{{{".jpeg", "\xFF\xD8", "\xFF\xD9"},
                                            {".jpg", "\xFF\xD8", "\xFF\xD9"},
                                            {".pdf", "%PDF", "%%EOF"},
                                            {".png", "\x89PNG", "IEND"}}};
  constexpr std::uint64_t kTagBytes = 16U << 10U, kEndBytes = 1024;
  if (size >= good_size) return false;
  if (has_audio_name(path)) return size == 0 || good_size - size > std::max(kTagBytes, good_size / 10);
  const auto extension = rules::ingest::lower_extension(path);
  const auto* format = std::ranges::find(kFormats, std::string_view(extension), &Format::extension);
  if (format == kFormats.end()) return size == 0 && extension == ".cue";
  if (size == 0) return true;
  const auto length = std::min(size, kEndBytes);
  const std::array<core::ByteRange, 2> ranges{{{0, length}, {size - length, length}}};
  const auto ends = read_ranges(path, ranges);
  if (!ends) return false;
  const std::string head(ends->front().begin(), ends->front().end()),
      tail(ends->back().begin(), ends->back().end());
  return head.starts_with(format->start) && !tail.contains(format->end);
}

/// Blocking. Whether a picture, PDF or text begins with zeros or noise, as after a crash or ransomware.
bool is_scrambled(const std::string& path, std::uint64_t size) {
  constexpr auto kExtensions = std::to_array<std::string_view>(
      {".cue", ".jpeg", ".jpg", ".log", ".lrc", ".m3u", ".m3u8", ".pdf", ".png", ".txt", ".webp"});
  // A picture often has the extension of another format. The last two are UTF-16.
  constexpr auto kSignatures =
      std::to_array<std::string_view>({"\xFF\xD8", "\x89PNG", "GIF8", "RIFF", "BM", "\xFF\xFE", "\xFE\xFF"});
  constexpr std::uint64_t kStartBytes = 1024;
  constexpr int kBytesPerControl = 25;  // one random byte in twelve is a control character
  if (std::ranges::count(kExtensions, rules::ingest::lower_extension(path)) == 0) return false;
  const std::array<core::ByteRange, 1> range{{{0, std::min(size, kStartBytes)}}};
  const auto start = read_ranges(path, range);
  if (!start) return false;
  const std::string head(start->front().begin(), start->front().end());
  const auto begins_it = [&head](std::string_view signature) { return head.starts_with(signature); };
  if (std::ranges::any_of(kSignatures, begins_it) || head.contains("%PDF") || head.contains("ftyp"))
    return false;
  const auto is_control = [](unsigned char c) { return c < '\t' || (c > '\r' && c < 0x1A); };
  return std::ranges::count_if(head, is_control) * kBytesPerControl > std::ssize(head);
}

Task<std::optional<Damage::Kind>> compare_plain(const FolderState& folder, const KnownFile& good,
                                                const SeenFile& file) {
  // Editing a corrupt file may leave the corruption in it.
  const bool was_rotten = good.suspect && good.suspect->kind == Damage::Kind::kSameTime;
  if (was_rotten || have_same_size_and_time(good.stamp, file.stamp)) co_return Damage::Kind::kSameTime;
  co_return co_await core::run_on(folder.context.disk, [&]() -> std::optional<Damage::Kind> {
    const auto path = folder.absolute(file.path);
    if (is_cut_short(path, file.stamp.size, good.stamp.size)) return Damage::Kind::kShorter;
    if (is_scrambled(path, file.stamp.size)) return Damage::Kind::kUnparsable;
    return std::nullopt;
  });
}

/// Compares the last `length` bytes of a file with those that end at `end` in the backup of another. None if
/// either cannot be read.
Task<std::optional<bool>> matches_backup(const FolderState& folder, const SeenFile& file,
                                         std::uint64_t length, library::FileSong other, std::uint64_t end) {
  if (length > std::min(file.stamp.size, end)) co_return false;
  while (length > 0) {
    const core::ByteRange theirs{end - length, length};
    const auto stored = co_await read_backup(folder.context, hold_id(folder, other), other.audio, theirs);
    if (!stored || stored->empty()) co_return std::nullopt;
    const std::array<core::ByteRange, 1> ours{{{file.stamp.size - length, stored->size()}}};
    const auto found = co_await core::run_on(folder.context.disk,
                                             [&] { return read_ranges(folder.absolute(file.path), ours); });
    if (!found) co_return std::nullopt;
    if (found->front() != *stored) co_return false;
    length -= stored->size();
  }
  co_return true;
}

/// For a corrupt FLAC whose earlier version has no packet hash: whether that one had the same frames.
Task<bool> was_corrupt_before(const FolderState& folder, library::FileSong good, const SeenFile& file,
                              library::ReferencedFile& opened) {
  const auto packets = co_await opened.hash_packets(folder.context.clock.now() + kFileTimeout);
  if (!packets) co_return false;
  const auto same = co_await matches_backup(folder, file, packets->bytes, good, good.size);
  co_return same.value_or(false);
}

void admit(FolderState& folder, const std::string& path, Damage damage, bool stays_flagged) {
  damage.has_good_copy = !stays_flagged;
  folder.admitted[path] = damage;
  folder.reread.insert(path);
}

}  // namespace

core::Message damage_reason(const Damage& damage) {
  if (is_read_error(damage))
    return core::message("folder_damage_read_error", "its disk reports a read error");
  switch (damage.kind) {
    case Damage::Kind::kUnparsable:
      return core::message("folder_damage_unparsable", "it is no longer a valid file of its type");
    case Damage::Kind::kUndecodable:
      return core::message("folder_damage_undecodable", "its audio no longer decodes correctly");
    case Damage::Kind::kShorter:
      return core::message("folder_damage_shorter", "it has been cut short");
    case Damage::Kind::kSameTime:
      break;
  }
  return core::message("folder_damage_same_time", "its content changed, but its modification time did not");
}

void note_read_error(FolderState& folder, const SeenFile& file, const core::Error& error) {
  if (!error.detail.is(core::message_ids::kStoredFileUnreadable) &&
      error.detail != read_failure(folder.absolute(file.path), EIO))
    return;
  const KnownFile* known = folder.list->known().find(file.path);
  if (known == nullptr || known->deleted || known->suspect || !held_file(*known)) return;
  KnownFile entry = *known;
  entry.suspect = Damage{.stamp = file.stamp};
  folder.list->put(file.path, std::move(entry));
}

DamageCheck::DamageCheck(const rules::ingest::KnownFiles& known, const Walk& walk) {
  const auto note = [this](const KnownFile& file) {
    if (const auto held = held_file(file))
      (file.songs.empty() ? plain_files_ : song_files_).insert(held->audio);
    for (const core::FileIdentity& song : file.songs) streams_.insert(song.stream);
    if (file.audio.packets != core::Digest{}) streams_.insert(file.audio.packets);
    if (file.suspect && file.suspect->has_good_copy) suspects_.emplace(file.suspect->hash, file);
  };
  for (const auto& [directory, files] : walk.changed) {
    for (const WalkedFile& file : files) {
      if (const auto* entry = file.changed ? known.find(file.seen.path) : nullptr) note(*entry);
    }
  }
  for (const auto& [path, file] : known.files()) {
    if (!file.deleted && !walk.is_gone(path)) continue;
    note(file);
    if (const auto held = held_file(file); held && is_original(path)) song_files_.insert(held->audio);
    if (!file.deleted)
      gone_[{std::string(rules::ingest::name_of(path)), file.stamp.size, file.stamp.modified_ns}] = path;
    if (!is_displaced(path) && !is_cue_image(file) && !file.songs.empty())
      gone_streams_[file.songs.front().stream] = path;
  }
}

/// Finds a longer listed file with the same name: this one may be left by an interrupted move.
Task<const KnownFile*> DamageCheck::longer_namesake(FolderState& folder, const SeenFile& file,
                                                    library::ReferencedFile& opened) const {
  const core::TagOverrides none;
  const auto examined = co_await opened.examine(none, folder.context.clock.now() + kFileTimeout);
  if (!examined) co_return nullptr;
  const core::Tags& tags = examined->record.song.tags;
  const std::string name(rules::ingest::name_of(file.path));
  for (auto gone = gone_.lower_bound({name, file.stamp.size + 1, 0});
       gone != gone_.end() && std::get<0>(gone->first) == name; ++gone) {
    const KnownFile* entry = folder.list->known().find(gone->second);
    if (entry == nullptr || entry->songs.size() != 1) continue;
    const core::TagPrint& was = entry->songs.front().tags;
    if (!was.has("title", tags.title) || !was.has("artist", tags.artist) || !was.has("album", tags.album))
      continue;
    const library::FileSong longer{entry->songs.front().song, entry->songs.front().file};
    const auto length = std::min<std::uint64_t>(file.stamp.size, 4096);
    const auto is_its_start = co_await matches_backup(folder, file, length, longer, file.stamp.size);
    if (is_its_start.value_or(true)) co_return folder.list->known().find(gone->second);
  }
  co_return nullptr;
}

/// A copy of a FLAC takes over when its original is deleted, and nothing has decoded it so far.
std::optional<KnownFile> DamageCheck::deleted_original(const rules::ingest::KnownFiles& known,
                                                       const std::string& path,
                                                       const core::Digest& hash) const {
  const KnownFile* copy = known.find(path);
  if (copy == nullptr || copy->suspect || copy->songs.empty() || is_cue_image(*copy)) return std::nullopt;
  if (copy->changes > 0) return std::nullopt;  // its change was decoded, or accepted
  const core::FileIdentity& own = copy->songs.front();
  const auto gone = gone_streams_.find(own.stream);
  if (own.file != hash || !is_only_stated(own.stream) || gone == gone_streams_.end()) return std::nullopt;
  const KnownFile* original = known.find(gone->second);
  if (original == nullptr || original->songs.empty() || original->songs.front().song != own.song)
    return std::nullopt;
  return *original;
}

Task<std::optional<KnownFile>> DamageCheck::earlier_version(FolderState& folder, const SeenFile& file,
                                                            library::ReferencedFile& opened) const {
  const auto& known = folder.list->known();
  const KnownFile* entry = known.find(file.path);
  // A moved suspect file keeps its good version. Content that is not audio, such as zeros, does not identify
  // a file by its hash alone.
  if (const auto moved = suspects_.find(opened.audio()); moved != suspects_.end()) {
    const Damage& damage = *moved->second.suspect;
    const bool is_audio = damage.kind != Damage::Kind::kUnparsable && !moved->second.songs.empty();
    if (have_same_size_and_time(damage.stamp, file.stamp) && (entry == nullptr || is_audio))
      co_return moved->second;
  }
  // One that was listed while the media process was down has not been compared yet.
  for (const std::string& key : originals_of(known, file.path)) {
    if (entry == nullptr || !entry->songs.empty() || entry->audio.state != AudioCheck::State::kNotRead ||
        !is_song_path(file.path) || known.find(key)->until != entry->since)
      break;
    entry = known.find(key);
  }
  if (entry != nullptr) co_return *entry;
  const auto namesake =
      gone_.find({std::string(rules::ingest::name_of(file.path)), file.stamp.size, file.stamp.modified_ns});
  if (namesake != gone_.end()) {
    entry = known.find(namesake->second);
  } else if (!gone_streams_.empty() && is_song_path(file.path)) {
    const auto examined = co_await examine_audio(folder.context, opened);
    const auto stream = examined ? examined->record.song.stream : std::nullopt;
    if (stream && gone_streams_.contains(*stream)) entry = known.find(gone_streams_.at(*stream));
    if (examined && entry == nullptr) entry = co_await longer_namesake(folder, file, opened);
  }
  if (entry == nullptr) co_return std::nullopt;
  co_return *entry;
}

Task<Result<DamageCheck::Kind>> DamageCheck::compare_audio(const Context& context, const KnownFile& good,
                                                           const SeenFile& file, Checked& checked) const {
  const auto& packets = checked.audio.packets;
  if (packets != core::Digest{} && packets == good.audio.packets) co_return Kind();
  const auto examined = co_await examine_audio(context, *checked.opened);
  if (!examined && !is_lasting(examined.error())) co_return std::unexpected(examined.error());
  if (!examined) co_return Kind(Damage::Kind::kUnparsable);
  const core::Song& found = examined->record.song;
  // Another file of the folder, retagged and renamed.
  if (streams_.contains(packets) && found.stream != good.songs.front().stream) co_return Kind();
  const bool is_known =
      found.stream && (found.stream == good.songs.front().stream || streams_.contains(*found.stream));
  const bool stated = found.stream && is_only_stated(*found.stream);
  if (is_known && !stated) co_return Kind();

  const bool same_time = have_same_size_and_time(file.stamp, good.stamp);
  if (checked.audio.state == AudioCheck::State::kRead) {
    KADENZA_CO_TRY(checked.audio, co_await check_audio(context, *checked.opened, true));
  }
  if (checked.audio.state != AudioCheck::State::kDecoded) co_return Kind(Damage::Kind::kUndecodable);
  if (is_known) co_return Kind();
  KADENZA_CO_TRY(const auto duration, co_await least_duration(context, good));
  if (found.properties.duration + core::kSameAudioTolerance < duration)
    co_return Kind(Damage::Kind::kShorter);
  // The list has no stream hash of an image, but one that matches its own MD5 has not rotted.
  if (is_cue_image(good) && stated) co_return Kind();
  // Rot that decodes would survive a retag. The other kinds of damage have just been ruled out.
  if (good.suspect && good.suspect->kind == Damage::Kind::kSameTime) co_return Kind(good.suspect->kind);
  co_return same_time ? Kind(Damage::Kind::kSameTime) : Kind();
}

Task<Result<DamageCheck::Checked>> DamageCheck::open(FolderState& folder, SeenFile file,
                                                     std::string owner) const {
  const Context& context = folder.context;
  Checked checked;
  KADENZA_CO_TRY(checked.opened,
                 co_await context.referenced_songs.open(folder.file(file.path), std::move(owner),
                                                        context.clock.now() + kFileTimeout));
  const auto hash = checked.opened->audio();
  if (is_parsed_as_audio(file.path)) {
    const auto audio = co_await check_audio(context, *checked.opened, false);
    if (!audio) checked.media_error = audio.error();
    checked.audio = audio.value_or(AudioCheck());
    // A full decode of the same bytes still holds.
    const KnownFile* listed = folder.list->known().find(file.path);
    if (listed != nullptr && held_file(*listed).value_or(library::FileSong()).audio == hash &&
        listed->audio.packets != core::Digest{} && listed->audio.state > checked.audio.state)
      checked.audio = listed->audio;
  }
  const auto admitted = folder.admitted.find(file.path);
  if (admitted != folder.admitted.end() && admitted->second.hash == hash) co_return checked;
  auto good = deleted_original(folder.list->known(), file.path, hash);
  if (!good && !song_files_.contains(hash)) good = co_await earlier_version(folder, file, *checked.opened);
  const auto held = good ? held_file(*good) : std::nullopt;
  if (!held || held->audio == hash || (good->suspect && !good->suspect->has_good_copy)) co_return checked;

  if (is_read_error(good->suspect)) good->suspect.reset();
  if (checked.audio.state == AudioCheck::State::kCorrupt &&
      good->audio.state == AudioCheck::State::kNotRead) {
    const bool is_retag = co_await was_corrupt_before(folder, *held, file, *checked.opened);
    if (is_retag) {
      for (const std::string& path : folder.list->known().paths_of(held->id))
        note_audio_check(folder, path, held->audio, checked.audio);
      co_return checked;
    }
  }
  Kind kind;
  if (good->suspect && good->suspect->hash == hash) {
    kind = good->suspect->kind;
  } else if (checked.media_error) {
    co_return checked;
  } else if (!good->songs.empty()) {
    const auto compared = co_await compare_audio(context, *good, file, checked);
    if (!compared) checked.media_error = compared.error();
    kind = compared.value_or(Kind());
    if (compared && !kind) {
      const bool is_rotten = co_await has_rotten_tags(folder, *good, file, *checked.opened);
      if (is_rotten) kind = Damage::Kind::kSameTime;
    }
  } else if (!plain_files_.contains(hash) && !streams_.contains(checked.audio.packets)) {
    kind = co_await compare_plain(folder, *good, file);
  }
  if (!kind) co_return checked;
  const auto stamp = co_await core::run_on(
      context.disk, [&] { return rules::scanning::regular_file_stamp(folder.absolute(file.path)); });
  if (stamp != file.stamp)
    co_return core::fail(core::Errc::kConflict,
                         core::message("folder_file_unsettled", "it is being written"));
  const Damage damage{*kind, file.stamp, hash};
  if (!good->suspect)
    core::log::warn("{} seems damaged: {}", display_path(folder.absolute(file.path)), damage_reason(damage));
  good->suspect = damage;
  good->deleted = false;
  good->gap = KnownFile::Gap::kNone;
  checked.suspect = std::move(good);
  co_return checked;
}

Task<Result<void>> confirm_suspects(FolderState& folder) {
  KADENZA_CO_TRY_VOID(co_await folder.list.load());
  std::map<std::string, KnownFile> suspects;
  std::vector<std::string> paths;
  std::vector<library::FileSong> good;
  // If a retag was never backed up, the previous version serves as the good copy. It does not expire while it
  // is the last one.
  const file_lists::FileVisitor note = [&](const std::string& path, const KnownFile& version) {
    const auto suspect = suspects.find(path);
    const auto held = held_file(version);
    if (suspect == suspects.end() || !held || version.hash != suspect->second.hash ||
        !std::ranges::equal(version.songs, suspect->second.songs, {}, &core::FileIdentity::stream,
                            &core::FileIdentity::stream))
      return;
    paths.push_back(path);
    good.push_back(*held);
  };
  for (const auto& [path, file] : folder.list->known().files()) {
    if (file.deleted || !file.suspect || !file.suspect->has_good_copy || is_read_error(file.suspect))
      continue;
    suspects.emplace(path, file);
    note(path, file);
  }
  const Context& context = folder.context;
  KADENZA_CO_TRY(
      const bool all_versions,
      co_await file_lists::visit_versions(context.documents, folder.settings.id, note, context.deadline()));
  const std::vector<library::FileSong> no_songs;
  KADENZA_CO_TRY(const auto backup,
                 co_await context.referenced_songs.backup(no_songs, folder.settings.id, std::move(good)));
  if (!all_versions || !backup.complete) co_return Result<void>();  // a node that is offline may have them
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (backup.files[i].readable_as) suspects.erase(paths[i]);
  }
  // If the retag also renamed the file, only the holds lead to the previous version.
  std::vector<library::FileSong> uncopied;
  for (const auto& [path, file] : suspects) {
    if (const auto held = held_file(file)) uncopied.push_back(*held);
  }
  KADENZA_CO_TRY(const auto earlier,
                 co_await find_earlier_tags(context, folder.settings.id, std::move(uncopied)));
  std::erase_if(suspects, [&earlier](const auto& suspect) {
    const auto held = held_file(suspect.second);
    return held && earlier.contains(held->audio);
  });
  for (const auto& [path, file] : suspects) admit(folder, path, *file.suspect, true);
  folder.unconfirmed_suspects = false;
  co_return Result<void>();
}

void accept_damage(FolderState& folder, const std::string& path) {
  const KnownFile* file = folder.list->known().find(path);
  if (file != nullptr && file->suspect) admit(folder, path, *file->suspect, false);
  folder.hurried.insert(path);
}

}  // namespace kadenza::services::folders
