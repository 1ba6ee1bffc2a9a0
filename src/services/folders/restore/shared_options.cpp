// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folders/restore/shared_options.hpp"

#include <chrono>
#include <cstddef>
#include <utility>

#include <boost/json/serialize.hpp>

#include "core/json_getters.hpp"
#include "core/sha256.hpp"
#include "services/file_lists/options.hpp"
#include "services/file_lists/shards.hpp"

namespace kadenza::services::folders {
namespace {

using core::Result;
using core::Task;

constexpr std::size_t kOptionsBytesMax = 32U << 10U, kErasedHashLength = 16;
/// A scan waits for this.
constexpr auto kShareTimeout = std::chrono::seconds(2);

std::string encode_options(const FolderSettings& settings) {
  boost::json::object options{{"encoding", settings.encoding},     {"guess", settings.guess},
                              {"companions", settings.companions}, {"disc_images", settings.disc_images},
                              {"all_files", settings.all_files},   {"removed", settings.removed}};
  if (settings.browsable) options["browsable"] = true;
  if (!settings.label.empty()) options["label"] = settings.label;
  auto without_lists = boost::json::serialize(options);
  boost::json::array erased(settings.erased_hashes.begin(), settings.erased_hashes.end());
  for (const std::string& path : settings.erased) erased.emplace_back(erased_path_hash(path));
  options["erased"] = std::move(erased);
  if (settings.shares_exclusions || settings.exclude.empty())
    options["exclude"] = boost::json::array(settings.exclude.begin(), settings.exclude.end());
  auto whole = boost::json::serialize(options);
  return whole.size() <= kOptionsBytesMax ? whole : without_lists;
}

}  // namespace

std::string erased_path_hash(std::string_view path) {
  return core::sha256(path).text().substr(0, kErasedHashLength);
}

Task<Result<void>> share_options(const Context& context, FolderSettings settings) {
  const auto name = file_lists::index_name(settings.id);
  const auto index = co_await context.documents.read(name, context.clock.now() + kShareTimeout);
  if (settings.browsable && !index) co_return std::unexpected(index.error());
  const auto current = index ? file_lists::encoded_options_in(index->document) : std::string();
  if (settings.browsable && !current.empty())
    settings.browsable = core::json_flag(file_lists::options_in(index->document), "browsable");
  const auto encoded = encode_options(settings);
  if (current == encoded) co_return Result<void>();
  file_lists::Fields fields;
  fields.emplace(file_lists::kOptionsField, encoded);
  co_return co_await file_lists::write_fields(context.documents, name, std::move(fields), context.deadline());
}

Task<Result<void>> set_browsable(const Context& context, std::string folder_id, bool browsable) {
  const auto name = file_lists::index_name(folder_id);
  KADENZA_CO_TRY(const auto index, co_await context.documents.read(name, context.deadline()));
  auto options = file_lists::options_in(index.document);
  if (!options.is_object() || core::json_flag(options, "browsable") == browsable) co_return Result<void>();
  options.get_object()["browsable"] = browsable;
  file_lists::Fields fields;
  fields.emplace(file_lists::kOptionsField, boost::json::serialize(options));
  co_return co_await file_lists::write_fields(context.documents, name, std::move(fields), context.deadline());
}

Task<Result<SharedOptions>> shared_options(const Context& context, std::string folder_id) {
  const auto name = file_lists::index_name(folder_id);
  KADENZA_CO_TRY(const auto index, co_await context.documents.read(name, context.deadline()));
  const auto options = file_lists::options_in(index.document);
  SharedOptions shared;
  shared.found = options.is_object();
  shared.has_exclusions = core::json_member(options, "exclude").is_array();
  FolderSettings& settings = shared.settings;
  settings.exclude = core::json_texts(options, "exclude");
  settings.erased_hashes = core::json_texts(options, "erased");
  settings.encoding = core::json_text(options, "encoding");
  settings.guess = core::json_flag(options, "guess", true);
  settings.companions = core::json_flag(options, "companions", true);
  settings.disc_images = core::json_flag(options, "disc_images", true);
  settings.all_files = core::json_flag(options, "all_files");
  settings.browsable = core::json_flag(options, "browsable");
  settings.label = core::json_text(options, "label");
  settings.removed = core::json_flag(options, "removed");
  co_return shared;
}

}  // namespace kadenza::services::folders
