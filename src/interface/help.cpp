// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/help.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include "interface/console.hpp"
#include "interface/help_groups.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kHelpTextColumn = 26, kHelpWidth = 100;

/// At least two spaces or a line break separate the term from its text.
std::string help_row(const std::string& term, const std::string& text) {
  std::string row, line = "  " + term;
  const auto end_line = [&] { row += std::exchange(line, "") + '\n'; };
  if (display_width(line) + 2 > kHelpTextColumn) end_line();
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (display_width(line) + display_width(word) >= kHelpWidth) end_line();
    if (display_width(line) < kHelpTextColumn) line = fitted(line, kHelpTextColumn - 1);
    line += ' ' + word;
  }
  end_line();
  return row;
}

/// CLI11 orders them by address, which differs between runs.
std::string sorted_option_names(const std::set<CLI::Option*>& options) {
  std::set<std::string> names;
  for (const CLI::Option* option : options) names.insert(option->get_name());
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string option_help_row(const CLI::Option& option) {
  const bool is_flag = option.nonpositional(), has_value = option.get_items_expected_max() > 0;
  std::string term = is_flag ? option.get_name(false, true) : option.get_name(true);
  if (is_flag && has_value) term += ' ' + option.get_type_name();
  std::vector<std::string> notes;
  if (is_flag && option.get_required()) notes.emplace_back(tr("required"));
  if (has_value && !option.get_default_str().empty())
    notes.push_back(trf("default: {}", option.get_default_str()));
  if (!option.get_envname().empty()) notes.push_back(trf("or set {}", option.get_envname()));
  if (!option.get_needs().empty()) notes.push_back(trf("needs {}", sorted_option_names(option.get_needs())));
  if (!option.get_excludes().empty())
    notes.push_back(trf("not with {}", sorted_option_names(option.get_excludes())));
  if (notes.empty()) return help_row(term, option.get_description());
  std::string text = option.get_description();
  text = text.ends_with(')') ? text.substr(0, text.size() - 1) + "; " : text + " (";
  return help_row(term, fmt::format("{}{})", text, fmt::join(notes, "; ")));
}

/// The rows of one command's help. Each can be taken once.
class HelpRows {
 public:
  enum class Kind { kArgument, kOption, kCommand, kShortcut };

  explicit HelpRows(const CLI::App& app) {
    for (const CLI::Option* option : app.get_options()) {
      if (option->get_group().empty()) continue;  // hidden
      rows_.push_back({option->nonpositional() ? Kind::kOption : Kind::kArgument, option->get_name(),
                       option_help_row(*option)});
    }
    for (const CLI::App* command : app.get_subcommands({})) {
      if (command->get_group().empty()) continue;
      add(Kind::kCommand, command->get_name(), *command);
      for (const CLI::App* inner : command->get_subcommands({}))
        add(Kind::kShortcut, command->get_name() + ' ' + inner->get_name(), *inner);
    }
  }

  std::string take(const std::string& name) {
    const auto row = std::ranges::find(rows_, name, &Row::name);
    return row == rows_.end() ? "" : std::exchange(row->text, "");
  }

  std::string take(Kind kind) {
    std::string text;
    for (Row& row : rows_) {
      if (row.kind == kind) text += std::exchange(row.text, "");
    }
    return text;
  }

 private:
  struct Row {
    Kind kind;
    std::string name, text;
  };

  void add(Kind kind, const std::string& name, const CLI::App& command) {
    rows_.push_back({kind, name, help_row(name, command.get_description())});
  }

  std::vector<Row> rows_;
};

std::string help_section(const char* title, const std::string& rows) {
  return rows.empty() ? "" : fmt::format("\n{}:\n{}", title, rows);
}

class GroupedHelp final : public CLI::Formatter {
 public:
  GroupedHelp() {
    label("Usage", tr("Usage"));
    label("OPTIONS", tr("OPTIONS"));
    label("SUBCOMMAND", tr("COMMAND"));
    label("SUBCOMMANDS", tr("COMMANDS"));
  }

  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override {
    using enum HelpRows::Kind;
    HelpRows rows(*app);
    std::string text = app->get_description() + '\n' + make_usage(app, name);
    text += help_section(tr("Arguments"), rows.take(kArgument));
    const auto groups = help_groups(name);
    for (const HelpGroup& group : groups) {
      std::string members;
      for (const std::string& member : group.names) members += rows.take(member);
      if (!group.is_advanced || mode == CLI::AppFormatMode::All) text += help_section(group.title, members);
    }
    text += help_section(tr("Commands"), rows.take(kCommand));
    std::string help_flags = rows.take("--help");
    const std::string help_all = rows.take("--help-all");
    if (std::ranges::any_of(groups, &HelpGroup::is_advanced)) help_flags += help_all;
    text += help_section(tr("Options"), rows.take(kOption) + help_flags);
    return app->get_footer().empty() ? text : text + '\n' + app->get_footer() + '\n';
  }
};

}  // namespace

void set_up_help(CLI::App& app) {
  app.formatter(std::make_shared<GroupedHelp>());
  app.set_help_flag("-h,--help", tr("Print this help and exit"));
  app.set_help_all_flag("--help-all", tr("Also list the advanced commands and options"));
}

}  // namespace kadenza::interface
