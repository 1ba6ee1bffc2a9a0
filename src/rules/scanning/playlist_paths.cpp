// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/scanning/playlist_paths.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include <unicode/normalizer2.h>
#include <unicode/unistr.h>

#include "core/percent_encoding.hpp"
#include "core/text.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::scanning {
namespace {

std::vector<std::string> spellings_of(std::string_view location) {
  std::vector<std::string> spellings{std::string(location), core::percent_decoded(location)};
  spellings.push_back(ingest::utf8_name(spellings.front(), ""));
  UErrorCode status = U_ZERO_ERROR;
  for (const auto* form :
       {icu::Normalizer2::getNFCInstance(status), icu::Normalizer2::getNFDInstance(status)}) {
    const auto text = icu::UnicodeString::fromUTF8(ingest::utf8_name(spellings[1], ""));
    form->normalize(text, status).toUTF8String(spellings.emplace_back());
  }
  return spellings;
}

/// The absolute paths that an entry may mean, the most literal first. Empty for a URL that is not a file URL.
std::vector<std::string> entry_paths(std::string_view playlist, std::string_view location) {
  for (const std::string_view scheme : {"file://localhost", "file://", "file:"}) {
    if (core::lower_ascii(location).starts_with(scheme)) location.remove_prefix(scheme.size());
  }
  std::vector<std::string> paths;
  if (location.contains("://")) return paths;
  const auto add = [&paths](std::string_view folder, std::string_view rest) {
    auto path = (std::filesystem::path(folder) / rest).lexically_normal().string();
    if (!std::ranges::contains(paths, path)) paths.push_back(std::move(path));
  };
  auto spellings = spellings_of(location);
  spellings.erase(std::ranges::unique(spellings).begin(), spellings.end());
  const std::string folder = std::string(ingest::folder_of(playlist)) + "/";
  for (std::string& spelling : spellings) {
    std::ranges::replace(spelling, '\\', '/');
    add(folder, spelling);
  }
  // The playlist may have been written elsewhere, so try each suffix of the path from its folder and from the
  // parent. A bare file name is too ambiguous.
  for (const std::string& spelling : spellings) {
    for (std::string_view rest = spelling; rest.contains('/'); rest.remove_prefix(rest.find('/') + 1)) {
      if (rest.starts_with('/') || rest.starts_with("../")) continue;
      add(folder, rest);
      add(folder + "..", rest);
    }
  }
  return paths;
}

}  // namespace

std::optional<std::string> match_entry(std::string_view playlist, std::string_view location,
                                       PathLookup& files) {
  const auto paths = entry_paths(playlist, location);
  for (const std::string& path : paths) {
    if (files.contains(path)) return path;
  }
  for (const std::string& path : paths) {
    if (auto found = files.find_equivalent(path)) return found;
  }
  return std::nullopt;
}

}  // namespace kadenza::rules::scanning
