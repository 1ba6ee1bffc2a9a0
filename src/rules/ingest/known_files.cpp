// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/known_files.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <tuple>

#include "core/base32.hpp"

namespace kadenza::rules::ingest {
namespace {

using Relation = core::PreviousFile::Relation;

constexpr std::uint64_t kSameAudioMilliseconds = core::kSameAudioTolerance.count();
constexpr std::size_t kComparedFilesMax = 500, kAlikeFilesMax = 8;

/// LEB128.
void put_number(std::string& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7U) out += static_cast<char>(number | 0x80U);
  out += static_cast<char>(number);
}

void put_bytes(std::string& out, std::string_view bytes) {
  put_number(out, bytes.size());
  out += bytes;
}

/// Writes the id without its trailing zero bytes.
template <class Tag>
void put_id(std::string& out, const core::Id<Tag>& id) {
  const std::string bytes(id.bytes.begin(), id.bytes.end());
  put_bytes(out, std::string_view(bytes).substr(0, bytes.find_last_not_of('\0') + 1));
}

void put_identity(std::string& out, const core::FileIdentity& identity) {
  std::string fields;
  put_id(fields, identity.song);
  put_id(fields, identity.file);
  put_id(fields, identity.stream);
  put_bytes(fields, identity.tags.bytes);
  put_number(fields, static_cast<std::uint64_t>(identity.first_stored.time_since_epoch().count()));
  put_bytes(out, fields);
}

struct KnownFileReader {
  std::string_view rest;
  bool valid = true;

  std::uint64_t number() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; !rest.empty() && shift < 64; shift += 7) {
      const auto byte = static_cast<std::uint8_t>(rest.front());
      rest.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return value;
    }
    valid = false;
    return 0;
  }

  std::string_view bytes(std::size_t limit = SIZE_MAX) {
    const auto length = number();
    valid = valid && length <= std::min(rest.size(), limit);
    const auto taken = rest.substr(0, valid ? length : 0);
    rest.remove_prefix(taken.size());
    return taken;
  }

  core::Digest digest() {
    core::Digest read;
    std::ranges::copy(bytes(core::Digest::kBytes), read.bytes.begin());
    return read;
  }

  core::FileIdentity identity() {
    KnownFileReader fields{bytes()};
    core::FileIdentity read;
    for (auto* id : {&read.song.bytes, &read.file.bytes, &read.stream.bytes})
      std::ranges::copy(fields.bytes(id->size()), id->begin());
    read.tags.bytes = fields.bytes();
    read.first_stored = core::WallTime(std::chrono::milliseconds(fields.number()));
    valid = valid && fields.valid;
    return read;
  }
};

template <class Tag>
std::uint64_t index_key(const core::Id<Tag>& id) {
  std::uint64_t key = 0;
  std::memcpy(&key, id.bytes.data(), sizeof key);
  return key;
}

core::FileIdentity as_applied(const KnownFile& file, core::FileIdentity identity) {
  if (file.applied != core::Digest{}) identity.file = file.applied;
  return identity;
}

std::string folder_fields(const KnownFile& file) {
  std::string out;
  for (const core::WallTime time : {file.since, file.until})
    put_number(out, static_cast<std::uint64_t>(time.time_since_epoch().count()));
  put_number(out, file.changes);
  put_number(out, static_cast<std::uint64_t>(file.gap));
  put_id(out, file.applied);
  put_number(out, file.suspect ? static_cast<std::uint64_t>(file.suspect->kind) : 0);
  if (file.suspect) {
    const FileStamp& stamp = file.suspect->stamp;
    for (const auto number : {stamp.size, stamp.modified_ns, stamp.changed_ns}) put_number(out, number);
    put_id(out, file.suspect->hash);
    put_number(out, file.suspect->has_good_copy ? 1 : 0);
  }
  put_number(out, static_cast<std::uint64_t>(file.audio.state));
  put_id(out, file.audio.packets);
  put_number(out, static_cast<std::uint64_t>(file.first_seen.time_since_epoch().count()));
  put_id(out, file.replaced_by);
  for (const auto number : {file.reader, file.inode, static_cast<std::uint64_t>(file.tagging)})
    put_number(out, number);
  return out;
}

