// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/synced_lyrics.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/text.hpp"

namespace kadenza::services::media {
namespace {

using SyncedFrame = TagLib::ID3v2::SynchronizedLyricsFrame;
constexpr std::string_view kLineBreaks = "\r\n";

/// Entries are whole lines, unless line breaks mark the lines and most entries are at most a word.
bool has_syllables(const SyncedFrame::SynchedTextList& entries) {
  bool marked = false;
  std::size_t phrases = 0;
  for (const auto& entry : entries) {
    const auto text = entry.text.to8Bit(true);
    marked = marked || text.find_first_of(kLineBreaks) != std::string::npos;
    if (core::trimmed(text, core::kWhitespace).contains(' ')) ++phrases;
  }
  return marked && 2 * phrases <= entries.size();
}

}  // namespace

const SyncedFrame* find_synced_lyrics(const TagLib::ID3v2::Tag& tag) {
  for (const auto type : {SyncedFrame::Lyrics, SyncedFrame::TextTranscription, SyncedFrame::Other}) {
    for (const auto* frame : tag.frameList("SYLT")) {
      const auto* synced = dynamic_cast<const SyncedFrame*>(frame);
      if (synced != nullptr && synced->type() == type && !synced->synchedText().isEmpty() &&
          synced->timestampFormat() == SyncedFrame::AbsoluteMilliseconds)
        return synced;
    }
  }
  return nullptr;
}

TagLib::String as_lrc(const SyncedFrame& frame) {
  const auto entries = frame.synchedText();
  const bool syllables = has_syllables(entries);
  std::string lrc;
  bool line_ended = true;
  for (const auto& entry : entries) {
    auto text = entry.text.to8Bit(true);
    const bool starts_line = line_ended || text.find_first_of(kLineBreaks) == 0;
    const bool is_break =
        syllables && !text.empty() && text.find_first_not_of(kLineBreaks) == std::string::npos;
    line_ended = !syllables || text.ends_with('\n') || text.ends_with('\r');
    if (is_break) continue;
    if (starts_line) {
      lrc += fmt::format("{}[{:02}:{:02}.{:03}]", lrc.empty() ? "" : "\n", entry.time / 60'000,
                         entry.time / 1000 % 60, entry.time % 1000);
      text.erase(0, text.find_first_not_of(" \t\r\n"));
    }
    if (line_ended) text.erase(text.find_last_not_of(" \t\r\n") + 1);
    std::ranges::replace_if(
        text, [](char c) { return kLineBreaks.contains(c); }, ' ');
    lrc += text;
  }
  return {lrc, TagLib::String::UTF8};
}

}  // namespace kadenza::services::media
