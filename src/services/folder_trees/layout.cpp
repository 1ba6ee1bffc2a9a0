// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/folder_trees/layout.hpp"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include <boost/endian/conversion.hpp>
#include <unicode/coll.h>
#include <unicode/normalizer2.h>
#include <unicode/unistr.h>

#include "core/check.hpp"
#include "core/sha256.hpp"
#include "rules/ingest/encoding.hpp"

namespace kadenza::services::folder_trees {

class LayoutBuilder::Writer {
 public:
  explicit Writer(std::string encoding) : encoding_(std::move(encoding)) {
    UErrorCode status = U_ZERO_ERROR;
    collator_.reset(icu::Collator::createInstance(icu::Locale::getRoot(), status));
    composer_ = icu::Normalizer2::getNFCInstance(status);
    KADENZA_CHECK(U_SUCCESS(status));
    collator_->setAttribute(UCOL_NUMERIC_COLLATION, UCOL_ON, status);
  }

  // NOLINTNEXTLINE(misc-no-recursion): at most kDepthMax deep
  void write(Node& node, const std::string& path, Layout::Directory directory) {
    for (const auto& file : sorted(node.files, true)) {
      const auto& songs = file.item->second;
      for (std::size_t i = 0; i < songs.size(); ++i)
        layout.entries.push_back(
            {songs[i], file.name, static_cast<std::uint16_t>(songs.size() > 1 ? i + 1 : 0)});
    }
    node.files.clear();
    const auto index = static_cast<std::uint32_t>(layout.directories.size());
    directory.own_end = static_cast<std::uint32_t>(layout.entries.size());
    layout.directories.push_back(std::move(directory));
    for (auto& child : sorted(node.directories, false)) {
      // From the bytes on disk, so that names which differ only in their normalization stay apart.
      const auto below = path + '/' + child.item->first;
      const auto hash = boost::endian::load_big_u64(core::sha256(below).bytes.data());
      write(child.item->second, below, {hash | 1U, std::move(child.name), index});
    }
  }

  Layout layout;

 private:
  template <class Item>
  struct Named {
    std::string name;
    std::vector<std::uint8_t> key;
    Item* item;
  };

  /// An extension does not count, so that "Intro.flac" comes before "Intro (live).flac".
  template <class Map>
  std::vector<Named<typename Map::value_type>> sorted(Map& items, bool have_extensions) const {
    std::vector<Named<typename Map::value_type>> named;
    named.reserve(items.size());
    for (auto& item : items) {
      UErrorCode status = U_ZERO_ERROR;
      auto text = icu::UnicodeString::fromUTF8(rules::ingest::utf8_name(item.first, encoding_));
      text = composer_->normalize(text, status);
      auto& one = named.emplace_back();
      one.item = &item;
      text.toUTF8String(one.name);
      if (const auto dot = text.lastIndexOf(u'.'); have_extensions && dot > 0) text.truncate(dot);
      one.key.resize(static_cast<std::size_t>(collator_->getSortKey(text, nullptr, 0)));
      collator_->getSortKey(text, one.key.data(), static_cast<std::int32_t>(one.key.size()));
    }
    std::ranges::stable_sort(named, {}, &Named<typename Map::value_type>::key);
    return named;
  }

  const std::string encoding_;
  std::unique_ptr<icu::Collator> collator_;
  const icu::Normalizer2* composer_ = nullptr;
};

void LayoutBuilder::add(const std::string& path, const rules::ingest::KnownFile& file) {
  // A key with a NUL is an earlier version.
  if (path.contains('\0') || std::cmp_greater(std::ranges::count(path, '/'), kDepthMax)) return;
  Node* node = &root_;
  std::string_view rest = path;
  for (auto slash = rest.find('/'); slash != std::string_view::npos; slash = rest.find('/')) {
    node = &node->directories[std::string(rest.substr(0, slash))];
    rest.remove_prefix(slash + 1);
  }
  const std::string name(rest);
  node->files.erase(name);
  if (file.deleted) return;
  for (const auto& identity : file.songs) node->files[name].push_back(identity.song);
}

Layout LayoutBuilder::finish(const std::string& encoding) && {
  Writer writer(rules::ingest::check_encoding(encoding) ? encoding : "");
  writer.write(root_, "", {});
  writer.layout.entries.shrink_to_fit();
  return std::move(writer.layout);
}

}  // namespace kadenza::services::folder_trees
