// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/interpret.hpp"

#include "core/lyrics.hpp"
#include "rules/ingest/tag_rules.hpp"

namespace kadenza::services::media {

void interpret(Probe& probe, std::string encoding) {
  namespace ingest = rules::ingest;
  if (encoding.empty()) {
    auto texts = ingest::legacy_texts(probe.tags);
    if (probe.legacy_text && texts.empty()) texts = ingest::legacy_lines(probe.lyrics.value_or(""));
    ingest::EncodingDetector detector;
    detector.add(texts);
    const auto detected = detector.detect(texts, {}, !probe.legacy_text);
    encoding = detected.candidates.empty() ? detected.name : ingest::kWesternEncoding;
    if (!detected.candidates.empty()) probe.warnings.push_back(ingest::describe_doubt(detected));
  }
  probe.tags = ingest::usable_tags(ingest::recoded(std::move(probe.tags), encoding));
  if (!probe.lyrics) return;
  probe.lyrics =
      ingest::unify_text_file(probe.legacy_text ? ingest::recoded(*probe.lyrics, encoding) : *probe.lyrics);
  if (!ingest::is_utf8(*probe.lyrics) || probe.lyrics->size() > core::kLyricsBytesMax) {
    probe.lyrics.reset();
    probe.warnings.emplace_back(
        core::message("lyrics_left_out", "the lyrics are invalid or too long and are left out"));
  }
}

}  // namespace kadenza::services::media
