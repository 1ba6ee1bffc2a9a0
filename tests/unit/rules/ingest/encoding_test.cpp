// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/ingest/encoding.hpp"

#include <gtest/gtest.h>
#include <unicode/unistr.h>

namespace kadenza::rules::ingest {
namespace {

struct Sample {
  const char* encoding;
  std::vector<std::string> texts;
};

std::vector<std::string> encoded(const Sample& sample) {
  std::vector<std::string> all;
  for (const std::string& text : sample.texts) {
    std::string bytes(text.size() * 2, '\0');
    const auto length = icu::UnicodeString::fromUTF8(text).extract(
        0, INT32_MAX, bytes.data(), static_cast<uint32_t>(bytes.size()), sample.encoding);
    all.push_back(bytes.substr(0, static_cast<std::size_t>(length)));
  }
  return all;
}

DetectedEncoding detect_alone(const std::vector<std::string>& texts, std::string_view path = {}) {
  EncodingDetector detector;
  detector.add(texts);
  return detector.detect(texts, path, false);
}

bool is_restored(const Sample& sample, const std::string& encoding) {
  std::vector<std::string> decoded;
  for (const std::string& bytes : encoded(sample)) decoded.push_back(decode_legacy(bytes, encoding));
  return decoded == sample.texts;
}

TEST(LegacyEncodings, AreFoundFromTheNamesOfOneFile) {
  const std::vector<Sample> samples{
      {"windows-1251", {"Осенний вальс", "Маяк", "Письма с юга"}},
      {"windows-1251", {"ПОЛЕ", "ГРУППА РАССВЕТ"}},
      {"windows-1251", {"Їхали козаки", "Вільний вітер"}},
      {"windows-1251", {"Ђурђевдан", "Љубав и њива"}},
      {"KOI8-R", {"Осенний вальс", "Маяк", "Письма с юга"}},
      {"IBM866", {"Осенний вальс", "Маяк", "Письма с юга"}},
      {"ISO-8859-5", {"Осенний вальс", "Маяк", "Письма с юга"}},
      {"windows-1253", {"Το τελευταίο καράβι", "Νίκος Λεμονής", "Θάλασσα"}},
      {"windows-1255", {"שיר של בוקר", "להקת הים", "דרכים"}},
      {"windows-1256", {"ليالي الصيف", "فرقة النهر", "حكايات"}},
      {"windows-874", {"คืนที่ฝนตก", "วงสายลม", "ความทรงจำ"}},
      {"windows-1250", {"Żółty księżyc", "Zespół Mgła"}},
      {"windows-1250", {"Přístav snů", "Jiří Kovář", "Večerní běh"}},
      {"windows-1250", {"Őszi eső", "Tűzvirág együttes", "Erdő mélyén"}},
      {"windows-1250", {"Noć na plaži", "Đuro Čačić"}},
      {"windows-1250", {"Ţară de vis", "Ştefan Mărgineanu", "Dimineaţă"}},
      {"ISO-8859-2", {"Światło księżyca", "Piątek", "Jesień"}},
      {"windows-1254", {"Yağmurlu akşam", "Işıl Güneş", "İstanbul şarkıları"}},
      {"windows-1257", {"Rudenėlis atėjo", "Žvaigždžių šokis", "Sapnų upė"}},
      {"windows-1257", {"Vēja dziesma", "Jānis Bērziņš", "Jūras krastā"}},
      {"GBK", {"月光下的小城", "林小雨", "故乡"}},
      {"GBK", {"海风", "张明"}},
      {"Big5", {"月光下的小鎮", "陳小雲", "故鄉"}},
      {"Shift_JIS", {"夏の終わり", "山田花子", "思い出"}},
      {"Shift_JIS", {"東京夜景", "青空"}},
      {"EUC-JP", {"夏の終わり", "山田花子", "思い出"}},
      {"EUC-KR", {"가을 편지", "김하늘", "첫 번째 이야기"}},
      {"EUC-KR", {"바다", "김민수"}},
      {"UTF-8", {"Mañana", "Да"}},
      {"windows-1252", {"It’s Over — Again", "Sœur"}},
  };
  for (const Sample& sample : samples) {
    const auto detected = detect_alone(encoded(sample));
    EXPECT_TRUE(is_restored(sample, detected.name))
        << sample.texts[0] << ' ' << sample.encoding << " as " << detected.name;
    EXPECT_TRUE(detected.candidates.empty())
        << sample.texts[0] << " or " << detected.candidates.back().sample;
  }
}

TEST(LegacyEncodings, RealLatin1StaysWithoutDoubt) {
  for (const char* text :
       {"Café",    "Crème brûlée", "España",      "¿Qué será?", "¡Olé!",        "Größe",  "Über",
        "Coração", "São João",     "Perché così", "Città",      "Søren",        "Blåbær", "Hyvää yötä",
        "Þórður",  "Ísland í dag", "Naïve",       "Zoë",        "À la fenêtre", "É",      "Ça va",
        "MÖTÖR",   "CANCIÓN",      "Nº 5",        "20°",        "½ Moon",       "Don´t",  "Où",
        "Mère",    "Ação",         "Été",         "© 1999",     "Sigurður",     "Noël",   "Tannhäuser",
        "Là-bas",  "Non più",      "Øl",          "Æon"}) {
    const Sample sample{"ISO-8859-1", {text}};
    const auto detected = detect_alone(encoded(sample));
    EXPECT_TRUE(is_restored(sample, detected.name)) << text << " as " << detected.name;
    EXPECT_TRUE(detected.candidates.empty()) << text << " or " << detected.candidates.back().sample;
  }
}

TEST(LegacyEncodings, ShortTextsAreRightOrInDoubt) {
  const std::vector<Sample> samples{
      {"windows-1251", {"Дом"}},   {"windows-1251", {"Кино"}},  {"windows-1251", {"Звезда"}},
      {"KOI8-R", {"Река"}},        {"windows-1253", {"Αγάπη"}}, {"windows-1255", {"שלום"}},
      {"windows-1254", {"Kız"}},   {"windows-1254", {"Aşk"}},   {"windows-1250", {"Miłość"}},
      {"windows-1250", {"Těžký"}}, {"GBK", {"朋友"}},           {"Big5", {"朋友"}},
      {"EUC-KR", {"사랑"}},        {"Shift_JIS", {"さくら"}},   {"windows-1256", {"حبيبي"}}};
  for (const Sample& sample : samples) {
    const auto detected = detect_alone(encoded(sample));
    EXPECT_TRUE(is_restored(sample, detected.name) || !detected.candidates.empty())
        << sample.texts[0] << " as " << detected.name;
  }
}

TEST(LegacyEncodings, TheFileNameSettlesADoubt) {
  const auto texts = encoded({"windows-1254", {"Kız"}});
  EXPECT_FALSE(detect_alone(texts).candidates.empty());
  const auto detected = detect_alone(texts, "Ali/01 Kız.mp3");
  EXPECT_EQ(detected.name, "windows-1254");
  EXPECT_TRUE(detected.candidates.empty());
}

TEST(LegacyEncodings, ACharacterCutById3v1IsDropped) {
  const auto bytes = encoded({"GBK", {"A月光下的小城月光下的小城月光下"}}).front().substr(0, 30);
  EXPECT_EQ(decode_legacy(bytes, detect_alone({bytes}).name), "A月光下的小城月光下的小城月光");
}

TEST(TextFiles, LoseTheirMarksAndCarriageReturns) {
  EXPECT_EQ(unify_text_file("\xEF\xBB\xBFx\r\ny\rz\r\r\n\x1A"), "x\ny\nz\n");
  EXPECT_EQ(unify_text_file(std::string_view("\xFF\xFE\xF1\0\r\0\n\0", 8)), "ñ\n");
}

}  // namespace
}  // namespace kadenza::rules::ingest
