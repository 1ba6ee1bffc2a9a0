// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Normalises and classifies titles, albums and artists, so that names from other programs can be compared
/// with the library's. The functions are pure, and a returned view points into the argument.
namespace kadenza::rules::importing {

using Words = std::vector<std::string>;

/// Without case and punctuation. `keep_accents` is for searching, which has its own rules for them.
Words words_of(std::string_view text, bool keep_accents = false);
std::string joined(const Words& words);
/// Equal for "AC_DC" and "AC/DC". Empty for a name without letters and digits.
std::string key_of(std::string_view text);

/// Without additions that leave it the same recording, such as " - Remastered 2009" and " (feat. Ben)".
/// "Live", "Remix" and "Mono" stay.
std::string_view plain_title(std::string_view title);
/// Also without " (Deluxe Edition)" and the like.
std::string_view plain_album(std::string_view album);
/// Without any addition: "Moss" of "Moss (Live) - Mono".
std::string_view base_title(std::string_view title);
/// A bit for each kind of version that the text names: live, demo, acoustic, remix, instrumental, remake.
std::uint8_t versions_in(std::string_view text);

enum class AlbumKind : std::uint8_t {
  kOrdinary,
  kSingle,       ///< named after the song
  kCompilation,  ///< a best-of, sampler or soundtrack
  kConcert       ///< "On Stage", "Lima 1977-05-08": weaker signs than those of versions_in()
};
/// What the name of an album suggests about its recording of the song `title`.
AlbumKind album_kind(std::string_view album, std::string_view title);

/// "Intro", "Track 3", "II. Allegro": one artist has many of them.
bool is_generic_title(const Words& title);
/// "Ana" of "Ana feat. Ben" and of "Ana; Ben".
std::string_view first_artist(std::string_view artists);
/// The names that a credit may consist of, at most eight: "Ana", "Ben" and "Cy" of "Ana, Ben & Cy".
std::vector<std::string_view> credited_names(std::string_view artists);
/// "Ben" and "Cy" of "Pier (feat. Ben & Cy) - Remastered".
std::vector<std::string_view> guests_in(std::string_view title);
/// Equal for "The Gulls" and "Gulls, The", and for "Ana & Ben" and "Ana and Ben".
std::string artist_key(std::string_view artist);

}  // namespace kadenza::rules::importing
