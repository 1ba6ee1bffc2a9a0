// SPDX-License-Identifier: AGPL-3.0-or-later
// Names from tags, in any encoding: none folds to nothing, which would group unrelated albums. An
// accepted display name is one short line that is not blank.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/check.hpp"
#include "core/display_name.hpp"
#include "core/folded_names.hpp"
#include "core/identity.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::core;
  const std::string_view name(reinterpret_cast<const char*>(data), size);
  for (const auto& word : folded_words(name)) KADENZA_CHECK(!word.empty() && !word.contains(' '));
  const bool is_blank = normalise(name).empty();
  for (const auto& folded : {fold_name(name), fold_title(name)}) {
    KADENZA_CHECK(folded.empty() == is_blank);
    KADENZA_CHECK(is_placeholder(folded) || !is_blank);
  }
  (void)variant_marks(name);
  if (!name.empty() && check_display_name(name))
    KADENZA_CHECK(!is_blank && size <= kDisplayNameBytesMax &&
                  name.find_first_of("\r\n") == std::string_view::npos);
  return 0;
}
