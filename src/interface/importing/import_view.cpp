// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/importing/import_view.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

void print_import_names(std::span<const boost::json::value> names, std::string_view indent,
                        Console& console) {
  for (const auto& name : names) {
    if (name.is_string()) console.out << indent << printable(name.get_string()) << '\n';
  }
}

void print_import_lists(const boost::json::value& report, Console& console) {
  const auto total = [&report](const std::string& list) {
    return std::max<std::uint64_t>(core::json_number(report, list + "_count"),
                                   core::json_items(report, list).size());
  };
  if (const auto unmatched = core::json_items(report, "unmatched"); !unmatched.empty()) {
    console.out << trf("Not in the library: {}. Add them, then run this command again.", total("unmatched"))
                << '\n';
    print_import_names(unmatched, "  ", console);
  }
  if (const auto ambiguous = core::json_items(report, "ambiguous"); !ambiguous.empty()) {
    console.out << trf("Left out because the match is uncertain: {}. Run this command again with --accept "
                       "CODE or --refuse CODE; CODE may be “all”.",
                       total("ambiguous"))
                << '\n';
    for (const auto& one : ambiguous) {
      console.out << "  " << printable(core::json_text(one, "name")) << '\n';
      const std::span<const boost::json::value> candidates = core::json_items(one, "candidates"),
                                                codes = core::json_items(one, "codes");
      for (std::size_t i = 0; i < candidates.size(); ++i) {
        const auto code = i < codes.size() && codes[i].is_string() ? printable(codes[i].get_string()) : "?";
        print_import_names(candidates.subspan(i, 1), "    " + code + "  ", console);
      }
    }
  }
  for (const auto& one : core::json_items(report, "skipped")) {
    const core::Message name(core::json_text(one, "name"), core::json_text(one, "name_id"), {});
    console.out << printable(trf("Skipped “{}”: {}", translated(name), translated(core::message_in(one))))
                << '\n';
  }
}

void print_import_matches(const boost::json::value& report, Console& console) {
  if (core::json_number(report, "tracks") == 0) return;
  console.out << trf("Found {} of {} songs.", core::json_number(report, "matched"),
                     core::json_number(report, "tracks"))
              << '\n';
}

void print_import_report(const boost::json::value& report, Console& console) {
  print_import_matches(report, console);
  const auto count = [&report](std::string_view name) { return core::json_number(report, name); };
  console.out
      << trf("Added playlists: {}. Stars: {}. Ratings: {}. Plays: {}. Bookmarks: {}. Radio stations: {}.",
             count("playlists"), count("stars"), count("ratings"), count("plays"), count("bookmarks"),
             count("radio_stations"))
      << '\n';
  if (count("smart_playlists") + count("play_counts") + count("dates_added") > 0) {
    console.out << trf("Smart playlists: {}. Songs with a play count: {}. Songs with a date added: {}.",
                       count("smart_playlists"), count("play_counts"), count("dates_added"))
                << '\n';
  }
  if (const auto* other = report.get_object().if_contains("on_behalf"); other != nullptr && *other == true)
    console.out << tr("These numbers include what the user already had, which is private.") << '\n';
  print_import_lists(report, console);
}

/// Each user of a database gets all codes, so a code is wrong only if no report knows it.
void print_unknown_codes(const boost::json::value& report, std::span<const boost::json::value> users,
                         Console& console) {
  for (const auto& code : core::json_items(report, "unknown_codes")) {
    const auto lacks_it = [&code](const boost::json::value& user) {
      return std::ranges::count(core::json_items(user, "unknown_codes"), code) > 0;
    };
    if (code.is_string() && std::ranges::all_of(users, lacks_it))
      console.err << trf("No uncertain match has the code {}.", printable(code.get_string())) << '\n';
  }
}

void print_navidrome_import(const boost::json::value& result, const boost::json::value& library,
                            Console& console) {
  print_import_matches(library, console);
  console.out << trf("Songs with a date added: {}. Radio stations: {}.",
                     core::json_number(library, "dates_added"), core::json_number(library, "radio_stations"))
              << '\n';
  print_import_lists(library, console);
  for (const auto& user : core::json_items(result, "users")) {
    console.out << '\n'
                << printable(trf("User {}, into the account {}:", core::json_text(user, "name"),
                                 core::json_text(user, "user")))
                << '\n';
    print_import_report(user, console);
  }
  const auto skipped = core::json_items(result, "skipped_users");
  if (skipped.empty()) return;
  console.out << '\n'
              << tr("These users were not imported. Invite them or give --map OLD=NEW, then run this command "
                    "again as "
                    "an admin:")
              << '\n';
  print_import_names(skipped, "  ", console);
}

}  // namespace

void add_skipped(boost::json::value& result, std::span<const rules::importing::Skipped> skipped) {
  auto* library = result.get_object().if_contains("library");
  for (const auto& [name, reason] : skipped) {
    boost::json::object item{{"name", std::string_view(name)}, {"reason", std::string_view(reason)}};
    if (!name.id().empty()) item["name_id"] = name.id();
    auto& list = (library != nullptr ? *library : result).get_object()["skipped"];
    (list.is_array() ? list.get_array() : list.emplace_array())
        .emplace_back(core::with_message(std::move(item), reason));
  }
}

void print_import(const boost::json::value& result, bool dry_run, Console& console) {
  const auto* library = result.get_object().if_contains("library");
  if (library != nullptr) {
    print_navidrome_import(result, *library, console);
  } else {
    print_import_report(result, console);
  }
  print_unknown_codes(library != nullptr ? *library : result, core::json_items(result, "users"), console);
  if (dry_run) console.out << tr("This was a dry run: nothing was changed.") << '\n';
}

}  // namespace kadenza::interface
