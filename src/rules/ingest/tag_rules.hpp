// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/message.hpp"
#include "core/song.hpp"
#include "rules/ingest/encoding.hpp"

/// Cleans up the tags of one file: decodes legacy text again in the right encoding, and removes the
/// placeholders that rippers write. Rules that need a whole album are in albums.hpp. The functions are pure
/// and thread-safe.
namespace kadenza::rules::ingest {

/// The bytes of every text that may be in a legacy encoding, the title first.
std::vector<std::string> legacy_texts(const core::Tags& tags);
/// The same for the first lines of a longer text.
std::vector<std::string> legacy_lines(std::string_view text);

/// Text that was read as Latin-1, read again in `encoding`. Other text stays.
std::string recoded(std::string_view text, const std::string& encoding);
core::Tags recoded(core::Tags tags, const std::string& encoding);

/// Clears what rippers write when they know nothing: "Track 01", "Unknown Artist", "Álbum desconocido".
core::Tags without_placeholders(core::Tags tags);
/// The same, but a placeholder title or artist stays if the other one is real, so that the song is accepted.
core::Tags usable_tags(const core::Tags& tags);
/// For tags whose title or artist is a placeholder.
std::optional<core::Message> placeholder_warning(const core::Tags& tags);

/// Names the candidates and the remedy.
core::Message describe_doubt(const DetectedEncoding& detected);

}  // namespace kadenza::rules::ingest
