// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/edit/tag_options.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/tag_fields.hpp"
#include "interface/i18n.hpp"
#include "rules/ingest/encoding.hpp"

namespace kadenza::interface {
namespace {

/// Null clears the field.
core::Result<boost::json::value> tag_json(const core::TagField& field, std::vector<std::string> values) {
  using Type = core::TagField::Type;
  std::erase(values, "");
  if (values.empty()) return boost::json::value();
  std::string& text = values.back();
  if (field.type == Type::kFlag)
    text = text == "true" || text == "yes" ? "1" : text == "false" || text == "no" ? "0" : text;
  core::Tags scratch;
  if (!std::ranges::all_of(values, rules::ingest::is_utf8) || !field.set(scratch, text))
    return core::fail(core::Errc::kInvalidArgument,
                      trf("“{}” is not a valid value for {}.", text, field.name));
  switch (field.type) {
    case Type::kList:
      return boost::json::value_from(values);
    case Type::kNumber:
    case Type::kReal:
      return field.get(scratch).empty() ? boost::json::value() : boost::json::parse(field.get(scratch));
    case Type::kFlag:
      return boost::json::value(text == "1");
    case Type::kText:
      break;
  }
  return boost::json::value(text);
}

core::Error unknown_field(std::string_view name) {
  std::vector<std::string_view> names;
  for (const core::TagField& field : core::tag_fields()) names.push_back(field.name);
  return {core::Errc::kInvalidArgument, trf("“{}” is not FIELD=VALUE with one of these fields: {}.", name,
                                            fmt::format("{}", fmt::join(names, ", ")))};
}

}  // namespace

void TagOptions::declare(CLI::App& command, bool of_album) {
  const auto option = [&](const char* flag, const char* field, const char* help, const char* type) {
    const auto take = [this, field](const std::string& value) { values_[field].push_back(value); };
    command.add_option_function<std::string>(flag, take, help)->type_name(type)->trigger_on_parse();
  };
  option("--title", "title", tr("New title"), tr("TEXT"));
  option("--artist", "artist", tr("New artist"), tr("TEXT"));
  if (!of_album) {
    option("--album", "album", tr("New album"), tr("TEXT"));
    option("--album-artist", "album_artist", tr("New album artist"), tr("TEXT"));
    option("--track", "track", tr("Track number"), tr("N"));
    option("--disc", "disc", tr("Disc number"), tr("N"));
  }
  option("--year", "year", tr("Year"), tr("N"));
  option("--genre", "genres", tr("Genre; repeat for several"), tr("TEXT"));
  command
      .add_option_function<std::string>(
          "--set", [this](const std::string& text) { assignments_.push_back(text); },
          tr("Any other tag, as FIELD=VALUE"))
      ->type_name(tr("TEXT"))
      ->trigger_on_parse();
}

core::Result<boost::json::object> TagOptions::patch() const {
  auto values = values_;
  for (const std::string& assignment : assignments_) {
    const auto name = assignment.substr(0, assignment.find('='));
    if (name == assignment || core::find_tag_field(name) == nullptr)
      return std::unexpected(unknown_field(assignment));
    values[name].push_back(assignment.substr(name.size() + 1));
  }
  if (values.empty()) return core::fail(core::Errc::kInvalidArgument, tr("Name at least one tag to change."));
  boost::json::object patch;
  for (const auto& [name, given] : values) {
    KADENZA_TRY(patch[name], tag_json(*core::find_tag_field(name), given));
  }
  return patch;
}

}  // namespace kadenza::interface
