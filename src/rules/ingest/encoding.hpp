// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"

/// Detects legacy code pages in tags, file names and text files, and converts them to UTF-8. Detection is
/// statistical and returns candidates when in doubt (docs/design/decisions/ingest.md). The free functions are
/// pure and thread-safe.
namespace kadenza::rules::ingest {

inline constexpr std::string_view kWesternEncoding = "windows-1252";
inline constexpr std::string_view kUtf8Encoding = "UTF-8";

/// kInvalidArgument unless ICU knows `name` as an ASCII-compatible encoding.
core::Result<void> check_encoding(const std::string& name);

/// The bytes that give `text` when read as Latin-1 or Windows-1252. None for ASCII and for other characters.
std::optional<std::string> legacy_bytes(std::string_view text);

/// `bytes` as UTF-8. Bytes that are clearly UTF-8 already stay, unless `encoding` is ISO-8859-1.
std::string decode_legacy(std::string_view bytes, const std::string& encoding);

/// The content of a text file, with line feeds and no byte order mark. UTF-16 becomes UTF-8; other bytes
/// stay.
std::string unify_text_file(std::string_view bytes);

bool is_utf8(std::string_view bytes);

/// A file name as UTF-8. Old collections have names in legacy encodings; an empty `encoding` is detected.
std::string utf8_name(const std::string& name, const std::string& encoding);

struct EncodingCandidate {
  std::string name;
  std::string sample;  ///< the texts in this encoding
};

struct DetectedEncoding {
  std::string name;
  std::vector<EncodingCandidate> candidates;  ///< empty unless in doubt; the most likely first
};

/// Finds the encoding of each file of a folder. The other files count as evidence but cannot outvote a clear
/// case, so a folder may mix encodings. One thread.
class EncodingDetector {
 public:
  /// Before detect(), for the texts of every file.
  void add(std::span<const std::string> texts);
  /// `path` may spell the same names in UTF-8. Text that is `declared_unicode` stays Western unless it is
  /// clearly garbled, and is never in doubt.
  DetectedEncoding detect(std::span<const std::string> texts, std::string_view path,
                          bool declared_unicode) const;

 private:
  using Costs = std::vector<double>;  ///< by language profile

  std::map<std::string, Costs, std::less<>> costs_;
  Costs folder_;
};

}  // namespace kadenza::rules::ingest
