// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/setting_lists.hpp"

#include <chrono>
#include <filesystem>
#include <future>
#include <system_error>
#include <thread>
#include <utility>

#include "core/text.hpp"
#include "middleware/user_folders.hpp"

namespace kadenza::interface {
namespace {

/// Whether the comma between `item` and `rest` ends the item.
using SeparatorTest = bool (*)(std::string_view item, std::string_view rest);

std::string_view after_separators(std::string_view rest) {
  const auto begin = rest.find_first_not_of(", \t\r\n");
  return begin == std::string_view::npos ? "" : rest.substr(begin);
}

/// `padding` is trimmed from a value's last item, whose spaces may be part of a path.
std::vector<std::string> split_at_commas(const std::vector<std::string>& values, SeparatorTest separates,
                                         std::string_view padding = core::kBlanks) {
  std::vector<std::string> items;
  for (std::string_view text : values) {
    for (auto comma = text.find(','); comma != std::string_view::npos;) {
      if (!separates(text.substr(0, comma), text.substr(comma + 1))) {
        comma = text.find(',', comma + 1);
        continue;
      }
      items.emplace_back(core::trimmed(text.substr(0, comma)));
      text = after_separators(text.substr(comma));
      comma = text.find(',');
    }
    items.emplace_back(core::trimmed(text, padding));
  }
  std::erase(items, "");
  return items;
}

bool separates_urls(std::string_view item, std::string_view rest) {
  const auto next = after_separators(rest);
  if (!item.contains('?')) return next.empty() || has_url_scheme(next);
  // A parameter may list links, as ntfy's actions=view,Open,https://… does, and so may a custom header or
  // field.
  const auto parameter = core::lower_ascii(item.substr(item.find_last_of("?&")));
  const bool takes_links =
      parameter.contains("://") || parameter.contains("actions=") || parameter.find_first_of("+-:") == 1;
  return has_url_scheme(next) && !(takes_links && rest.starts_with("http"));
}

/// A dead network mount must not keep the node from starting.
bool is_responding_directory(std::string_view text) {
  std::packaged_task<bool()> look([path = middleware::expand_home(std::string(text))] {
    std::error_code ignored;
    return std::filesystem::is_directory(path, ignored);
  });
  auto found = look.get_future();
  std::thread thread(std::move(look));
  const bool has_answer = found.wait_for(std::chrono::seconds(2)) == std::future_status::ready;
  has_answer ? thread.join() : thread.detach();
  return has_answer && found.get();
}

bool separates_paths(std::string_view item, std::string_view rest) {
  const auto next = after_separators(rest);
  const bool begins_path = next.empty() || next.starts_with('/') || next.starts_with("~/") ||
                           next.starts_with("./") || next.starts_with("../");
  return begins_path &&
         !is_responding_directory(std::string(item) + ',' + std::string(rest.substr(0, rest.find('/'))));
}

}  // namespace

bool has_url_scheme(std::string_view text) {
  const auto end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");
  return end != 0 && end != std::string_view::npos && text.substr(end).starts_with("://");
}

std::vector<std::string> split_list(const std::vector<std::string>& values) {
  return split_at_commas(values, [](std::string_view, std::string_view) { return true; });
}

std::vector<std::string> split_url_list(const std::vector<std::string>& values) {
  return split_at_commas(values, separates_urls);
}

std::vector<std::string> split_path_list(const std::vector<std::string>& values) {
  return split_at_commas(values, separates_paths, "");
}

}  // namespace kadenza::interface
