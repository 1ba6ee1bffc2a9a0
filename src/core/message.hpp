// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

namespace kadenza::core {

/// Limits of a message that another process sends.
inline constexpr std::size_t kMessageArgumentsMax = 8;
inline constexpr int kMessageDepthMax = 10;

/// One of the constants in message_ids.hpp.
struct MessageId {
  explicit consteval MessageId(std::string_view id) : text(id) {}
  std::string_view text;
};

/// English text for people. One made by message() also has a stable id and arguments, by which a client
/// translates it: a node does not know who reads it, and logs in English. Compares as its text.
class Message : public std::string {
 public:
  // None of these is inline: every error path would compile its own copy.
  Message() noexcept;
  Message(std::string text) noexcept;  // NOLINT(google-explicit-constructor)
  Message(const char* text);           // NOLINT(google-explicit-constructor)
  Message(std::string text, std::string id, std::vector<Message> arguments);
  Message(const Message& other);
  Message(Message&& other) noexcept;
  Message& operator=(const Message& other);
  Message& operator=(Message&& other) noexcept;
  ~Message();

  /// Empty for plain text.
  std::string_view id() const noexcept;
  bool is(MessageId expected) const noexcept { return id() == expected.text; }
  std::span<const Message> arguments() const noexcept;

  /// Deleted because the id would no longer describe the text. Nest the message in another one instead.
  void operator+=(std::string_view) = delete;

 private:
  struct Key;
  std::shared_ptr<const Key> key_;
};

/// `pattern` with each {} replaced by the next argument; none if their numbers differ.
std::optional<std::string> fill_in(std::string_view pattern, std::span<const Message> arguments);

Message message_from(std::string_view id, std::string_view pattern, std::vector<Message> arguments);

/// A string literal with exactly `Count` {} placeholders, which is checked at compile time.
template <std::size_t Count>
struct MessagePattern {
  consteval MessagePattern(const char* literal) : text(literal) {  // NOLINT(google-explicit-constructor)
    std::size_t places = 0;
    for (std::size_t i = 1; i < text.size(); ++i) places += text[i - 1] == '{' && text[i] == '}' ? 1 : 0;
    if (places != Count) throw "the number of arguments does not match the pattern";
  }
  std::string_view text;
};

/// `id` is public API and the key in po/*.po; tests/lint/translations.py checks both literals. Arguments that
/// are messages are translated too.
template <class... Args>
Message message(std::string_view id, MessagePattern<sizeof...(Args)> pattern, const Args&... arguments) {
  std::vector<Message> all;
  all.reserve(sizeof...(Args));
  [[maybe_unused]] const auto add = [&all]<class T>(const T& argument) {
    if constexpr (std::same_as<T, Message>) {
      all.push_back(argument);
    } else {
      all.emplace_back(fmt::vformat("{}", fmt::make_format_args(argument)));
    }
  };
  (add(arguments), ...);
  return message_from(id, pattern.text, std::move(all));
}

template <class... Args>
Message message(MessageId id, MessagePattern<sizeof...(Args)> pattern, const Args&... arguments) {
  return message(id.text, pattern, arguments...);
}

/// Serializes a message for RPC headers and the media process (docs/reference/wire.md).
std::string pack(const Message& message);
/// None if it is malformed or over the limits.
std::optional<Message> unpack_message(std::string_view packed);

}  // namespace kadenza::core
