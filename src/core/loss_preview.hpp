// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>

namespace kadenza::core {

/// What remains of a file that is given up, the most serious first.
enum class Loss : std::uint8_t {
  kLastCopy,      ///< its recording will exist nowhere else
  kDamaged,       ///< it is the good version of a file that seems damaged
  kEarlierAudio,  ///< the file that overwrote it has other audio
  kReplaced,      ///< the folder has another encoding that is no worse
  kNone,          ///< another file has its audio
  kNoAudio,       ///< a cover, log or other file
};

/// For JSON.
inline constexpr std::array<std::string_view, 6> kLossNames{"last_copy", "damaged",        "earlier_audio",
                                                            "replaced",  "kept_elsewhere", "no_audio"};

/// What a command is about to give up, by album. All such commands show one. A plain value.
class LossPreview {
 public:
  static constexpr std::size_t kAlbumsMax = 2000, kNamesMax = 2000;  ///< in JSON; the totals count all

  /// `album` and `name` are UTF-8. `version` tells the file's content from any other.
  void add(Loss loss, const std::string& album, std::string name, std::uint64_t size,
           std::string_view version);
  std::uint64_t files(Loss loss) const;
  /// Equal for equal previews, so that a command can refuse to do anything but what was shown.
  std::string token() const { return std::to_string(sum_); }
  /// As in docs/reference/cli.md.
  boost::json::object json() const;

 private:
  struct Album {
    std::vector<std::string> names;
    std::uint64_t bytes = 0;
  };

  std::map<std::pair<Loss, std::string>, Album> albums_;
  std::size_t sum_ = 0;
};

}  // namespace kadenza::core
