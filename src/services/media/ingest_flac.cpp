// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/ingest_flac.hpp"

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/tag_fields.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::services::media {
namespace {

std::vector<std::string> vorbis_comments(const core::Tags& tags) {
  std::vector<std::string> comments;
  const auto add = [&comments]<class T>(std::string_view key, const T& value) {
    if (value != T{}) comments.push_back(fmt::format("{}={}", key, value));
  };
  add("TITLE", tags.title);
  add("ARTIST", tags.artist);
  add("ALBUM", tags.album);
  add("ALBUMARTIST", tags.album_artist);
  add("TRACKNUMBER", tags.track);
  add("TRACKTOTAL", tags.track_total);
  add("DISCNUMBER", tags.disc);
  add("DISCTOTAL", tags.disc_total);
  add("DATE", tags.year);
  add("ISRC", tags.isrc);
  for (const auto& genre : tags.genres) add("GENRE", genre);
  for (const auto& composer : tags.composers) add("COMPOSER", composer);
  // The lines above are fixed, because a track that is cut again must have the same bytes.
  for (const auto& artist : tags.album_artists) add("ALBUMARTISTS", artist);
  for (const auto& field : core::tag_fields()) {
    if (field.group != core::TagField::Group::kCredits || field.file_keys.empty()) continue;
    const auto key = field.file_keys.substr(0, field.file_keys.find('|'));
    const auto values = field.get(tags);
    for (std::string_view rest = values; !rest.empty();) add(key, rules::ingest::take_line(rest));
  }
  return comments;
}

}  // namespace

std::vector<std::uint8_t> flac_header(std::span<const std::uint8_t> stream_info, const core::Tags& tags) {
  std::vector<std::uint8_t> comment;
  const auto add_length = [&comment](std::size_t length) {
    for (const unsigned shift : {0U, 8U, 16U, 24U})
      comment.push_back(static_cast<std::uint8_t>(length >> shift));
  };
  const auto add_text = [&](std::string_view text) {
    add_length(text.size());
    comment.insert(comment.end(), text.begin(), text.end());
  };
  const auto comments = vorbis_comments(tags);
  add_text("Kadenza");
  add_length(comments.size());
  for (const auto& text : comments) add_text(text);

  std::vector<std::uint8_t> header{'f', 'L', 'a', 'C'};
  const auto add_block = [&header](std::uint8_t type, std::span<const std::uint8_t> block) {
    header.push_back(type);
    for (const unsigned shift : {16U, 8U, 0U})
      header.push_back(static_cast<std::uint8_t>(block.size() >> shift));
    header.insert(header.end(), block.begin(), block.end());
  };
  constexpr std::uint8_t kStreamInfo = 0, kLastBlockComment = 0x84;
  add_block(kStreamInfo, stream_info);
  add_block(kLastBlockComment, comment);
  return header;
}

}  // namespace kadenza::services::media
