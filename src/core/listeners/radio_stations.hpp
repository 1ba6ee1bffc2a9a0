// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/accounts.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/listeners/common.hpp"
#include "core/task.hpp"

namespace kadenza::core {

inline constexpr std::size_t kRadioStationsMax = 1'000;

struct RadioStation {
  std::string id;  ///< empty when creating
  std::string name;
  std::string stream_url;
  std::string homepage_url;
};

/// The names and URLs of internet radio stations. The contract in core/listeners/common.hpp applies.
class RadioStations {
 public:
  virtual ~RadioStations() = default;

  /// One list for all users, by name. Only administrators change it.
  virtual Task<Result<std::vector<RadioStation>>> radio_stations(Deadline deadline) = 0;
  virtual Task<Result<RadioStation>> save_radio_station(Principal who, RadioStation station,
                                                        Deadline deadline) = 0;
  virtual Task<Result<void>> remove_radio_station(Principal who, std::string id, Deadline deadline) = 0;
};

}  // namespace kadenza::core
