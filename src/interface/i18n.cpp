// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/i18n.hpp"

#include <clocale>
#include <cstdlib>
#include <mutex>
#include <set>
#include <string_view>
#include <system_error>
#include <vector>

#include <libintl.h>

#include "interface/sudo_advice.hpp"

namespace kadenza::interface {
namespace {

constexpr const char* kDomain = "kadenza";

/// What the environment asks for, in the order of POSIX; "" when nothing.
std::string_view wanted_locale() {
  for (const char* name : {"LC_ALL", "LC_MESSAGES", "LANG"}) {
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return "";
}

bool is_plain(std::string_view locale) {
  return locale == "C" || locale == "POSIX";
}

/// The result lives as long as the process, like a translation.
const char* as_displayed(const char* text) {
  if (!needs_sudo() || !std::string_view(text).contains("kadenza ")) return text;
  static std::mutex mutex;
  static std::set<std::string> texts;
  const std::lock_guard lock(mutex);
  return texts.insert(with_sudo(text)).first->c_str();
}

}  // namespace

void set_up_language() {
  const std::string_view wanted = wanted_locale();
  const bool known = std::setlocale(LC_CTYPE, "") != nullptr && std::setlocale(LC_MESSAGES, "") != nullptr;
  if (!is_plain(wanted) && (!known || is_plain(std::setlocale(LC_MESSAGES, nullptr)))) {
    // gettext translates nothing in the C locale; LANGUAGE alone decides in this one, which is always there.
    std::setlocale(LC_ALL, "C.UTF-8");
    std::setlocale(LC_NUMERIC, "C");
    if (!wanted.empty()) ::setenv("LANGUAGE", std::string(wanted).c_str(), 0);
  }
  // Since glibc 2.39 gettext also ignores LANGUAGE in C.UTF-8. This is the same locale under another name.
  if (std::string_view(std::setlocale(LC_MESSAGES, nullptr)).starts_with("C."))
    std::setlocale(LC_MESSAGES, "/C.utf8");
  std::error_code unknown;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", unknown);
  if (!unknown) {
    const auto folder = program.parent_path().parent_path() / "share" / "locale";
    ::bindtextdomain(kDomain, folder.c_str());
  }
  ::bind_textdomain_codeset(kDomain, "UTF-8");
}

const char* tr(const char* message) {
  return as_displayed(::dgettext(kDomain, message));
}

const char* trn(const char* one, const char* many, unsigned long count) {
  return as_displayed(::dngettext(kDomain, one, many, count));
}

std::string translated(const core::Message& message) {
  const std::string id(message.id());
  const char* pattern = id.empty() ? id.c_str() : tr(id.c_str());
  if (pattern == id.c_str()) return needs_sudo() ? with_sudo(message) : std::string(message);
  std::vector<core::Message> arguments;
  for (const core::Message& argument : message.arguments()) arguments.emplace_back(translated(argument));
  return core::fill_in(pattern, arguments).value_or(message);
}

}  // namespace kadenza::interface
