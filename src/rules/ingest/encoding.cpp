// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/encoding.hpp"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>
#include <unicode/ucnv.h>
#include <unicode/ucsdet.h>
#include <unicode/unistr.h>

#include "rules/ingest/languages.hpp"

namespace kadenza::rules::ingest {
namespace {

// In bits, like the costs.
constexpr double kDoubtMargin = 3;
constexpr double kWesternDoubtMargin = 2;  ///< lower, as it keeps the declared encoding
constexpr double kGarbledMargin = 20;
constexpr double kFolderWeightMax = 12;
constexpr double kPathWeight = 12;
constexpr double kIcuWeightMax = 6;

constexpr std::size_t kJudgedBytesMax = 400;
constexpr std::size_t kCandidatesMax = 3;
/// ID3v1 cuts its fields here, also within a character.
constexpr std::size_t kId3v1FieldBytes = 30;

bool is_high(char byte) {
  return static_cast<unsigned char>(byte) >= 0x80;
}

std::string to_utf8(const icu::UnicodeString& text) {
  std::string utf8;
  return text.toUTF8String(utf8);
}

icu::UnicodeString converted(std::string_view bytes, const char* encoding) {
  icu::UnicodeString text(bytes.data(), static_cast<int32_t>(bytes.size()), encoding);
  const bool cut = bytes.size() == kId3v1FieldBytes || bytes.size() == kJudgedBytesMax;
  if (cut && (text.endsWith(u"\uFFFD", 1) != 0 || text.endsWith(u"\x1A", 1) != 0))
    text.truncate(text.length() - 1);
  return text;
}

bool decodes_as_utf8(std::string_view bytes) {
  return converted(bytes, "UTF-8").indexOf(u'\uFFFD') < 0;
}

/// One or two characters of another encoding can be valid UTF-8 by chance, but then rarely common ones.
bool is_clearly_utf8(std::string_view bytes) {
  const auto text = converted(bytes, "UTF-8");
  int unusual = 0, all = 0;
  for (int32_t at = 0; at < text.length(); ++at) {
    if (text[at] == u'\uFFFD') return false;
    all += text[at] >= 0x80 ? 1 : 0;
    unusual += text[at] >= 0x180 && text[at] < 0x2000 ? 1 : 0;
  }
  return all >= 3 || unusual == 0;
}

/// The start of a text, without the runs of one byte, which are no evidence. They shrink in pairs, so that
/// two-byte characters stay aligned.
std::string judged_part(std::string_view bytes) {
  std::string part;
  for (const char byte : bytes.substr(0, kJudgedBytesMax)) {
    if (part.ends_with(std::string(3, byte))) {
      part.pop_back();
    } else {
      part.push_back(byte);
    }
  }
  return part;
}

/// The cost of each profile above that of the best one.
std::vector<double> excess(std::vector<double> costs) {
  const double best = std::ranges::min(costs);
  for (double& cost : costs) cost = std::min(cost - best, kFolderWeightMax);
  return costs;
}

/// ICU's detector has letter-sequence statistics, but needs more text than one title.
void credit_icu_match(const std::string& bytes, std::vector<double>& costs) {
  if (std::ranges::count_if(bytes, is_high) < 12) return;
  UErrorCode status = U_ZERO_ERROR;
  const icu::LocalUCharsetDetectorPointer detector(ucsdet_open(&status));
  ucsdet_setText(detector.getAlias(), bytes.data(), static_cast<int32_t>(bytes.size()), &status);
  const UCharsetMatch* match = ucsdet_detect(detector.getAlias(), &status);
  if (match == nullptr || U_FAILURE(status) != 0) return;
  const auto text = converted(bytes, ucsdet_getName(match, &status));
  const double credit = kIcuWeightMax * ucsdet_getConfidence(match, &status) / 100;
  const auto profiles = language_profiles();
  for (std::size_t i = 0; i < profiles.size(); ++i) {
    if (converted(bytes, profiles[i].encoding) == text) costs[i] -= credit;
  }
}

void credit_path(std::string_view bytes, std::string_view path, std::vector<double>& costs) {
  if (std::ranges::none_of(path, is_high)) return;
  const auto profiles = language_profiles();
  for (std::size_t i = 0; i < profiles.size(); ++i) {
    if (path.contains(to_utf8(converted(bytes, profiles[i].encoding)))) costs[i] -= kPathWeight;
  }
}

DetectedEncoding choose_encoding(const std::string& bytes, const std::vector<double>& costs,
                                 bool declared_unicode) {
  const auto profiles = language_profiles();
  std::vector<std::size_t> order(profiles.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, {}, [&](std::size_t i) { return costs[i]; });
  const double best = costs[order.front()];
  if (declared_unicode) {
    const auto western =
        std::ranges::find_if(order, [&](auto i) { return profiles[i].encoding == kWesternEncoding; });
    if (costs[*western] - best < kGarbledMargin) return {std::string(kWesternEncoding), {}};
  }
  DetectedEncoding detected{profiles[order.front()].encoding, {}};
  const double margin = detected.name == kWesternEncoding ? kWesternDoubtMargin : kDoubtMargin;
  auto& candidates = detected.candidates;
  for (const std::size_t i : order) {
    if (costs[i] - best >= margin || candidates.size() == kCandidatesMax) break;
    auto sample = to_utf8(converted(bytes, profiles[i].encoding));
    if (!std::ranges::contains(candidates, sample, &EncodingCandidate::sample))
      candidates.push_back({profiles[i].encoding, std::move(sample)});
  }
  if (candidates.size() == 1 || declared_unicode) candidates.clear();
  return detected;
}

}  // namespace

core::Result<void> check_encoding(const std::string& name) {
  constexpr std::string_view kAscii = "Az 09";
  if (name.find_first_of("/,") == std::string::npos && name.size() < UCNV_MAX_CONVERTER_NAME_LENGTH) {
    UErrorCode status = U_ZERO_ERROR;
    const icu::LocalUConverterPointer converter(ucnv_open(name.c_str(), &status));
    if (!name.empty() && U_SUCCESS(status) != 0 && to_utf8(converted(kAscii, name.c_str())) == kAscii)
      return {};
  }
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("encoding_unknown",
                    "Unknown encoding. Use a name such as windows-1251, gbk, shift_jis or iso-8859-1."));
}