/// Fields that an earlier release did not write read as zero.
void read_folder_fields(KnownFileReader in, KnownFile& file) {
  for (auto* time : {&file.since, &file.until})
    *time = core::WallTime(std::chrono::milliseconds(in.number()));
  file.changes = static_cast<std::uint32_t>(in.number());
  file.gap = static_cast<KnownFile::Gap>(in.number());
  file.applied = in.digest();
  if (const auto kind = in.number(); kind != 0) {
    Damage damage{static_cast<Damage::Kind>(kind)};
    for (auto* number : {&damage.stamp.size, &damage.stamp.modified_ns, &damage.stamp.changed_ns})
      *number = in.number();
    damage.hash = in.digest();
    damage.has_good_copy = in.number() != 0;
    file.suspect = damage;
  }
  file.audio.state = static_cast<AudioCheck::State>(in.number());
  file.audio.packets = in.digest();
  file.first_seen = core::WallTime(std::chrono::milliseconds(in.number()));
  file.replaced_by = {in.digest().bytes};
  file.reader = in.number();
  file.inode = in.number();
  file.tagging = static_cast<KnownFile::Tagging>(in.number());
}

}  // namespace

std::string encode_known_file(const KnownFile& file) {
  std::string out;
  for (const std::uint64_t number : std::array<std::uint64_t, 6>{
           file.stamp.size, file.stamp.modified_ns, file.stamp.changed_ns,
           static_cast<std::uint64_t>(file.duration.count()), file.deleted ? 1U : 0U, file.songs.size()})
    put_number(out, number);
  for (const core::FileIdentity& identity : file.songs) put_identity(out, identity);
  const auto more = folder_fields(file);
  const bool has_more = more.find_first_not_of('\0') != std::string::npos;
  if (has_more || file.hash != core::Digest{}) put_id(out, file.hash);
  if (has_more) put_bytes(out, more);
  return out;
}

std::optional<KnownFile> decode_known_file(std::string_view bytes) {
  KnownFileReader in{bytes};
  KnownFile file;
  for (auto* number : {&file.stamp.size, &file.stamp.modified_ns, &file.stamp.changed_ns})
    *number = in.number();
  file.duration = std::chrono::milliseconds(in.number());
  file.deleted = (in.number() & 1U) != 0;
  for (auto count = in.number(); count > 0 && in.valid; --count) file.songs.push_back(in.identity());
  auto appended = in;
  file.hash = appended.digest();
  read_folder_fields({appended.bytes()}, file);
  return in.valid ? std::optional(std::move(file)) : std::nullopt;
}

std::string encode_previous_file(const core::PreviousFile& file) {
  std::string out;
  put_number(out, static_cast<std::uint64_t>(file.relation));
  put_identity(out, file.identity);
  return core::base32_encode({reinterpret_cast<const std::uint8_t*>(out.data()), out.size()});
}

std::optional<core::PreviousFile> decode_previous_file(std::string_view text) {
  std::string bytes(text.size() * 5 / 8, '\0');
  if (!core::base32_decode(text, {reinterpret_cast<std::uint8_t*>(bytes.data()), bytes.size()}))
    return std::nullopt;
  KnownFileReader in{bytes};
  const auto relation = in.number();
  auto identity = in.identity();
  if (!in.valid || relation > static_cast<std::uint64_t>(Relation::kPresent)) return std::nullopt;
  return core::PreviousFile{static_cast<Relation>(relation), std::move(identity)};
}

const KnownFile* KnownFiles::find(std::string_view path) const {
  const auto found = files_.find(path);
  return found == files_.end() ? nullptr : &found->second;
}

void KnownFiles::index(Entry entry, bool add) {
  const auto update = [&](Index& keys, std::uint64_t key) {
    if (add) {
      keys.emplace(key, entry);
    } else {
      keys.erase({key, entry});
    }
  };
  for (const core::FileIdentity& identity : entry->second.songs) {
    update(by_song_, index_key(identity.song));
    if (identity.stream != core::Digest{}) update(by_stream_, index_key(identity.stream));
  }
  if (entry->second.hash != core::Digest{}) update(by_song_, index_key(entry->second.hash));
  if (entry->second.suspect) update(by_song_, index_key(entry->second.suspect->hash));
  if (entry->second.songs.size() == 1)
    update(by_duration_, static_cast<std::uint64_t>(entry->second.duration.count()));
}

