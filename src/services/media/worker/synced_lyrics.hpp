// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <taglib/id3v2tag.h>
#include <taglib/synchronizedlyricsframe.h>

/// Converts synchronised ID3v2 lyrics to LRC, the format in which the library stores timed lyrics. Runs in
/// the sandboxed worker.
namespace kadenza::services::media {

/// The SYLT frame that has the words, rather than chords or events; null if there is none. Owned by `tag`.
const TagLib::ID3v2::SynchronizedLyricsFrame* find_synced_lyrics(const TagLib::ID3v2::Tag& tag);

/// The frame as LRC text, with syllables joined into lines.
TagLib::String as_lrc(const TagLib::ID3v2::SynchronizedLyricsFrame& frame);

}  // namespace kadenza::services::media
