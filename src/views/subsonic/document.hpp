// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "views/json_writer.hpp"

namespace kadenza::views::subsonic {

/// The response model: objects, lists and scalars, serialized as JSON or XML while they are added. A scalar
/// becomes an XML attribute, an object a child element, and a list one element per item, named like the list.
/// Names must be valid XML names and outlive the document. Text may be any bytes: what the format cannot
/// represent becomes U+FFFD. Not thread-safe.
class Document {
 public:
  enum class Syntax : std::uint8_t { kXml, kJson };

  /// Opens the root object.
  Document(Syntax syntax, std::string_view root, std::string_view xml_namespace);

  Document& object(std::string_view name);
  Document& list(std::string_view name);
  /// Opens an object in the current list.
  Document& item();
  /// Closes the innermost object or list.
  Document& end();

  Document& set(std::string_view name, std::string_view text);
  Document& set(std::string_view name, const char* text) { return set(name, std::string_view(text)); }
  Document& set(std::string_view name, bool truth);
  Document& set(std::string_view name, core::WallTime time);
  /// Omitted if it is not finite.
  Document& set(std::string_view name, double number);
  Document& set(std::string_view name, std::integral auto number) {
    return set_integer(name, static_cast<std::int64_t>(number));
  }
  /// Omits an empty text, a zero and the time zero.
  template <class T>
  Document& set_if_known(std::string_view name, const T& value) {
    return value == T{} ? *this : set(name, value);
  }

  /// Adds a scalar to the current list.
  Document& value(std::string_view text);
  Document& value(int number);
  /// A scalar that XML has as a child element.
  Document& element(std::string_view name, std::string_view text);
  /// The XML element's text; the member "value" in JSON.
  Document& content(std::string_view text);

  /// Returns what was added since the last call. Open elements take no more attributes.
  std::string take_written();
  /// Closes whatever is open and returns the serialized document.
  std::string finish();

 private:
  struct Frame {
    std::string_view name;
    bool is_list = false;
    std::size_t attributes_end = 0;  ///< where the start tag's '>' is; 0 until it is written
  };

  Document& set_integer(std::string_view name, std::int64_t number);
  void open_element(std::string_view name);
  void close_start_tag();
  void add_attribute(std::string_view name, std::string_view text);

  bool is_xml_;
  std::vector<Frame> open_;
  std::string xml_;
  JsonWriter json_;
};

}  // namespace kadenza::views::subsonic
