// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/ignore_rules.hpp"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <string>
#include <vector>

#include <fnmatch.h>

#include "core/identity.hpp"
#include "core/text.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::ingest {
namespace {

using PathNames = std::vector<std::string>;

struct IgnorePattern {
  PathNames names;
  bool negated = false, folders_only = false;
};

/// Without case, and in one Unicode form: macOS decomposes accents in file names, editors do not.
PathNames comparable_names(std::string_view path) {
  PathNames names;
  for (const auto part : std::views::split(path, '/')) {
    const std::string name(part.begin(), part.end());
    if (!name.empty() && name != ".") names.push_back(core::normalise(utf8_name(name, "")));
  }
  return names;
}

/// Also matches literally, because the brackets in "Live [FLAC]" are not meant as a character class.
bool name_matches(const std::string& glob, const std::string& name) {
  if (glob == name || ::fnmatch(glob.c_str(), name.c_str(), 0) == 0) return true;
  if (!glob.contains('[')) return false;
  std::string literal;
  for (const char c : glob) literal += c == '[' ? std::string("\\[") : std::string(1, c);
  return ::fnmatch(literal.c_str(), name.c_str(), 0) == 0;
}

bool path_matches(const PathNames& globs, const PathNames& names) {
  std::vector<bool> matched(names.size() + 1);  // whether the globs so far match this many names
  matched[0] = true;
  for (const std::string& glob : globs) {
    std::vector<bool> next(matched.size());
    for (std::size_t i = 0; i < matched.size(); ++i) {
      if (glob == "**") {
        next[i] = matched[i] || (i > 0 && next[i - 1]);
      } else {
        next[i] = i > 0 && matched[i - 1] && name_matches(glob, names[i - 1]);
      }
    }
    matched = std::move(next);
  }
  return matched.back();
}

void add_pattern(std::string_view line, bool negated, std::vector<IgnorePattern>& patterns) {
  IgnorePattern pattern{comparable_names(line), negated, line.ends_with('/')};
  if (pattern.names.empty()) return;
  if (pattern.names.back() == "**") pattern.names.emplace_back("*");
  if (!line.substr(0, line.size() - 1).contains('/')) pattern.names.insert(pattern.names.begin(), "**");
  patterns.push_back(std::move(pattern));
}

/// A backslash is an escape, or the separator of Windows; both readings apply.
void add_ignore_line(std::string_view line, std::vector<IgnorePattern>& patterns) {
  const bool negated = line.starts_with('!');
  if (negated) line.remove_prefix(1);
  add_pattern(line, negated, patterns);
  if (line.size() > 2 && line.starts_with('"') && line.ends_with('"')) {
    line = line.substr(1, line.size() - 2);
    add_pattern(line, negated, patterns);
  }
  if (!line.contains('\\')) return;
  std::string slashed(line);
  std::ranges::replace(slashed, '\\', '/');
  if (!line.starts_with("\\*")) add_pattern(slashed, negated, patterns);
}

/// Trims whitespace, no-break spaces and stray byte order marks.
std::string_view trim_ignore_line(std::string_view line) {
  for (std::size_t size = SIZE_MAX; line.size() < size;) {
    size = line.size();
    line = core::trimmed(line, core::kWhitespace);
    for (const std::string_view blank : {"\xC2\xA0", "\xEF\xBB\xBF", "\x1A"}) {
      if (line.starts_with(blank)) line.remove_prefix(blank.size());
      if (line.ends_with(blank)) line.remove_suffix(blank.size());
    }
  }
  return line;
}

}  // namespace

struct IgnoreRules::Layer {
  std::shared_ptr<const Layer> outer;
  std::size_t folder_length = 0;
  std::vector<IgnorePattern> patterns;

  /// The last pattern that matches decides, and an inner file before an outer one.
  static bool ignore(const Layer* layer, std::string_view path, bool is_folder) {
    for (; layer != nullptr; layer = layer->outer.get()) {
      const auto names = comparable_names(path.substr(std::min(layer->folder_length, path.size())));
      const auto last = std::find_if(layer->patterns.rbegin(), layer->patterns.rend(), [&](const auto& one) {
        return (is_folder || !one.folders_only) && path_matches(one.names, names);
      });
      if (last != layer->patterns.rend()) return !last->negated;
    }
    return false;
  }
};

IgnoreRules IgnoreRules::with_file(std::string_view folder, std::string_view bytes) const {
  Layer layer{files_, folder.size(), {}};
  const std::string text = unify_text_file(bytes);
  for (std::string_view rest = text; !rest.empty();) {
    const std::string decoded = utf8_name(std::string(take_line(rest)), "");
    const auto line = trim_ignore_line(decoded);
    if (!line.empty() && !line.starts_with('#')) add_ignore_line(line, layer.patterns);
  }
  IgnoreRules rules = *this;
  rules.everything_ = everything_ || layer.patterns.empty();
  rules.files_ = std::make_shared<const Layer>(std::move(layer));
  return rules;
}

IgnoreRules IgnoreRules::with_exclusion(std::string_view pattern) const {
  Layer layer{exclusions_, 0, {}};
  add_ignore_line(core::trimmed(pattern, core::kWhitespace), layer.patterns);
  IgnoreRules rules = *this;
  rules.exclusions_ = std::make_shared<const Layer>(std::move(layer));
  return rules;
}

bool IgnoreRules::ignores(std::string_view path, bool is_folder) const {
  return everything_ || Layer::ignore(exclusions_.get(), path, is_folder) ||
         Layer::ignore(files_.get(), path, is_folder);
}

}  // namespace kadenza::rules::ingest