std::optional<std::string> legacy_bytes(std::string_view text) {
  constexpr std::u16string_view kWindows1252 = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ";
  if (std::ranges::none_of(text, is_high)) return std::nullopt;
  const auto wide = icu::UnicodeString::fromUTF8(text);
  std::string bytes;
  for (int32_t at = 0; at < wide.length(); ++at) {
    std::size_t byte = wide[at];
    if (byte > 0xFF) {
      if (!kWindows1252.contains(wide[at])) return std::nullopt;
      byte = 0x80 + kWindows1252.find(wide[at]);
    }
    bytes.push_back(static_cast<char>(byte));
  }
  return bytes;
}

std::string decode_legacy(std::string_view bytes, const std::string& encoding) {
  const bool literal = ucnv_compareNames(encoding.c_str(), "ISO-8859-1") == 0;
  return to_utf8(converted(bytes, !literal && is_clearly_utf8(bytes) ? "UTF-8" : encoding.c_str()));
}

bool is_utf8(std::string_view bytes) {
  return to_utf8(icu::UnicodeString::fromUTF8(bytes)) == bytes;
}

std::string unify_text_file(std::string_view bytes) {
  const bool little = bytes.starts_with("\xFF\xFE") || (bytes.size() > 3 && bytes[1] == 0 && bytes[3] == 0);
  const bool big = bytes.starts_with("\xFE\xFF") || (bytes.size() > 3 && bytes[0] == 0 && bytes[2] == 0);
  const std::string narrow = little || big ? to_utf8(converted(bytes, little ? "UTF-16LE" : "UTF-16BE")) : "";
  if (little || big) bytes = narrow;
  while (bytes.starts_with("\xEF\xBB\xBF")) bytes.remove_prefix(3);
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (bytes[i] == '\r') {
      while (i + 1 < bytes.size() && bytes[i + 1] == '\r' && bytes.substr(i + 2).starts_with('\n')) ++i;
      if (!bytes.substr(i + 1).starts_with('\n')) text += '\n';
    } else if (bytes[i] != '\0' && bytes[i] != '\x1A') {
      text += bytes[i];
    }
  }
  return text;
}

void EncodingDetector::add(std::span<const std::string> texts) {
  const auto profiles = language_profiles();
  folder_.resize(profiles.size());
  for (const std::string& text : texts) {
    if (costs_.contains(text) || is_clearly_utf8(text)) continue;
    Costs costs;
    const auto part = judged_part(text);
    for (const LanguageProfile& profile : profiles)
      costs.push_back(text_cost(converted(part, profile.encoding), profile));
    std::ranges::transform(folder_, excess(costs), folder_.begin(), std::plus{});
    costs_.emplace(text, std::move(costs));
  }
}

DetectedEncoding EncodingDetector::detect(std::span<const std::string> texts, std::string_view path,
                                          bool declared_unicode) const {
  if (std::ranges::all_of(texts, declared_unicode ? is_clearly_utf8 : decodes_as_utf8))
    return {std::string(texts.empty() ? kWesternEncoding : kUtf8Encoding), {}};
  const auto profiles = language_profiles();
  Costs costs(profiles.size()), others = folder_;
  std::string joined;
  for (auto text = texts.begin(); text != texts.end(); ++text) {
    const auto known = costs_.find(*text);
    if (known == costs_.end() || std::find(texts.begin(), text, *text) != text) continue;
    std::ranges::transform(costs, known->second, costs.begin(), std::plus{});
    std::ranges::transform(others, excess(known->second), others.begin(), std::minus{});
    credit_path(*text, path, costs);
    if (joined.size() < kJudgedBytesMax) joined += (joined.empty() ? "" : " / ") + judged_part(*text);
  }
  if (!declared_unicode) std::ranges::transform(costs, excess(others), costs.begin(), std::plus{});
  for (std::size_t i = 0; i < profiles.size(); ++i) costs[i] += profiles[i].prior;
  credit_icu_match(joined, costs);
  return choose_encoding(joined, costs, declared_unicode);
}

std::string utf8_name(const std::string& name, const std::string& encoding) {
  if (is_utf8(name)) return name;
  const std::span texts(&name, 1);
  EncodingDetector detector;
  detector.add(texts);
  return decode_legacy(name, encoding.empty() ? detector.detect(texts, {}, false).name : encoding);
}

}  // namespace kadenza::rules::ingest
