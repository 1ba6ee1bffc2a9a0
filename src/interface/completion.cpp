// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/completion.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

/// What can stand at a place: one of some words, a file, or (neither) what only the person knows.
struct Values {
  std::string words;  ///< separated by spaces
  bool files = false;
};

struct OptionWords {
  std::vector<std::string> names;  ///< "--limit", "-n"
  std::string text;
  bool takes_value = false;
  Values values;
};

struct CommandWords {
  std::string path;  ///< "cluster issuer add"; empty for the program itself
  std::vector<OptionWords> options;
  std::vector<std::pair<std::string, std::string>> commands;  ///< names and texts of those below
  Values arguments;
};

/// The type name of a choice has "{debug,info}".
Values values_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  if (const auto open = type.find('{'); open != std::string::npos) {
    std::string words = type.substr(open + 1, type.find('}', open) - open - 1);
    std::ranges::replace(words, ',', ' ');
    return {.words = std::move(words)};
  }
  const std::string argument = option.get_name(true);
  return {.files = type.starts_with(tr("FILE")) || type.starts_with(tr("FOLDER")) || argument == "FILE" ||
                   argument == "PATH"};
}

/// The command and all below it.
void collect(const CLI::App& app, const std::string& path, std::vector<CommandWords>& found) {
  CommandWords command{.path = path};
  for (const CLI::Option* option : app.get_options()) {
    OptionWords words{.text = option->get_description(),
                      .takes_value = option->get_items_expected_max() > 0,
                      .values = values_of(*option)};
    for (const std::string& name : option->get_lnames()) words.names.push_back("--" + name);
    for (const std::string& name : option->get_snames()) words.names.push_back("-" + name);
    if (words.names.empty()) {
      command.arguments = std::move(words.values);
    } else {
      command.options.push_back(std::move(words));
    }
  }
  const auto below = app.get_subcommands({});
  for (const CLI::App* one : below) command.commands.emplace_back(one->get_name(), one->get_description());
  found.push_back(std::move(command));
  for (const CLI::App* one : below) {
    collect(*one, path.empty() ? one->get_name() : path + " " + one->get_name(), found);
  }
}

std::vector<CommandWords> commands_of(const CLI::App& app) {
  std::vector<CommandWords> found;
  collect(app, "", found);
  return found;
}

/// A single-quoted word of any of the three shells.
std::string shell_word(std::string_view text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? "’" : std::string(1, c);
  return out + "'";
}

/// The scripts follow the words that were typed from command to command: these are the steps, "COMMAND WORD".
std::vector<std::string> steps(const std::vector<CommandWords>& commands) {
  std::vector<std::string> found;
  for (const CommandWords& command : commands) {
    for (const auto& [name, text] : command.commands) found.push_back(shell_word(command.path + " " + name));
  }
  return found;
}

std::string bash_values(const Values& values) {
  return values.files ? "files=yes" : "words=" + shell_word(values.words);
}

std::string bash_script(const CLI::App& app) {
  const std::vector<CommandWords> commands = commands_of(app);
  std::string after_option;
  std::string in_command;
  for (const CommandWords& command : commands) {
    std::vector<std::string> names;
    for (const OptionWords& option : command.options) {
      for (const std::string& name : option.names) {
        names.push_back(name);
        if (!option.takes_value) continue;
        after_option +=
            fmt::format("    {}) {} ;;\n", shell_word(command.path + " " + name), bash_values(option.values));
      }
    }
    Values next = command.arguments;
    for (const auto& [name, text] : command.commands) next.words += name + " ";
    in_command += fmt::format("      {}) {} options='{}' ;;\n", shell_word(command.path), bash_values(next),
                              fmt::join(names, " "));
  }
  return fmt::format(R"(_kadenza() {{
  local current=${{COMP_WORDS[COMP_CWORD]}} previous=${{COMP_WORDS[COMP_CWORD-1]}}
  local command='' words='' files='' options='' word
  [[ $previous != = ]] || previous=${{COMP_WORDS[COMP_CWORD-2]}}
  [[ $current != = ]] || current=''
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case "$command $word" in {}) command=${{command:+$command }}$word ;; esac
  done
  case "$command $previous" in
{}    *)
      case $command in
{}      esac
      [[ $current != -* ]] || {{ words=$options files=''; }} ;;
  esac
  if [[ -n $files ]]; then
    compopt -o filenames 2>/dev/null
    mapfile -t COMPREPLY < <(compgen -f -- "$current")
  else
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
  fi
}}
complete -F _kadenza kadenza
)",
                     fmt::join(steps(commands), " | "), after_option, in_command);
}

