// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/smart/nsp.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json/parser.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/message_ids.hpp"
#include "core/text.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::smart {
namespace {

namespace json = boost::json;
using core::lower_ascii;

/// In the order of Operator.
constexpr auto kOperatorNames = std::to_array<std::string_view>(
    {"all", "any", "inPlaylist", "notInPlaylist", "is", "isNot", "gt", "lt", "contains", "notContains",
     "startsWith", "endsWith", "inTheRange", "before", "after", "inTheLast", "notInTheLast", "isMissing",
     "isPresent"});
constexpr auto kDelayUnits = std::to_array<std::pair<char, std::int64_t>>(
    {{'w', 604'800}, {'d', 86'400}, {'h', 3'600}, {'m', 60}, {'s', 1}});
constexpr double kArgumentMax = 1e15;
constexpr double kDaysMax = 100'000;
constexpr double kDelaySecondsMax = 1e9;

std::string_view operator_name(Operator op) {
  return kOperatorNames[std::to_underlying(op)];
}

/// For error messages. Cuts between characters.
std::string excerpt(std::string_view text) {
  return std::string(core::utf8_prefix(text, 60));
}

std::unexpected<core::Error> bad_value(std::string_view name, std::string_view example) {
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("smart_value_invalid", "“{}” has an invalid value. Use one such as {}.", name, example));
}

std::unexpected<core::Error> too_complex() {
  return core::fail(
      core::Errc::kTooLarge,
      core::message("smart_rules_too_large",
                    "The limits of a smart playlist are {} rules, {} levels of groups, {} sort fields and {} "
                    "KiB. Simplify it.",
                    kRulesMax, kGroupDepthMax, kSortKeysMax, kRulesBytesMax >> 10U));
}

core::Result<const Field*> known_field(std::string_view name) {
  if (const auto* field = find_field(lower_ascii(name))) return field;
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("smart_field_unknown",
                    "Kadenza has no field “{}”. Change or remove the rule; the guide to smart playlists "
                    "lists the fields.",
                    excerpt(name)));
}

bool applies_to(Operator op, Field::Type type) {
  using enum Operator;
  switch (op) {
    case kContains:
    case kNotContains:
    case kStartsWith:
    case kEndsWith:
      return type == Field::Type::kText;
    case kGreater:
    case kLess:
    case kInTheRange:
      return type == Field::Type::kNumber || type == Field::Type::kDate;
    case kBefore:
    case kAfter:
    case kInTheLast:
    case kNotInTheLast:
      return type == Field::Type::kDate;
    default:
      return true;
  }
}

/// Also from a string. Keeps few enough digits that any JSON parser reads them back exactly.
std::optional<double> number_in(const json::value& value) {
  double number = 0;
  if (const auto* string = value.if_string()) {
    const auto text = core::trimmed(*string, core::kWhitespace);
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  } else if (value.is_number()) {
    number = value.to_number<double>();
  } else {
    return std::nullopt;
  }
  if (!(std::abs(number) <= kArgumentMax)) return std::nullopt;
  // Adding 0 turns -0 into 0.
  return (std::abs(number) < 1e8 ? std::round(number * 1e6) / 1e6 : std::round(number)) + 0.0;
}

std::optional<bool> flag_in(const json::value& value) {
  if (value.is_bool()) return value.get_bool();
  const auto text = value.is_string() ? lower_ascii(value.get_string()) : std::string();
  if (text == "true" || text == "false") return text == "true";
  const auto number = number_in(value);
  return number == 0.0 || number == 1.0 ? std::optional(number == 1.0) : std::nullopt;
}

core::Result<std::uint32_t> count_in(const json::value& value, std::string_view name, double largest) {
  const auto number = number_in(value);
  if (!number || *number < 0 || *number > largest || *number != std::floor(*number))
    return bad_value(name, "30");
  return static_cast<std::uint32_t>(*number);
}

core::Result<std::string> string_in(const json::value& value, std::string_view name) {
  if (!value.is_string()) return bad_value(name, "\"abc\"");
  return std::string(value.get_string());
}

core::Result<double> argument_in(const json::value& value, const Field& field) {
  if (field.type == Field::Type::kFlag) {
    if (const auto flag = flag_in(value)) return *flag ? 1.0 : 0.0;
    return bad_value(field.name, "true");
  }
  if (field.type == Field::Type::kNumber) {
    if (const auto number = number_in(value)) return *number;
    return bad_value(field.name, "3");
  }
  const double date = date_value(value.is_string() ? std::string_view(value.get_string()) : "");
  if (std::isnan(date)) return bad_value(field.name, "\"2024-12-31\"");
  return date;
}

core::Result<void> read_argument(const json::value& value, Rule& rule) {
  using enum Operator;
  const Field& field = *rule.field;
  if (rule.op == kIsMissing || rule.op == kIsPresent) {
    const auto flag = flag_in(value);
    if (!flag) return bad_value(field.name, "true");
    if (!*flag) rule.op = rule.op == kIsMissing ? kIsPresent : kIsMissing;
  } else if (rule.op == kInTheLast || rule.op == kNotInTheLast) {
    KADENZA_TRY(rule.number, count_in(value, field.name, kDaysMax));
  } else if (rule.op == kInTheRange) {
    const auto* ends = value.if_array();
    if (ends == nullptr || ends->size() != 2) {
      return bad_value(field.name,
                       field.type == Field::Type::kDate ? R"(["2024-01-01", "2024-12-31"])" : "[1, 5]");
    }
    KADENZA_TRY(rule.number, argument_in((*ends)[0], field));
    KADENZA_TRY(rule.upper, argument_in((*ends)[1], field));
    if (rule.number > rule.upper) {
      return core::fail(
          core::Errc::kInvalidArgument,
          core::message("smart_range_reversed",
                        "The range of “{}” ends before it starts. Put the lower value or the earlier "
                        "date first.",
                        field.name));
    }
  } else if (field.type != Field::Type::kText) {
    KADENZA_TRY(rule.number, argument_in(value, field));
  } else if (const auto number = value.is_number() ? number_in(value) : std::nullopt) {
    rule.text = fmt::format("{}", *number);
  } else {
    KADENZA_TRY(rule.text, string_in(value, field.name));
  }
  return {};
}

/// The only member of an object.
core::Result<const json::key_value_pair*> sole_member(const json::value& value) {
  if (value.is_object() && value.get_object().size() == 1) return &*value.get_object().begin();
  return core::fail(core::Errc::kInvalidArgument,
                    core::message("smart_rule_malformed",
                                  "A rule has one operator and one field, as in {}. Correct this one: {}",
                                  R"({"is":{"genre":"Jazz"}})", excerpt(json::serialize(value))));
}

class RuleReader {
 public:
  explicit RuleReader(std::span<const core::PlaylistInfo> playlists) : playlists_(playlists) {}

  core::Result<Rule> read(std::string_view name, const json::value& value, std::size_t depth) {
    if (depth > 0 && ++count_ > kRulesMax) return too_complex();
    const auto* known = std::ranges::find(kOperatorNames, lower_ascii(name), lower_ascii);
    if (known == kOperatorNames.end()) {
      return core::fail(core::Errc::kInvalidArgument,
                        core::message("smart_operator_unknown", "There is no operator “{}”. Use one of: {}.",
                                      excerpt(name), fmt::format("{}", fmt::join(kOperatorNames, ", "))));
    }
    Rule rule;
    rule.op = static_cast<Operator>(known - kOperatorNames.begin());
    if (rule.op == Operator::kAll || rule.op == Operator::kAny) {
      KADENZA_TRY_VOID(read_group(value, depth, rule));
    } else if (rule.op == Operator::kInPlaylist || rule.op == Operator::kNotInPlaylist) {
      KADENZA_TRY(rule.playlist, playlist_in(value, *known));
    } else {
      KADENZA_TRY(const auto* condition, sole_member(value));
      KADENZA_TRY(rule.field, known_field(condition->key()));
      if (!applies_to(rule.op, rule.field->type)) {
        return core::fail(
            core::Errc::kInvalidArgument,
            core::message("smart_operator_unsuitable",
                          "The operator “{}” does not apply to the field “{}”. Choose another one.", *known,
                          rule.field->name));
      }
      KADENZA_TRY_VOID(read_argument(condition->value(), rule));
    }
    return rule;
  }

 private:
  core::Result<void> read_group(const json::value& value, std::size_t depth, Rule& group) {
    if (depth >= kGroupDepthMax) return too_complex();
    const bool means_every_song = depth == 0 && group.op == Operator::kAll;
    if (!value.is_array() || (value.get_array().empty() && !means_every_song))
      return bad_value(operator_name(group.op), R"([{"is":{"genre":"Jazz"}}])");
    for (const auto& item : value.get_array()) {
      KADENZA_TRY(const auto* member, sole_member(item));
      KADENZA_TRY(auto rule, read(member->key(), member->value(), depth + 1));
      group.rules.push_back(std::move(rule));
    }
    return {};
  }

  core::Result<core::PlaylistId> playlist_in(const json::value& value, std::string_view op) const {
    KADENZA_TRY(const auto* member, sole_member(value));
    const auto key = lower_ascii(member->key());
    if (!member->value().is_string() || (key != "id" && key != "name" && key != "path"))
      return bad_value(op, R"({"name":"Party"})");
    std::string text(member->value().get_string());
    if (key == "path") std::ranges::replace(text, '\\', '/');
    const auto found = key == "id"     ? core::PlaylistId::parse(text)
                       : key == "path" ? from_file(text)
                                       : named(text);
    if (found) return *found;
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message(core::message_ids::kSmartPlaylistReferenceUnknown,
                      "A rule refers to the playlist “{}”, which is unknown or ambiguous here. Import that "
                      "playlist first, and refer to it by its name or its id in Kadenza.",
                      excerpt(text)));
  }

  /// A file may give its playlist another name, but the comment of a synced playlist has "FILE #".
  std::optional<core::PlaylistId> from_file(std::string_view path) const {
    const auto mark = core::normalise(fmt::format("/{} #", ingest::name_of(path)));
    std::vector<core::PlaylistId> found;
    for (const auto& info : playlists_) {
      if (info.owned && ('/' + core::normalise(info.comment)).contains(mark)) found.push_back(info.id);
    }
    return found.size() == 1 ? std::optional(found.front()) : named(ingest::stem_of(path));
  }

  /// The caller's own playlists come first.
  std::optional<core::PlaylistId> named(std::string_view name) const {
    const auto wanted = core::normalise(name);
    for (const bool owned : {true, false}) {
      std::vector<core::PlaylistId> found;
      for (const auto& info : playlists_) {
        if (info.owned == owned && core::normalise(info.name) == wanted) found.push_back(info.id);
      }
      if (!found.empty()) return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
    }
    return std::nullopt;
  }

  std::span<const core::PlaylistInfo> playlists_;
  std::size_t count_ = 0;
};

core::Result<std::vector<SortKey>> sort_keys_in(std::string_view text, bool reversed) {
  std::vector<SortKey> keys;
  while (!text.empty()) {
    const auto item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    auto name = core::trimmed(item, core::kWhitespace);
    if (name.empty()) continue;
    if (keys.size() == kSortKeysMax) return too_complex();
    const bool descending = name.starts_with('-');
    if (descending || name.starts_with('+')) name = core::trimmed(name.substr(1), core::kWhitespace);
    SortKey& key = keys.emplace_back();
    if (lower_ascii(name) == "random") continue;
    // Kadenza keeps no file times. The date added gives nearly the same order.
    if (lower_ascii(name) == "datemodified") name = "dateadded";
    if (lower_ascii(name) == "albumdatemodified") name = "albumdateadded";
    KADENZA_TRY(key.field, known_field(name));
    key.descending = descending != reversed;
  }
  if (keys.empty()) keys.push_back({find_field("title"), reversed});
  return keys;
}

/// "90m", "1h30m", "1.5d".
core::Result<std::chrono::seconds> delay_in(const json::value& value) {
  const auto invalid = [] { return bad_value("refreshDelay", "\"12h\""); };
  if (!value.is_string()) return invalid();
  const std::string_view text = value.get_string();
  const char* const last = text.data() + text.size();
  double seconds = 0;
  for (const char* at = text.data(); at != last && text != "0";) {
    double number = 0;
    const auto [end, error] = std::from_chars(at, last, number, std::chars_format::fixed);
    if (error != std::errc() || end == last) return invalid();
    const auto* unit = std::ranges::find(kDelayUnits, *end, &std::pair<char, std::int64_t>::first);
    if (unit == kDelayUnits.end() || !(number >= 0)) return invalid();
    seconds += number * static_cast<double>(unit->second);
    at = end + 1;
  }
  if (seconds > kDelaySecondsMax) return invalid();
  return std::chrono::seconds(std::llround(seconds));
}

core::Result<json::object> nsp_object(std::string_view text) {
  if (text.size() > kNspBytesMax) return too_complex();
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  json::parse_options options;
  options.allow_comments = true;
  options.allow_trailing_commas = true;
  boost::system::error_code error;
  json::parser parser(json::storage_ptr(), options);
  const std::string ended = std::string(text) + '\n';  // ends a comment on the last line
  const std::size_t parsed = parser.write(ended.data(), ended.size(), error);
  if (error == json::error::too_deep) return too_complex();
  auto value = error ? json::value() : parser.release();
  if (value.is_object()) return std::move(value.get_object());
  const auto line = 1 + std::ranges::count(text.substr(0, error ? parsed : 0), '\n');
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message(
          "smart_rules_not_json",
          "The rules are not a JSON object in UTF-8. Check the brackets, quotes and commas near line {}.",
          line));
}

