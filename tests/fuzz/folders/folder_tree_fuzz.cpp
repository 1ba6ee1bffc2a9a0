// SPDX-License-Identifier: AGPL-3.0-or-later
// Another node's file list, as lines that alternate between a path and its entry: its tree must be
// consistent.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/check.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/text.hpp"
#include "services/folder_trees/tree_builder.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza;
  using namespace kadenza::services::folder_trees;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto id = core::DirectoryId::parse(text)) KADENZA_CHECK(core::DirectoryId::parse(id->text()));
  LayoutBuilder files;
  while (!text.empty()) {
    const std::string path(rules::ingest::take_line(text));
    auto file = rules::ingest::decode_known_file(rules::ingest::take_line(text));
    if (!file) file.emplace().songs.emplace_back().song.bytes[0] = static_cast<std::uint8_t>(text.size());
    files.add(path, *file);
  }
  TreeBuilder builder(std::make_shared<const Layout>(std::move(files).finish("")));
  for (auto wanted = builder.wanted(); !wanted.empty(); wanted = builder.wanted()) {
    std::vector<std::optional<core::Song>> found(wanted.size());
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      if (wanted[i].bytes[0] % 3 != 0) found[i].emplace().id = wanted[i];
    }
    builder.add(found);
  }
  const auto tree = std::move(builder).finish();
  KADENZA_CHECK(tree.root().end == tree.entries.size());
  for (const auto& directory : tree.directories) {
    auto next = directory.own_end;
    for (const auto child : directory.children) {
      KADENZA_CHECK(tree.directories[child].first == next && tree.directories[child].end > next);
      next = tree.directories[child].end;
    }
    KADENZA_CHECK(next == directory.end && rules::ingest::is_utf8(directory.name));
    KADENZA_CHECK(tree.find(directory.path) == &directory);
  }
  return 0;
}
