// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/music_library.hpp"
#include "distributed/catch_up/catch_up_state.hpp"
#include "sim/memory_row_store.hpp"

namespace kadenza::sim {

/// The part of a library that personal data needs: songs by their id, from a node's rows. It knows no albums
/// or artists, and everything else fails. Single-threaded; its arguments outlive it.
class RowLibrary final : public core::MusicLibrary {
 public:
  template <class T>
  using Async = core::Task<core::Result<T>>;
  using Deadline = core::Deadline;

  RowLibrary(const MemoryRowStore& rows, const distributed::CatchUpState& catch_up)
      : rows_(rows), catch_up_(catch_up) {}

  Async<core::LookupResult> lookup(core::LookupRequest request, Deadline deadline) override {
    const auto is_unknown = [this](const core::SongId& id) { return !rows_.row(id); };
    if (std::ranges::any_of(request.songs, is_unknown)) {
      const auto has_rows = co_await catch_up_.await_rows(deadline);
      if (!has_rows && !request.best_effort) co_return std::unexpected(has_rows.error());
    }
    core::LookupResult found;
    for (const auto& id : request.songs) found.songs.push_back(visible(id));
    found.albums.resize(request.albums.size());
    found.artists.resize(request.artists.size());
    co_return found;
  }
  Async<core::Song> song(core::SongId id, Deadline) override {
    if (auto row = visible(id)) co_return std::move(*row);
    co_return core::fail(core::Errc::kNotFound, "there is no such song");
  }

  Async<std::unique_ptr<core::Upload>> start_upload(std::optional<std::uint64_t>, std::string,
                                                    Deadline) override {
    co_return missing();
  }
  Async<core::Song> find_uploaded(core::Digest, core::TagOverrides, Deadline) override {
    co_return missing();
  }
  Async<std::unique_ptr<core::AudioStream>> open(core::SongId, core::Digest, core::ByteRange,
                                                 Deadline) override {
    co_return missing();
  }
  Async<core::Image> artist_picture(core::ArtistId, std::uint32_t, Deadline) override { co_return missing(); }
  Async<core::Image> cover(core::SongId, std::uint32_t, Deadline) override { co_return missing(); }
  Async<std::string> lyrics(core::SongId, Deadline) override { co_return missing(); }
  Async<core::DerivedFacts> derived_facts(core::SongId, Deadline) override { co_return missing(); }
  Async<core::SearchResults> search(core::SearchRequest, Deadline) override { co_return missing(); }
  Async<core::Page<core::Song>> songs(core::SongListRequest, Deadline) override { co_return missing(); }
  Async<core::Page<core::Album>> albums(core::AlbumListRequest, Deadline) override { co_return missing(); }
  Async<core::AlbumDetail> album(core::AlbumId, Deadline) override { co_return missing(); }
  Async<core::Page<core::Artist>> artists(core::PageRequest, Deadline) override { co_return missing(); }
  Async<core::ArtistDetail> artist(core::ArtistId, Deadline) override { co_return missing(); }
  Async<core::Page<core::Genre>> genres(core::PageRequest, Deadline) override { co_return missing(); }
  Async<core::LibraryTotals> totals(Deadline) override { co_return missing(); }
  Async<core::SongChanges> song_changes(std::uint64_t, std::size_t, Deadline) override {
    co_return missing();
  }

 private:
  static std::unexpected<core::Error> missing() { return core::fail(core::Errc::kInternal, "not simulated"); }

  std::optional<core::Song> visible(const core::SongId& id) const {
    auto row = rows_.row(id);
    if (row && row->hidden()) row.reset();
    return row;
  }

  const MemoryRowStore& rows_;
  const distributed::CatchUpState& catch_up_;
};

}  // namespace kadenza::sim