// ---- writing

std::string json_string(std::string_view text) {
  return json::serialize(json::string_view(text));
}

std::string argument_json(double value, Field::Type type) {
  if (type == Field::Type::kFlag) return value != 0 ? "true" : "false";
  if (type == Field::Type::kNumber) return fmt::format("{}", value);
  const std::chrono::milliseconds time(std::llround(value));
  const std::chrono::year_month_day date(std::chrono::sys_days(std::chrono::floor<std::chrono::days>(time)));
  return fmt::format("\"{}-{:02}-{:02}\"", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

std::string argument_json(const Rule& rule) {
  using enum Operator;
  const auto type = rule.field->type;
  if (rule.op == kIsMissing || rule.op == kIsPresent) return "true";
  if (rule.op == kInTheLast || rule.op == kNotInTheLast) return fmt::format("{}", rule.number);
  if (rule.op == kInTheRange)
    return fmt::format("[{},{}]", argument_json(rule.number, type), argument_json(rule.upper, type));
  return type == Field::Type::kText ? json_string(rule.text) : argument_json(rule.number, type);
}

/// `"operator":argument`. `indent` precedes each rule of a group.
std::string rule_member(const Rule& rule, std::string_view indent = {}) {
  const auto name = operator_name(rule.op);
  if (rule.field != nullptr)
    return fmt::format(R"("{}":{{"{}":{}}})", name, rule.field->name, argument_json(rule));
  if (rule.op == Operator::kInPlaylist || rule.op == Operator::kNotInPlaylist)
    return fmt::format(R"("{}":{{"id":"{}"}})", name, rule.playlist.text());
  std::vector<std::string> items;
  items.reserve(rule.rules.size());
  for (const auto& item : rule.rules) items.push_back(fmt::format("{}{{{}}}", indent, rule_member(item)));
  return fmt::format(R"("{}":[{}{}])", name, fmt::join(items, ","), indent.substr(0, 3));
}

std::vector<std::string> members_of(const Rules& rules, std::string_view indent) {
  std::vector<std::string> keys;
  keys.reserve(rules.sort.size());
  for (const auto& key : rules.sort) {
    keys.push_back(
        fmt::format("{}{}", key.descending ? "-" : "", key.field != nullptr ? key.field->name : "random"));
  }
  std::vector members{rule_member(rules.root, indent), fmt::format(R"("sort":"{}")", fmt::join(keys, ","))};
  if (rules.limit != 0) members.push_back(fmt::format(R"("limit":{})", rules.limit));
  if (rules.limit_percent != 0) members.push_back(fmt::format(R"("limitPercent":{})", rules.limit_percent));
  if (rules.offset != 0) members.push_back(fmt::format(R"("offset":{})", rules.offset));
  if (const std::int64_t delay = rules.refresh_delay.count(); delay != 0) {
    const auto* unit =
        std::ranges::find_if(kDelayUnits, [delay](const auto& one) { return delay % one.second == 0; });
    members.push_back(fmt::format(R"("refreshDelay":"{}{}")", delay / unit->second, unit->first));
  }
  return members;
}

}  // namespace

core::Result<Nsp> parse_nsp(std::string_view text, std::span<const core::PlaylistInfo> playlists) {
  KADENZA_TRY(const auto object, nsp_object(text));
  Nsp file;
  std::size_t groups = 0;
  std::string sort;
  std::string order;
  for (const auto& member : object) {
    const auto key = lower_ascii(member.key());
    const auto& value = member.value();
    if (value.is_null()) continue;
    if (key == "all" || key == "any") {
      ++groups;
      KADENZA_TRY(file.rules.root, RuleReader(playlists).read(key, value, 0));
    } else if (key == "name") {
      KADENZA_TRY(file.name, string_in(value, key));
    } else if (key == "comment") {
      KADENZA_TRY(file.comment, string_in(value, key));
    } else if (key == "public") {
      const auto flag = flag_in(value);
      if (!flag) return bad_value(key, "true");
      file.is_public = *flag;
    } else if (key == "sort") {
      KADENZA_TRY(sort, string_in(value, key));
    } else if (key == "order") {
      order = value.is_string() ? lower_ascii(value.get_string()) : "?";
      if (!order.empty() && order != "asc" && order != "desc") return bad_value(key, "\"desc\"");
    } else if (key == "limit") {
      KADENZA_TRY(file.rules.limit, count_in(value, key, UINT32_MAX));
    } else if (key == "limitpercent") {
      KADENZA_TRY(file.rules.limit_percent, count_in(value, "limitPercent", 100));
    } else if (key == "offset") {
      KADENZA_TRY(file.rules.offset, count_in(value, key, UINT32_MAX));
    } else if (key == "refreshdelay") {
      KADENZA_TRY(file.rules.refresh_delay, delay_in(value));
    } else {
      file.unknown_setting = excerpt(member.key());
    }
  }
  if (groups != 1) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("smart_group_required", "Put the rules in exactly one list, named “all” or “any”."));
  }
  KADENZA_TRY(file.rules.sort, sort_keys_in(sort, order == "desc"));
  if (file.rules.limit != 0) file.rules.limit_percent = 0;
  if (to_json(file.rules).size() > kRulesBytesMax) return too_complex();
  return file;
}

std::string to_json(const Rules& rules) {
  return fmt::format("{{{}}}", fmt::join(members_of(rules, ""), ","));
}

core::Result<std::string> canonical_rules(std::string_view text,
                                          std::span<const core::PlaylistInfo> playlists) {
  KADENZA_TRY(const auto file, parse_nsp(text, playlists));
  if (!file.unknown_setting.empty()) {
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message(
            "smart_member_unknown", "A smart playlist has no setting “{}”. Use one of: {}.",
            file.unknown_setting,
            "all, any, name, comment, public, sort, order, limit, limitPercent, offset, refreshDelay"));
  }
  return to_json(file.rules);
}

std::string write_nsp(const Nsp& file) {
  std::vector members{"\"name\":" + json_string(file.name)};
  if (!file.comment.empty()) members.push_back("\"comment\":" + json_string(file.comment));
  if (file.is_public) members.emplace_back("\"public\":true");
  for (auto& member : members_of(file.rules, "\n    ")) members.push_back(std::move(member));
  return fmt::format("{{\n  {}\n}}\n", fmt::join(members, ",\n  "));
}

}  // namespace kadenza::rules::smart
