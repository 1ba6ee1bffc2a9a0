// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/streams.hpp"

#include <algorithm>
#include <utility>

namespace kadenza::services::search {
namespace {

class AnyOf final : public Stream {
 public:
  explicit AnyOf(std::vector<StreamPtr> streams) {
    for (auto& stream : streams) {
      const auto here = stream->seek(0);
      heads_.push_back({here, std::move(stream)});
    }
    std::ranges::make_heap(heads_, std::greater{}, &Head::here);
  }

  std::uint64_t size() const override {
    std::uint64_t sum = 0;
    for (const auto& head : heads_) sum += head.stream->size();
    return sum;
  }

  std::uint64_t seek(std::uint64_t document) override {
    while (heads_.front().here < document) {
      std::ranges::pop_heap(heads_, std::greater{}, &Head::here);
      heads_.back().here = heads_.back().stream->seek(document);
      std::ranges::push_heap(heads_, std::greater{}, &Head::here);
    }
    return heads_.front().here;
  }

 private:
  struct Head {
    std::uint64_t here;
    StreamPtr stream;
  };
  std::vector<Head> heads_;  // a heap, the smallest id first
};

class AllOf final : public Stream {
 public:
  AllOf(std::vector<StreamPtr> streams, std::uint64_t rejections_max)
      : streams_(std::move(streams)), rejections_left_(rejections_max) {
    std::ranges::sort(streams_, {}, &Stream::size);
  }

  /// The shortest leads: however long the others are, they are only asked for what it has.
  std::uint64_t seek(std::uint64_t document) override {
    if (rejections_left_ == 0) return kEnd;
    document = streams_.front()->seek(document);
    for (std::size_t i = 1; i < streams_.size() && document != kEnd;) {
      const auto here = streams_[i]->seek(document);
      if (here == document) {
        ++i;
      } else {
        if (here == kEnd || --rejections_left_ == 0) return kEnd;
        document = streams_.front()->seek(here);
        i = 1;
      }
    }
    return document;
  }

  std::uint64_t size() const override { return streams_.front()->size(); }

 private:
  std::vector<StreamPtr> streams_;
  std::uint64_t rejections_left_;
};

class Without final : public Stream {
 public:
  Without(StreamPtr stream, std::function<StreamPtr()> excluded)
      : stream_(std::move(stream)), make_excluded_(std::move(excluded)) {}

  std::uint64_t seek(std::uint64_t document) override {
    while (true) {
      const auto here = stream_->seek(document);
      if (here == kEnd || !is_excluded(here)) return here;
      document = here + 1;
    }
  }

  std::uint64_t size() const override { return stream_->size(); }

 private:
  bool is_excluded(std::uint64_t document) {
    if (make_excluded_) excluded_ = std::exchange(make_excluded_, nullptr)();
    return excluded_ && excluded_->seek(document) == document;
  }

  StreamPtr stream_;
  std::function<StreamPtr()> make_excluded_;
  StreamPtr excluded_;
};

}  // namespace

StreamPtr any_of(std::vector<StreamPtr> streams) {
  std::erase(streams, nullptr);
  if (streams.empty()) return nullptr;
  if (streams.size() == 1) return std::move(streams.front());
  return std::make_unique<AnyOf>(std::move(streams));
}

StreamPtr all_of(std::vector<StreamPtr> streams, std::uint64_t rejections_max) {
  if (streams.empty() || std::ranges::count(streams, StreamPtr()) > 0) return nullptr;
  if (streams.size() == 1) return std::move(streams.front());
  return std::make_unique<AllOf>(std::move(streams), rejections_max);
}

StreamPtr without(StreamPtr stream, std::function<StreamPtr()> excluded) {
  if (!stream) return nullptr;
  return std::make_unique<Without>(std::move(stream), std::move(excluded));
}

}  // namespace kadenza::services::search
