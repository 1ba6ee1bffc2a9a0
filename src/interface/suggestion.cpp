// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/suggestion.hpp"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace kadenza::interface {
namespace {

/// “folder restore” for “restore”.
std::optional<std::string> everyday_command(const CLI::App& app, const std::string& word) {
  for (const std::string group : {"folder", "cluster"}) {
    for (const CLI::App* command : app.get_subcommand(group)->get_subcommands({})) {
      if (command->get_name() == word) return fmt::format("{} {}", group, word);
    }
  }
  return std::nullopt;
}

}  // namespace

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i + 1);
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t replaced = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({replaced, row[j] + 1, row[j + 1] + 1});
    }
  }
  return row.back();
}

std::optional<std::string> suggestion(const CLI::App& app) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  std::vector<std::string> names;
  for (const CLI::App* below : command->get_subcommands({})) names.push_back(below->get_name());
  for (const CLI::Option* option : command->get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  for (const std::string& word : app.remaining(true)) {
    if (auto nested = command == &app ? everyday_command(app, word) : std::nullopt) return nested;
    const std::string typed = word.substr(0, word.find('='));
    const auto distance = [&](const std::string& name) { return edit_distance(name, typed); };
    const auto nearest = std::ranges::min_element(names, {}, distance);
    if (nearest != names.end() && distance(*nearest) <= std::min<std::size_t>(2, typed.size() / 2))
      return *nearest;
  }
  return std::nullopt;
}

}  // namespace kadenza::interface
