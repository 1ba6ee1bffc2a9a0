// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/languages.hpp"

#include <array>

#include <unicode/uchar.h>
#include <unicode/ulocdata.h>
#include <unicode/uniset.h>

namespace kadenza::rules::ingest {
namespace {

using enum Writing;

constexpr std::u16string_view kRussian = u"оеаинтсрлвкмдпуяыьгзбчйхжшюцщэёфъ";
constexpr std::u16string_view kUkrainian = u"оаниівтерсклудмпязьбгчйхжшюцїєщфґ";
constexpr std::u16string_view kSerbian = u"аиоенрстјвудкмлпзгбчшцћжхњљфђѓќџ";

/// The first profile is the default.
constexpr auto kProfiles = std::to_array<LanguageProfile>({
    {"windows-1252", kLatin, 0, u"óíáéñúü"},
    {"windows-1252", kLatin, 0, u"éèàêçœôîâëùûï"},
    {"windows-1252", kLatin, 0, u"üäößé"},
    {"windows-1252", kLatin, 0, u"ãçéáíóêõúâôà"},
    {"windows-1252", kLatin, 0, u"àèùòìé"},
    {"windows-1252", kLatin, 0, u"äåöé"},
    {"windows-1252", kLatin, 0, u"åøæé"},
    {"windows-1252", kLatin, 1, u"éàòíóèçúïë"},
    {"windows-1252", kLatin, 1, u"äõüöšž"},
    {"windows-1252", kLatin, 2, u"ðáíóþæöúéøý"},
    {"windows-1250", kLatin, 4, u"łęążóśćńź"},
    {"windows-1250", kLatin, 4, u"áíěéřčžýšůúňťď"},
    {"windows-1250", kLatin, 5, u"áíčýžšéúľťôňäďóĺŕ"},
    {"windows-1250", kLatin, 4, u"éáöőóíüúű"},
    {"windows-1250", kLatin, 4, u"čšćžđ"},
    {"windows-1250", kLatin, 4, u"ăşţîâ"},
    {"ISO-8859-2", kLatin, 7, u"łęążóśćńź"},
    {"ISO-8859-2", kLatin, 7, u"áíěéřčžýšůúňťď"},
    {"windows-1254", kLatin, 3, u"ıüşçğöİâ"},
    {"windows-1257", kLatin, 6, u"ėšųįžūąčę"},
    {"windows-1257", kLatin, 6, u"āēīšūņļžķģč"},
    {"windows-1251", kAlphabet, 3, kRussian},
    {"windows-1251", kAlphabet, 4, kUkrainian},
    {"windows-1251", kAlphabet, 5, kSerbian},
    {"KOI8-R", kAlphabet, 7, kRussian},
    {"KOI8-U", kAlphabet, 9, kUkrainian},
    {"IBM866", kAlphabet, 8, kRussian},
    {"ISO-8859-5", kAlphabet, 10, kRussian},
    {"windows-1253", kAlphabet, 5, u"αοτινερσμκπςυλάηίόέγδήύωχώθφβξζψϊΐϋ"},
    {"ISO-8859-7", kAlphabet, 8, u"αοτινερσμκπςυλάηίόέγδήύωχώθφβξζψϊΐϋ"},
    {"windows-1255", kAlphabet, 6, u"יוהלארתבמשנםעדחקכפסןגטצזךףץ"},
    {"windows-1256", kAlphabet, 6, u"اليمونرتبةعدهفكقسحأجشىصطخزإضغذثءئظآؤپچگکژ"},
    {"windows-874", kAlphabet, 6, u"านอรเ่กงัม้ยีลวดทิหตสบคะแไปจพขใุ็ูืชโึำ์ผถญศซฟณภธษฉฝๆฐฮ๊๋ฤฯ"},
    {"GB18030", kIdeographic, 4, u"zh"},
    {"Big5", kIdeographic, 5, u"zh_Hant"},
    {"Shift_JIS", kIdeographic, 4, u"ja"},
    {"EUC-JP", kIdeographic, 8, u"ja"},
    {"windows-949", kIdeographic, 5, u"ko"},
});

constexpr double kAsciiCost = 4.5, kInvalidCost = 40, kMisplacedCost = 8, kMixedScriptCost = 12;

icu::UnicodeSet exemplars(const char* locale) {
  UErrorCode status = U_ZERO_ERROR;
  const icu::LocalULocaleDataPointer data(ulocdata_open(locale, &status));
  icu::UnicodeSet set;
  ulocdata_getExemplarSet(data.getAlias(), set.toUSet(), 0, ULOCDATA_ES_STANDARD, &status);
  return set;
}

/// The 2,350 syllables of KS X 1001, which Korean text rarely leaves.
icu::UnicodeSet common_hangul() {
  icu::UnicodeSet set;
  for (int lead = 0xB0; lead <= 0xC8; ++lead) {
    for (int trail = 0xA1; trail <= 0xFE; ++trail) {
      const std::array bytes{static_cast<char>(lead), static_cast<char>(trail)};
      set.addAll(icu::UnicodeString(bytes.data(), 2, "windows-949"));
    }
  }
  return set;
}

double ideograph_cost(UChar32 c, std::u16string_view locale) {
  static const auto simplified_set = exemplars("zh"), traditional_set = exemplars("zh_Hant"),
                    japanese_set = exemplars("ja"), korean_set = common_hangul();
  constexpr double kCommon = 10.5, kRare = 18;
  if (locale == u"ko") return korean_set.contains(c) != 0 ? kCommon - 1 : kRare + 4;
  if (locale == u"zh_Hant") return traditional_set.contains(c) != 0 ? kCommon : kRare;
  const bool kana = c >= 0x3041 && c <= 0x30FF;
  if (locale == u"ja") return kana ? 7 : japanese_set.contains(c) != 0 ? kCommon : kRare;
  return simplified_set.contains(c) != 0 ? kCommon : kana || traditional_set.contains(c) != 0 ? 13 : kRare;
}

bool is_among(UChar32 c, std::u16string_view list) {
  return c <= 0xFFFF && list.contains(static_cast<char16_t>(c));
}

bool is_letter(UChar32 c) {
  return (u_isalpha(c) != 0 || u_charType(c) == U_NON_SPACING_MARK) && !is_among(c, u"ªºµˆˇƒ");
}

bool is_ascii_letter(UChar32 c) {
  return c < 0x80 && u_isalpha(c) != 0;
}

struct Neighbours {
  UChar32 before, after;
};

double symbol_cost(UChar32 c, Neighbours next_to) {
  const auto type = u_charType(c);
  if (c == 0xFFFD || type == U_CONTROL_CHAR || type == U_PRIVATE_USE_CHAR || type == U_UNASSIGNED)
    return kInvalidCost;
  if (is_among(c, u"’´–—…")) return 6;
  if (is_among(c, u"ºª°") && (next_to.before == 'N' || u_isdigit(next_to.before) != 0)) return 3;
  if (is_among(c, u"　、。「」『』（）！？，：・～《》【】＆☆★♪")) return 10;
  const bool misplaced = is_letter(next_to.before) && (is_letter(next_to.after) || is_among(c, u"¡¿£¥§"));
  const double base = is_among(c, u"“”„‘«»¡¿°ºª©®™·•№€£½²×\u00a0،؟") ? 7 : c >= 0x3000 ? 18 : 13;
  return base + (misplaced ? kMisplacedCost : 0);
}

/// Spelling rules that tell apart alphabets which share their byte values.
bool is_misplaced(UChar32 lower, Neighbours next_to) {
  if (is_among(lower, u"ςךםןףץةى")) return is_letter(next_to.after);
  if (is_among(lower, u"σכמנצเแโใไ")) return !is_letter(next_to.after);
  if (is_among(lower, u"ьыъðßąęěůňğ") || u_charType(lower) == U_NON_SPACING_MARK)
    return !is_letter(next_to.before);
  return false;
}

double letter_cost(UChar32 c, Neighbours next_to, const LanguageProfile& profile) {
  const bool beside_ascii = is_ascii_letter(next_to.before) || is_ascii_letter(next_to.after);
  if (profile.writing == kIdeographic) return ideograph_cost(c, profile.letters) + (beside_ascii ? 6 : 0);

  const UChar32 lower = c == u'İ' ? c : u_tolower(c);
  const auto rank = profile.letters.find(static_cast<char16_t>(lower));
  const bool latin = profile.writing == kLatin;
  double cost = latin ? 10 : 16;
  if (rank != std::u16string_view::npos) {
    const double step = latin ? 0.3 : 5.5 / static_cast<double>(profile.letters.size());
    cost = 3 + step * static_cast<double>(rank);
  }
  if (is_misplaced(lower, next_to)) cost += kMisplacedCost;
  if (u_isupper(c) != 0 && u_islower(next_to.before) != 0) cost += kMisplacedCost;
  if (u_isupper(c) != 0 && u_isupper(next_to.before) != 0) cost += 1;
  if (u_islower(c) != 0 && next_to.before == 0) cost += 3;
  if (!latin) return cost + (beside_ascii ? kMixedScriptCost : 0);
  // Accented letters are a minority in a Latin word.
  if (is_letter(next_to.before) && next_to.before >= 0x80) cost += 2;
  if (!beside_ascii && (is_letter(next_to.before) || is_letter(next_to.after))) cost += 4;
  return cost;
}

}  // namespace

std::span<const LanguageProfile> language_profiles() {
  return kProfiles;
}

double text_cost(const icu::UnicodeString& text, const LanguageProfile& profile) {
  double cost = 0;
  UChar32 before = 0;
  for (int32_t at = 0; at < text.length();) {
    const UChar32 c = text.char32At(at);
    at = text.moveIndex32(at, 1);
    const Neighbours next_to{before, at < text.length() ? text.char32At(at) : 0};
    if (c < 0x80) {
      cost += c == 0x1A ? kInvalidCost : kAsciiCost;  // some converters substitute U+001A
    } else {
      cost += is_letter(c) ? letter_cost(c, next_to, profile) : symbol_cost(c, next_to);
    }
    before = c;
  }
  return cost;
}

}  // namespace kadenza::rules::ingest