void KnownFiles::put(std::string_view path, KnownFile file) {
  const auto [entry, is_new] = files_.try_emplace(std::string(path));
  if (!is_new) index(&*entry, false);
  if (file.shard == 0) file.shard = entry->second.shard;
  entry->second = std::move(file);
  index(&*entry, true);
}

void KnownFiles::erase(std::string_view path) {
  const auto entry = files_.find(path);
  if (entry == files_.end()) return;
  index(&*entry, false);
  files_.erase(entry);
}

std::vector<core::PreviousFile> KnownFiles::same_path(std::string_view path) const {
  std::vector<core::PreviousFile> found;
  if (const KnownFile* file = find(path)) {
    for (const core::FileIdentity& identity : file->songs)
      found.push_back({Relation::kSamePath, as_applied(*file, identity)});
  }
  return found;
}

std::vector<core::PreviousFile> KnownFiles::previous(std::string_view path, const core::Digest& stream,
                                                     const IsGone& is_gone) const {
  auto found = same_path(path);
  const auto key = index_key(stream);
  for (auto at = by_stream_.lower_bound({key, nullptr}); at != by_stream_.end() && at->first == key; ++at) {
    const auto& [other, file] = *at->second;
    const auto gone = other == path ? std::nullopt : is_gone(other, file);
    for (const core::FileIdentity& identity : file.songs) {
      if (gone.has_value() && identity.stream == stream)
        found.push_back({*gone ? Relation::kVanished : Relation::kPresent, as_applied(file, identity)});
    }
  }
  return found;
}

std::vector<core::PreviousFile> KnownFiles::previous(std::string_view path,
                                                     std::chrono::milliseconds duration,
                                                     const core::TagPrint& tags,
                                                     const IsGone& is_gone) const {
  const auto length = static_cast<std::uint64_t>(duration.count());
  std::vector<std::tuple<bool, std::size_t, Entry>> alike;
  for (auto at = by_duration_.lower_bound({length - std::min(length, kSameAudioMilliseconds), nullptr});
       at != by_duration_.end() && at->first <= length + kSameAudioMilliseconds &&
       alike.size() < kComparedFilesMax;
       ++at) {
    if (at->second->first != path)
      alike.emplace_back(at->first == length, tags.shared_with(at->second->second.songs[0].tags), at->second);
  }
  std::ranges::sort(alike, std::greater{});

  auto found = same_path(path);
  const std::size_t limit = found.size() + kAlikeFilesMax;
  for (const auto& [exact, shared, entry] : alike) {
    if (found.size() == limit) break;
    if (const auto gone = is_gone(entry->first, entry->second))
      found.push_back({*gone ? Relation::kVanished : Relation::kPresent, entry->second.songs[0]});
  }
  return found;
}

std::vector<std::string> KnownFiles::paths_of(const core::SongId& song) const {
  std::vector<std::string> paths;
  const auto key = index_key(song);
  for (auto at = by_song_.lower_bound({key, nullptr}); at != by_song_.end() && at->first == key; ++at) {
    const auto& [path, file] = *at->second;
    if (file.hash.bytes == song.bytes || (file.suspect && file.suspect->hash.bytes == song.bytes) ||
        std::ranges::contains(file.songs, song, &core::FileIdentity::song))
      paths.push_back(path);
  }
  return paths;
}

std::vector<std::string> KnownFiles::paths_with(const core::Digest& stream) const {
  std::vector<std::string> paths;
  const auto key = index_key(stream);
  for (auto at = by_stream_.lower_bound({key, nullptr}); at != by_stream_.end() && at->first == key; ++at) {
    const auto& [path, file] = *at->second;
    if (std::ranges::count(file.songs, stream, &core::FileIdentity::stream) > 0) paths.push_back(path);
  }
  return paths;
}

}  // namespace kadenza::rules::ingest
