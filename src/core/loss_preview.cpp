// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/loss_preview.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/array.hpp>
#include <fmt/format.h>

namespace kadenza::core {

void LossPreview::add(Loss loss, const std::string& album, std::string name, std::uint64_t size,
                      std::string_view version) {
  sum_ += std::hash<std::string>()(fmt::format("{} {}/{} {}", static_cast<int>(loss), album, name, version));
  Album& entry = albums_[{loss, album}];
  entry.names.push_back(std::move(name));
  entry.bytes += size;
}

std::uint64_t LossPreview::files(Loss loss) const {
  std::uint64_t count = 0;
  for (const auto& [key, album] : albums_) count += key.first == loss ? album.names.size() : 0;
  return count;
}

boost::json::object LossPreview::json() const {
  boost::json::object totals;
  for (std::size_t i = 0; i < kLossNames.size(); ++i) totals[kLossNames.at(i)] = files(static_cast<Loss>(i));
  boost::json::array albums;
  std::size_t named = 0;
  for (const auto& [key, album] : albums_) {
    if (albums.size() == kAlbumsMax) break;
    boost::json::array names;
    for (const std::string& name : album.names) {
      if (named++ < kNamesMax) names.emplace_back(name);
    }
    albums.push_back({{"loss", kLossNames.at(static_cast<std::size_t>(key.first))},
                      {"album", key.second},
                      {"files", album.names.size()},
                      {"bytes", album.bytes},
                      {"names", std::move(names)}});
  }
  return {{"token", token()}, {"files", std::move(totals)}, {"albums", std::move(albums)}};
}

}  // namespace kadenza::core
