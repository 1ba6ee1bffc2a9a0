// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"

namespace kadenza::core {

/// RFC 3339, between 1970 and 9999.
std::optional<WallTime> parse_rfc3339(std::string_view text);

/// Reads typed values out of JSON and remembers the first that is wrong, so that a handler checks once. A
/// wrong, missing or null value reads as none or empty. `name` is for the error message. Not thread-safe.
class JsonInput {
 public:
  using Value = const boost::json::value*;

  static Value member(const boost::json::object& object, std::string_view name);

  std::optional<std::string> text(const boost::json::object& object, std::string_view name);
  std::optional<bool> flag(const boost::json::object& object, std::string_view name);
  /// A whole number from 0 to `largest`.
  std::optional<std::uint64_t> number(const boost::json::object& object, std::string_view name,
                                      std::uint64_t largest);
  std::chrono::milliseconds duration(const boost::json::object& object, std::string_view name);
  /// RFC 3339, or milliseconds since 1970.
  std::optional<WallTime> time(Value value, std::string_view name);
  std::span<const boost::json::value> list(const boost::json::object& object, std::string_view name);
  std::vector<const boost::json::object*> objects(const boost::json::object& object, std::string_view name);
  std::vector<std::string> texts(const boost::json::object& object, std::string_view name);

  /// Reads an id. A missing id is an error.
  template <class IdType>
  IdType id(const boost::json::object& object, std::string_view name) {
    return {digest(member(object, name), name).bytes};
  }
  std::vector<SongId> song_ids(const boost::json::object& object, std::string_view name);

  /// Records the error "`name` must be `expected`.", unless there is an earlier error.
  void reject(std::string_view name, std::string_view expected);
  const Result<void>& result() const { return result_; }

 private:
  Digest digest(Value value, std::string_view name);

  Result<void> result_;
};

}  // namespace kadenza::core
