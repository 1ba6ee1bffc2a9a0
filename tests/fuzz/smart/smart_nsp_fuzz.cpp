// SPDX-License-Identifier: AGPL-3.0-or-later
// .nsp files: whatever is accepted must be stored and exported without a change of its rules.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/check.hpp"
#include "rules/smart/nsp.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::core;
  using namespace kadenza::rules;
  std::array<PlaylistInfo, 1> playlists;
  playlists[0].name = "a";
  auto file = smart::parse_nsp({reinterpret_cast<const char*>(data), size}, playlists);
  if (!file) return 0;
  const auto stored = smart::to_json(file->rules);
  KADENZA_CHECK(smart::canonical_rules(stored) == stored);
  if (file->name.size() > kNameBytesMax || file->comment.size() > kCommentBytesMax) return 0;
  KADENZA_CHECK(smart::canonical_rules(smart::write_nsp(*file)) == stored);
  return 0;
}
