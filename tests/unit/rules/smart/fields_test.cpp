// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/smart/fields.hpp"

#include <gtest/gtest.h>

#include "core/tag_fields.hpp"

namespace kadenza::rules::smart {
namespace {

TEST(SmartFields, EveryTagWithARuleNameCanBeTested) {
  using TagType = core::TagField::Type;
  for (const auto& tag : core::tag_fields()) {
    if (tag.rule_name.empty()) continue;
    SCOPED_TRACE(tag.name);
    core::Song song;
    ASSERT_TRUE(tag.set(song.tags, tag.type == TagType::kFlag ? "1" : "1971"));
    const Field* field = find_field(tag.rule_name);
    ASSERT_NE(field, nullptr);
    if (tag.is(core::TagField::kDate)) {
      ASSERT_EQ(field->type, Field::Type::kDate);
      EXPECT_EQ(field->number(song), 365 * 86'400'000.0);
    } else if (tag.type == TagType::kText || tag.type == TagType::kList) {
      ASSERT_EQ(field->type, Field::Type::kText);
      EXPECT_EQ(field->texts(song), Field::Texts{"1971"});
    } else if (tag.type == TagType::kFlag) {
      ASSERT_EQ(field->type, Field::Type::kFlag);
      EXPECT_EQ(field->number(song), 1);
    } else {
      ASSERT_EQ(field->type, Field::Type::kNumber);
      EXPECT_EQ(field->number(song), 1971);
    }
  }
  EXPECT_EQ(find_field(""), nullptr);
}

TEST(SmartFields, AComputedFieldOverridesItsTag) {
  core::Song song;
  song.tags.musicbrainz_artist = "a; b";
  EXPECT_EQ(find_field("mbz_artist_id")->texts(song), (Field::Texts{"a", "b"}));
}

}  // namespace
}  // namespace kadenza::rules::smart
