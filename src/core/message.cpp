// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/message.hpp"

#include <charconv>

namespace kadenza::core {
namespace {

/// Takes "N:" from the front.
std::optional<std::size_t> take_count(std::string_view& rest) {
  std::size_t count = 0;
  const auto [end, error] = std::from_chars(rest.begin(), rest.end(), count);
  if (error != std::errc() || end == rest.end() || *end != ':') return std::nullopt;
  rest.remove_prefix(static_cast<std::size_t>(end - rest.data()) + 1);
  return count;
}

std::optional<std::string> take_counted_text(std::string_view& rest) {
  const auto size = take_count(rest);
  if (!size || *size > rest.size()) return std::nullopt;
  std::string text(rest.substr(0, *size));
  rest.remove_prefix(*size);
  return text;
}

std::optional<Message> take_message(std::string_view& rest, int depth) {
  auto text = take_counted_text(rest);
  auto id = take_counted_text(rest);
  const auto count = take_count(rest);
  if (!text || !id || !count || *count > kMessageArgumentsMax || depth > kMessageDepthMax)
    return std::nullopt;
  std::vector<Message> arguments;
  while (arguments.size() < *count) {
    auto argument = take_message(rest, depth + 1);
    if (!argument) return std::nullopt;
    arguments.push_back(std::move(*argument));
  }
  return Message(std::move(*text), std::move(*id), std::move(arguments));
}

}  // namespace

struct Message::Key {
  std::string id;
  std::vector<Message> arguments;
};

Message::Message() noexcept = default;
Message::Message(std::string text) noexcept : std::string(std::move(text)) {}
Message::Message(const char* text) : std::string(text) {}
Message::Message(const Message& other) = default;
Message::Message(Message&& other) noexcept = default;
Message& Message::operator=(const Message& other) = default;
Message& Message::operator=(Message&& other) noexcept = default;
Message::~Message() = default;

Message::Message(std::string text, std::string id, std::vector<Message> arguments)
    : std::string(std::move(text)) {
  if (!id.empty()) key_ = std::make_shared<const Key>(Key{std::move(id), std::move(arguments)});
}

std::string_view Message::id() const noexcept {
  return key_ ? std::string_view(key_->id) : std::string_view();
}

std::span<const Message> Message::arguments() const noexcept {
  return key_ ? std::span<const Message>(key_->arguments) : std::span<const Message>();
}

std::optional<std::string> fill_in(std::string_view pattern, std::span<const Message> arguments) {
  constexpr std::string_view kPlace = "{}";
  std::string text;
  for (const Message& argument : arguments) {
    const std::size_t place = pattern.find(kPlace);
    if (place == std::string_view::npos) return std::nullopt;
    text.append(pattern.substr(0, place)).append(argument);
    pattern.remove_prefix(place + kPlace.size());
  }
  if (pattern.contains(kPlace)) return std::nullopt;
  return text.append(pattern);
}

Message message_from(std::string_view id, std::string_view pattern, std::vector<Message> arguments) {
  std::string text = fill_in(pattern, arguments).value_or(std::string(pattern));
  return {std::move(text), std::string(id), std::move(arguments)};
}

std::string pack(const Message& message) {
  std::string packed = fmt::format("{}:{}{}:{}{}:", message.size(), std::string_view(message),
                                   message.id().size(), message.id(), message.arguments().size());
  for (const Message& argument : message.arguments()) packed += pack(argument);
  return packed;
}

std::optional<Message> unpack_message(std::string_view packed) {
  auto unpacked = take_message(packed, 1);
  return packed.empty() ? unpacked : std::nullopt;
}

}  // namespace kadenza::core
