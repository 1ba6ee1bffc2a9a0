// SPDX-License-Identifier: AGPL-3.0-or-later
// Runs the fuzzer of Subsonic requests, which aborts on a broken invariant, without libFuzzer.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace kadenza::views {
namespace {

TEST(SubsonicParser, KeepsItsInvariantsWithAnyTokenAtAnyPosition) {
  constexpr std::array<std::string_view, 13> kTokens{
      "", "%", "%00", "%C3", "\xFF", "&", "=", "\"", ".", "-", "(", "\n", "99999999999999999999"};
  const std::array<std::string, 3> requests{
      "/rest/stream.view?u=a&t=26&s=c1&v=1.16.1&c=D&timeOffset=12.5&id=al-" + std::string(51, 'a') + "q",
      "/rest/star?u=a&p=enc:7365&v=1.8&c=A&f=jsonp&callback=f\npublic=true&size=20",
      "/rest/search3?apiKey=k&v=1.13&c=A&query=artist:\"A\"+AND+title:\"Ma%C3%B1\"*"};
  for (const auto& request : requests) {
    for (std::size_t at = 0; at < request.size(); ++at) {
      for (const auto token : kTokens) {
        const auto changed = std::string(request).replace(at, 1, token);
        ASSERT_EQ(
            LLVMFuzzerTestOneInput(reinterpret_cast<const std::uint8_t*>(changed.data()), changed.size()), 0);
      }
    }
  }
}

}  // namespace
}  // namespace kadenza::views
