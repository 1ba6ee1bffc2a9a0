// SPDX-License-Identifier: AGPL-3.0-or-later
// docs/openapi.yaml says exactly what the router does.
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <regex>
#include <set>

#include <gtest/gtest.h>

#include "core/error.hpp"
#include "views/router.hpp"

namespace kadenza::views {
namespace {

using Operations = std::map<std::string, std::set<std::string>>;  ///< "GET /path" → query parameters

Operations of_router() {
  Operations operations;
  for (const auto& route : routes())
    operations[std::string(http::to_string(route.method)) + " " + std::string(route.pattern.text())] = {
        route.parameters.begin(), route.parameters.end()};
  return operations;
}

/// The description is written one path, method and parameter a line, so lines are all that must be
/// understood.
Operations of_description() {
  static const std::regex path(R"(^  (/\S*):$)"), method(R"(^    ([a-z]+):$)");
  static const std::regex reference(R"re(^        - \{ \$ref: "#/components/parameters/(\w+)" \}$)re");
  static const std::regex in_place(R"(^        - \{ name: (\w+), in: query, .*\}$)");
  std::ifstream file(KADENZA_OPENAPI);
  Operations operations;
  std::string line, current_path, current;
  std::smatch found;
  while (std::getline(file, line) && line != "components:") {
    if (std::regex_match(line, found, path)) {
      current_path = found[1];
    } else if (!current_path.empty() && std::regex_match(line, found, method)) {
      current = found[1];
      for (auto& c : current) c = static_cast<char>(std::toupper(c));
      current += " " + current_path;
      operations[current];
    } else if (std::regex_match(line, found, reference) || std::regex_match(line, found, in_place)) {
      operations[current].insert(found[1]);
    }
  }
  return operations;
}

std::string read(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::set<std::string> all_matches(const std::string& text, const std::regex& pattern) {
  std::set<std::string> found;
  for (auto at = std::sregex_iterator(text.begin(), text.end(), pattern); at != std::sregex_iterator(); ++at)
    found.insert((*at)[1]);
  return found;
}

TEST(OpenApi, DescribesEveryOperationAndParameter) {
  EXPECT_EQ(of_description(), of_router());
}

/// The library's errors, and those that only HTTP knows, which stand where they are answered.
TEST(OpenApi, DescribesEveryErrorCode) {
  std::set<std::string> codes;
  for (int code = 0; code <= static_cast<int>(core::Errc::kInternal); ++code)
    codes.emplace(core::to_string(static_cast<core::Errc>(code)));
  const std::regex in_place(R"re(problem\(\s*http::status::\w+,\s*"(\w+)")re");
  for (const auto& file : std::filesystem::recursive_directory_iterator(KADENZA_VIEWS))
    if (file.is_regular_file()) codes.merge(all_matches(read(file.path()), in_place));
  EXPECT_GT(codes.size(), 20U);
  EXPECT_EQ(all_matches(read(KADENZA_OPENAPI), std::regex(R"(- \{ const: (\w+), description: "\d{3}: )")),
            codes);
}

}  // namespace
}  // namespace kadenza::views