std::string zsh_values(const Values& values) {
  if (values.files) return "_files";
  return values.words.empty() ? " " : "(" + values.words + ")";
}

/// An argument of _arguments: "--limit=[Show at most this many songs]:value:…".
std::string zsh_option(const std::string& name, const OptionWords& option) {
  std::string text = option.text;
  std::erase_if(text, [](char c) { return c == '[' || c == ']' || c == ':'; });
  if (!option.takes_value) return shell_word(fmt::format("{}[{}]", name, text));
  return shell_word(fmt::format("{}{}[{}]:value:{}", name, name.starts_with("--") ? "=" : "", text,
                                zsh_values(option.values)));
}

std::string zsh_script(const CLI::App& app) {
  const std::vector<CommandWords> commands = commands_of(app);
  std::string cases;
  for (const CommandWords& command : commands) {
    std::vector<std::string> arguments;
    for (const OptionWords& option : command.options) {
      for (const std::string& name : option.names) arguments.push_back(zsh_option(name, option));
    }
    std::vector<std::string> below;
    for (const auto& [name, text] : command.commands) below.push_back(shell_word(name + ":" + text));
    arguments.push_back(below.empty() ? shell_word("*:argument:" + zsh_values(command.arguments))
                                      : "'1:command:{_describe command commands}'");
    cases += fmt::format("    ({})\n      commands=({})\n      _arguments {} ;;\n", shell_word(command.path),
                         fmt::join(below, " "), fmt::join(arguments, " \\\n        "));
  }
  return fmt::format(R"(#compdef kadenza
_kadenza() {{
  local command=''
  local -a commands
  while (( CURRENT > 2 )); do
    case "$command $words[2]" in
      ({}) command="${{command:+$command }}$words[2]" ;;
      (*) break ;;
    esac
    shift words
    (( CURRENT-- ))
  done
  case $command in
{}  esac
}}
if [[ $funcstack[1] == _kadenza ]]; then _kadenza "$@"; else compdef _kadenza kadenza; fi
)",
                     fmt::join(steps(commands), "|"), cases);
}

std::string fish_values(const Values& values) {
  if (values.files) return " -F";
  return values.words.empty() ? "" : " -a " + shell_word(values.words);
}

std::string fish_script(const CLI::App& app) {
  const std::vector<CommandWords> commands = commands_of(app);
  std::string script = fmt::format(R"(function __kadenza_is_at
  set -l command
  for word in (commandline -opc)[2..]
    switch "$command $word"
      case {}
        set command (string trim "$command $word")
    end
  end
  test "$command" = "$argv"
end
complete -c kadenza -f
)",
                                   fmt::join(steps(commands), " "));
  for (const CommandWords& command : commands) {
    const std::string here =
        fmt::format("complete -c kadenza -n {}", shell_word("__kadenza_is_at " + command.path));
    for (const auto& [name, text] : command.commands) {
      script += fmt::format("{} -a {} -d {}\n", here, name, shell_word(text));
    }
    for (const OptionWords& option : command.options) {
      script += here;
      for (const std::string& name : option.names) {
        script += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
      }
      if (option.takes_value) script += (option.values.files ? " -r" : " -x") + fish_values(option.values);
      script += " -d " + shell_word(option.text) + "\n";
    }
    if (const std::string values = fish_values(command.arguments); !values.empty()) {
      script += here + values + "\n";
    }
  }
  return script;
}

}  // namespace

std::string completion_script(const CLI::App& app, std::string_view shell) {
  if (shell == "bash") return bash_script(app);
  if (shell == "zsh") return zsh_script(app);
  return fish_script(app);
}

}  // namespace kadenza::interface
