// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/storage/json_file.hpp"

#include <fstream>
#include <iterator>
#include <system_error>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"

namespace kadenza::operations {

boost::json::value JsonFile::load() {
  std::ifstream file(path_);
  if (!file) return nullptr;
  written_.assign(std::istreambuf_iterator<char>(file), {});
  std::error_code malformed;
  auto content = boost::json::parse(written_, malformed);
  if (malformed) core::log::warn("{} is malformed, and will be written anew", path_.string());
  return content;
}

core::Task<void> JsonFile::save(boost::json::value content) {
  wanted_ = boost::json::serialize(content) + '\n';
  if (std::exchange(writing_, true)) co_return;
  while (wanted_ != written_) {
    const std::string text = wanted_;
    const auto written =
        co_await core::run_on(blocking_, [this, &text] { return core::replace_file(path_, text, 0600); });
    if (!std::exchange(failing_, !written) && !written)
      core::log::warn("cannot save {}: {}", path_.string(), written.error().detail);
    if (!written) break;
    written_ = text;
  }
  writing_ = false;
}

}  // namespace kadenza::operations
