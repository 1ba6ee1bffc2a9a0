// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/library/editing/upload_plan.hpp"

#include <algorithm>

#include "core/base32.hpp"
#include "core/folded_names.hpp"
#include "services/formats/song_limits.hpp"
#include "services/library/editing/matching.hpp"

namespace kadenza::services::library {
namespace {

using core::Song;

/// The tags of the song's file when they were last applied.
core::TagPrint last_read(const Song& song) {
  if (const auto* amendment = core::find_amendment(song, core::kAsReadField)) {
    Bytes bytes(amendment->value.size() * 5 / 8);
    if (core::base32_decode(amendment->value, bytes)) return {std::string(bytes.begin(), bytes.end())};
  }
  return print_of(core::as_stored(song));
}

/// Whether `value` differs from the record's only because this release reads more from the same file, while
/// someone has corrected the field.
bool is_reread_correction(const Song& existing, const Song& upload, const core::TagPrint& before,
                          const std::string& field, const std::string& value) {
  const Song& record = core::as_stored(existing);
  const auto* correction = core::find_amendment(existing, field);
  if (record.parser_version >= core::kParserVersion || correction == nullptr || !correction->from_user())
    return false;
  if (before.has(field, "")) return record.audio == upload.audio && record.generation == 0;
  if (field != "genres") return false;
  const auto letters = [](std::string text) {
    std::erase_if(text, [](unsigned char c) { return c <= ' ' || c == ',' || c == '/' || c == ';'; });
    return text;
  };
  const auto stored = core::find_tag_field(field)->get(record.tags);
  return before.has(field, stored) && letters(stored) == letters(value);
}

/// What an update would change: the fields that have changed in the file since `before`. So corrections of
/// the others stay.
core::TagValues differences_of(const Song& existing, const Song& upload, const core::TagPrint& before) {
  auto differences = core::changed_tags(existing.tags, upload.tags);
  differences.erase("title_qualifier");
  differences.erase("album_qualifier");
  if (upload.cover && upload.cover != existing.cover)
    differences.emplace(core::kCoverField, upload.cover->text());
  if (upload.lyrics && upload.lyrics != existing.lyrics)
    differences.emplace(core::kLyricsField, upload.lyrics->text());
  const auto& stored = core::as_stored(existing).tags;
  std::erase_if(differences, [&](const auto& entry) {
    // What the record has beyond its own file, the uploader gave.
    const bool given = existing.audio == upload.audio && entry.second.empty() &&
                       !core::find_tag_field(entry.first)->get(stored).empty();
    return given || before.has(entry.first, entry.second) ||
           is_reread_correction(existing, upload, before, entry.first, entry.second);
  });
  return differences;
}

}  // namespace

core::TagPrint print_of(const Song& song) {
  return core::TagPrint::of(song.tags, song.cover, song.lyrics);
}

core::Result<void> check_storable(const Song& row) {
  KADENZA_TRY_VOID(check_row_size(row));
  return formats::check_limits(row);
}

AudioStep plan_audio(const UploadRequest& request, const Song& row) {
  const auto& upload = request.upload;
  const auto& asked = request.overrides;
  if (row.removed) return asked.restore ? AudioStep::kRestore : AudioStep::kNone;
  if (asked.replace) return AudioStep::kReplace;
  if (row.audio == upload.audio) {
    // ReferencedFile::add() fetches the record's cover, and only if this node lacks the record.
    const bool needs_cover = request.sender == Sender::kFolder && core::as_stored(row).cover != upload.cover;
    return needs_cover ? AudioStep::kNone : AudioStep::kComplete;
  }
  if ((asked.update || asked.upgrade || asked.follow) && is_better_audio(row, upload) &&
      request.may_change(row))
    return AudioStep::kUpgrade;
  return row.id == upload.id && check_storable(upload) ? AudioStep::kOffer : AudioStep::kNone;
}

namespace {

/// Replaces only the genres that the file gave, which are a run of the song's. The others are a second
/// person's.
std::string retagged_genres(const core::Tags& song, core::Tags file, const core::TagPrint& before) {
  const auto* field = core::find_tag_field("genres");
  const auto& all = song.genres;
  core::Tags run;
  for (auto first = all.begin(); first != all.end(); ++first) {
    for (auto last = all.end(); last != first; --last) {
      run.genres.assign(first, last);
      if (!before.has("genres", field->get(run))) continue;
      for (const auto& genre : all) {
        if (std::ranges::count(run.genres, genre) + std::ranges::count(file.genres, genre) == 0 &&
            file.genres.size() < core::kTagListMax)
          file.genres.push_back(genre);
      }
      return field->get(file);
    }
  }
  return field->get(file);
}

}  // namespace

TagPlan plan_tags(const UploadRequest& request, const Song& row, bool upgraded) {
  const auto& upload = request.upload;
  const auto& asked = request.overrides;
  const auto* earlier = earlier_file(row, asked);
  const bool is_its_file =
      core::have_same_audio(row, upload) || (earlier != nullptr && earlier->stream == upload.stream);
  if (!is_its_file || row.removed) return {};
  TagPlan plan;
  if (earlier != nullptr) plan.remembered = earlier->tags;
  const auto before = plan.remembered.bytes.empty() ? last_read(row) : plan.remembered;
  plan.differences = differences_of(row, upload, before);
  if (const auto genres = plan.differences.find("genres"); genres != plan.differences.end() && asked.follow)
    genres->second = retagged_genres(row.tags, upload.tags, before);
  const bool follows = asked.follow && request.may_change(row) && is_own_file(row, upload, asked);
  // Also a retag that only catches up with a correction, so that it is not taken for a later one.
  const bool caught_up = request.may_change(row) && !amendments_of(row).empty() &&
                         print_of(upload) != before && row.audio != upload.audio;
  plan.apply = (asked.update || follows || upgraded) && (!plan.differences.empty() || caught_up);
  return plan;
}

Keeping plan_keeping(const UploadRequest& request, const Song& row, StoredAudio stored, bool folder_only) {
  const bool same_file = row.audio == request.upload.audio;
  if (row.removed) return Keeping::kSkipRemoved;
  if (!core::have_same_audio(row, request.upload)) return Keeping::kSkipOtherAudio;
  if (request.sender == Sender::kFolder || (request.sender == Sender::kCueImage && !same_file))
    return Keeping::kLeaveToFolder;
  if (stored == StoredAudio::kUnread) return Keeping::kReadFirst;
  if (stored == StoredAudio::kWhole && !folder_only) return Keeping::kBySong;
  if (same_file) return Keeping::kStoreAgain;
  if (stored == StoredAudio::kWhole) return Keeping::kStoreFolderFile;
  // Only a folder's own node can tell that its file is gone.
  if (stored == StoredAudio::kLost && (!folder_only || row.missing) && request.may_change(row))
    return Keeping::kReplaceLost;
  return Keeping::kAsAlternate;
}

bool is_second_persons(const UploadRequest& request, const Song& row,
                       const std::optional<core::NodeId>& self) {
  if (request.overrides.update || request.overrides.replace || row.removed || row.missing) return false;
  // A retag of a known file is an edit, by whoever may make it.
  if (earlier_file(row, request.overrides) != nullptr) return !request.may_change(row);
  return (!row.owner.empty() && row.owner != request.upload.owner) ||
         (request.sender == Sender::kFolder && row.source && row.source != self);
}

core::TagValues plan_additions(const UploadRequest& request, const Song& row) {
  const Song& upload = request.upload;
  if (request.sender == Sender::kClient && !core::have_same_audio(row, upload) &&
      request.overrides.match == core::Matching::kNames)
    return {};
  const auto* earlier = earlier_file(row, request.overrides);
  auto tags = row.tags;
  // Additions only lengthen the list, so any other amendment is a correction.
  const bool is_corrected = core::find_amendment(row, "genres") != nullptr &&
                            tags.genres.size() <= core::as_stored(row).tags.genres.size();
  if (!is_corrected && (earlier == nullptr ||
                        !earlier->tags.has("genres", core::find_tag_field("genres")->get(upload.tags)))) {
    for (const std::string& genre : upload.tags.genres) {
      const auto lacks = [folded = core::fold_name(genre)](const core::Tags& known) {
        return std::ranges::count(known.genres, folded, core::fold_name) == 0;
      };
      if (tags.genres.size() < core::kTagListMax && lacks(tags) && lacks(core::as_stored(row).tags))
        tags.genres.push_back(genre);
    }
  }
  auto values = core::changed_tags(row.tags, tags);
  if (upload.lyrics && !row.lyrics && core::find_amendment(row, core::kLyricsField) == nullptr)
    values.emplace(core::kLyricsField, upload.lyrics->text());
  return values;
}

}  // namespace kadenza::services::library
