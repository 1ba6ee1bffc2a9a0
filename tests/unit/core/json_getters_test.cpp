// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/json_getters.hpp"

#include <string>
#include <vector>

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

TEST(JsonGetters, ReadMembersOfValuesAndObjects) {
  const auto value = boost::json::parse(R"({"text": "a", "count": 7, "on": true, "list": ["b", {"n": -2}]})");
  EXPECT_EQ(json_text(value, "text"), "a");
  EXPECT_EQ(json_number(json_object(value), "count"), 7U);
  EXPECT_TRUE(json_flag(value, "on"));
  EXPECT_EQ(json_texts(value, "list"), std::vector<std::string>{"b"});
  EXPECT_EQ(json_number_as<int>(json_at(value, "/list/1/n")), -2);
  EXPECT_EQ(json_items(value.as_object(), "list").data(), value.at("list").as_array().data());
}

TEST(JsonGetters, ReadMissingAndMistypedValuesAsEmpty) {
  for (const char* text :
       {"null", "[1]", "{}", R"({"a": null})", R"({"a": -1})", R"({"a": 1.5})", R"({"a": 1e30})"}) {
    SCOPED_TRACE(text);
    const auto value = boost::json::parse(text);
    EXPECT_EQ(json_text(value, "a"), "");
    EXPECT_EQ(json_number(value, "a"), 0U);
    EXPECT_FALSE(json_flag(value, "a"));
    EXPECT_TRUE(json_flag(value, "a", true));
    EXPECT_TRUE(json_items(value, "a").empty());
    EXPECT_TRUE(json_object(json_member(value, "a")).empty());
    EXPECT_TRUE(json_at(value, "/a/b").is_null());
  }
}

}  // namespace
}  // namespace kadenza::core
