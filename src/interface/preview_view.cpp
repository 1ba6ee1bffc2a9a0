// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/preview_view.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "interface/folder/folder_view.hpp"
#include "interface/i18n.hpp"
#include "interface/node_socket.hpp"
#include "interface/progress.hpp"

namespace kadenza::interface {
namespace {

std::string loss_heading(core::Loss loss, std::uint64_t files) {
  switch (loss) {
    case core::Loss::kLastCopy:
      return trf("Recordings that will then exist nowhere else: {}", files);
    case core::Loss::kDamaged:
      return trf("Good versions of files that seem damaged: {}", files);
    case core::Loss::kEarlierAudio:
      return trf("Earlier audio of changed files, which will then exist nowhere else: {}", files);
    case core::Loss::kReplaced:
      return trf("Files that another encoding has replaced: {}", files);
    case core::Loss::kNone:
      return trf("Files whose audio is kept elsewhere: {}", files);
    case core::Loss::kNoAudio:
      break;
  }
  return trf("Covers and other files: {}", files);
}

}  // namespace

std::uint64_t files_with(const boost::json::value& preview, core::Loss loss) {
  return core::json_number(core::json_member(preview, "files"),
                           core::kLossNames.at(static_cast<std::size_t>(loss)));
}

void print_preview(const boost::json::value& preview, std::ostream& out, bool whole) {
  constexpr std::size_t kHarmlessAlbumsShown = 10, kNamesShown = 3;
  for (std::size_t kind = 0; kind < core::kLossNames.size(); ++kind) {
    const auto loss = static_cast<core::Loss>(kind);
    auto left = files_with(preview, loss);
    if (left == 0) continue;
    out << loss_heading(loss, left) << '\n';
    std::size_t shown = 0;
    for (const auto& album : core::json_items(preview, "albums")) {
      if (core::json_text(album, "loss") != core::kLossNames.at(kind)) continue;
      if (!whole && loss >= core::Loss::kReplaced && ++shown > kHarmlessAlbumsShown) break;
      const auto files = core::json_number(album, "files");
      left -= std::min(left, files);
      out << "  " << text_of(album, "album") << ": "
          << fmt::format(fmt::runtime(trn("{} file", "{} files", files)), files) << ", "
          << format_bytes(static_cast<double>(core::json_number(album, "bytes"))) << '\n';
      if (loss > core::Loss::kDamaged && (loss != core::Loss::kEarlierAudio || files > kNamesShown)) continue;
      for (const std::string& name : core::json_texts(album, "names"))
        out << "    " << printable(name) << '\n';
    }
    if (left > 0) out << "  " << trf("Files in other albums: {}", left) << '\n';
  }
}

}  // namespace kadenza::interface
