// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/holds.hpp"
#include "core/random.hpp"
#include "core/sha256.hpp"
#include "core/song_editor.hpp"
#include "core/system_timers.hpp"
#include "services/folders/folder_service.hpp"
#include "services/library/row_store.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "support/fake_library.hpp"
#include "support/local_library.hpp"

namespace kadenza::services::folders {

/// An MP3 file. Those with the same `seed` have the same audio.
struct Tune {
  std::uint64_t seed = 0;
  std::string title = {}, artist = "Ana", album = {};
  int track = 0;
  std::map<std::string, std::string> frames = {};  ///< further text frames, such as "TDRC" or "TCON"

  Tune with(const std::string& frame, std::string text) const {
    auto changed = *this;
    changed.frames[frame] = std::move(text);
    return changed;
  }

  std::string bytes() const { return tag() + audio(); }

 private:
  static std::string syncsafe(std::size_t value) {
    std::string out;
    for (const unsigned shift : {21U, 14U, 7U, 0U}) out += static_cast<char>(value >> shift & 0x7FU);
    return out;
  }

  std::string tag() const {
    auto all = frames;
    all.insert({{"TIT2", title}, {"TPE1", artist}, {"TALB", album}});
    if (track > 0) all.emplace("TRCK", std::to_string(track));
    std::string body;
    for (const auto& [id, text] : all) {
      if (!text.empty()) body.append(id).append(syncsafe(text.size() + 1)).append("\0\0\3", 3).append(text);
    }
    return std::string("ID3\4\0\0", 6) + syncsafe(body.size()) + body;
  }

  /// A second of silent frames at 128 kbit/s. Their ancillary data tells the recordings apart.
  std::string audio() const {
    constexpr std::size_t kFrames = 39, kFrameBytes = 417, kSideInfoBytes = 32;
    core::SeededRandom random(seed);
    std::string out;
    while (out.size() < kFrames * kFrameBytes) {
      out.append("\xFF\xFB\x90\x00", 4).append(kSideInfoBytes, '\0');
      while (out.size() % kFrameBytes != 0) out += static_cast<char>(random.next() & 0x7FU);
    }
    return out;
  }
};

/// The time that folders see. It stands still, so they scan only on request and no scan that inotify causes
/// takes a test's changes away from the scan that it looks at.
class FolderTime final : public core::Clock, public core::Timers {
 public:
  core::Instant now() const noexcept override { return now_; }
  /// Ahead of the files' change times, so that no scan waits for them to settle.
  core::WallTime wall_now() const noexcept override { return system_.wall_now() + std::chrono::minutes(1); }
  core::Task<void> sleep_until(core::Instant when) override {
    return timers_.sleep_until(system_.now() + (when - now()));
  }

  void advance(core::Duration time) { now_ = now() + time; }

 private:
  core::SystemClock system_;
  core::SystemTimers timers_;
  /// Ahead of the library's clock, by which deadlines expire.
  std::atomic<core::Instant> now_ = system_.now() + std::chrono::days(1);
};

/// The folders of a standalone node, wired as in src/app. Relative paths are below `music_`, which is also
/// the default folder. The accounts are those of FakeAccounts. A step that fails unexpectedly ends the test.
class FolderFixture : public testing::LocalLibraryTest<core::SystemClock> {
 protected:
  using Path = std::filesystem::path;
  using Names = std::vector<std::string>;
  /// Without the zeros.
  using Counts = std::map<std::string, std::uint64_t>;
  static constexpr core::Deadline kNoDeadline = core::Deadline::max();

  FolderFixture() { start(); }
  ~FolderFixture() override { stop(); }

  template <class T>
  T must(core::Task<core::Result<T>> task) {
    auto result = await(std::move(task));
    if (!result) throw std::runtime_error(result.error().detail);
    return *std::move(result);
  }

  // ---- the node

  /// `configured`: the setting serve.folder.
  void start(const std::vector<Path>& configured = {}) {
    library::LocalLibrary::Options options;
    options.are_folders_held = [this] { return folders_held_.load(); };
    open(std::move(options));
    store_.emplace(library_->documents(), clock_, ++writer_);
    listeners_.emplace(listeners::StoredListeners::Dependencies{*store_, *library_, clock_, random_, {}});
    Context context{.library = *library_,
                    .referenced_songs = library_->referenced_songs(),
                    .media = library_->ingest(),
                    .documents = *store_,
                    .listeners = *listeners_,
                    .accounts = accounts_,
                    .clock = time_,
                    .timers = time_,
                    .strand = io_.get_executor(),
                    .blocking = blocking_.get_executor(),
                    .disk = blocking_.get_executor(),
                    .directory = folder_.path() / "folders",
                    .private_directories = {std::filesystem::canonical(folder_.path())},
                    .node = "node",
                    .scan_every = std::nullopt,
                    .users = [this] { return Names{admin_.key()}; },
                    .evict = [this](const core::Song& row) { evicted_.insert(row.audio); },
                    .first_admin = [this] { return admin_.key(); }};
    context.read_majority = read_majority_;
    service_ = FolderService::open(std::move(context), configured).value();
    service_->start();
  }
  void stop() {
    if (service_) await(service_->stop());
    service_.reset();
    listeners_.reset();
    store_.reset();
    close();
  }
  void restart(const std::vector<Path>& configured = {}) {
    stop();
    start(configured);
  }
  void run_until(const std::function<bool()>& condition) {
    const auto hung = clock_.now() + std::chrono::minutes(1);
    while (!condition()) {
      if (clock_.now() > hung) throw std::runtime_error("the condition never held");
      io_.restart();
      io_.run_one_for(std::chrono::milliseconds(100));
    }
  }

  // ---- files

  /// In the same inode, as taggers do.
  void write(const Path& path, std::string_view bytes) const {
    std::filesystem::create_directories((music_ / path).parent_path());
    std::ofstream(music_ / path, std::ios::binary) << bytes;
  }
  void write(const Path& path, const Tune& tune) const { write(path, tune.bytes()); }
  /// Writes "DIRECTORY/01.mp3" with the title "ALBUM 1", and so on. Every tune has new audio.
  std::vector<Tune> write_album(const Path& directory, const std::string& album, int tracks = 2) {
    std::vector<Tune> tunes;
    for (int track = 1; track <= tracks; ++track) {
      tunes.push_back({++last_seed_, fmt::format("{} {}", album, track), "Ana", album, track});
      write(directory / fmt::format("{:02}.mp3", track), tunes.back());
    }
    return tunes;
  }
  void move(const Path& from, const Path& to) const {
    std::filesystem::create_directories((music_ / to).parent_path());
    std::filesystem::rename(music_ / from, music_ / to);
  }
  void erase(const Path& path) const { ASSERT_GT(std::filesystem::remove_all(music_ / path), 0U); }
  std::string read(const Path& path) const {
    std::ifstream file(music_ / path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  // ---- folders

  Folder& folder(const Path& root = {}) { return *service_->select(or_default(root)).value().front(); }
  /// These two return the counts of their scan.
  Counts add(AddRequest request = {}) {
    request.path = or_default(request.path);
    const auto added = must(service_->add(std::move(request)));
    return finish_scan(*added);
  }
  Counts scan(const Path& root = {}, bool full = false) {
    folder(root).request_scan(full, false);
    return finish_scan(folder(root));
  }
  Counts finish_scan(Folder& scanning) {
    run_until([&] { return scanning.progress().completed == scanning.progress().requested; });
    const auto counts = scanning.progress().completed_counts;
    return without_zeros({{"added", counts.added},
                          {"existing", counts.existing},
                          {"updated", counts.updated},
                          {"moved", counts.moved},
                          {"deleted", counts.deleted},
                          {"refused", counts.refused},
                          {"suspect", counts.suspect},
                          {"unsettled", counts.unsettled}});
  }
  struct PruneOptions {
    bool all = false, dry_run = false;
  };
  Pruned prune(PruneOptions options, const Path& root = {}) {
    return must(service_->prune(or_default(root), options.all, options.dry_run));
  }
  std::size_t accept(const std::string& path) {
    return must(service_->accept(music_, {.scope = {path}})).paths.size();
  }
  Pruned prune() { return prune(PruneOptions()); }
  /// Files by the names of docs/guides/folder-backup.md.
  Counts coverage(const Path& root = {}) {
    const auto found = must(folder(root).coverage(false));
    Counts counts;
    for (std::size_t i = 0; i < kCoverageNames.size(); ++i)
      counts.emplace(kCoverageNames[i], found.counts[i].files);
    return without_zeros(std::move(counts));
  }
  std::map<std::string, FileCoverage> files(const Path& root = {}) {
    const auto found = must(folder(root).coverage(true));
    std::map<std::string, FileCoverage> by_path;
    for (const auto& file : found.files) by_path.emplace(file.path, file.state);
    return by_path;
  }
  using Files = std::multiset<core::Digest>;

  static core::Digest hash(const Tune& tune) { return core::sha256(tune.bytes()); }
  /// Until the folder's active holds are on exactly these files.
  void await_holds(const Files& expected) {
    const auto query = catalogue::RowQuery::of(catalogue::RowQuery::By::kFolderHolds,
                                               core::sha256(folder().state().settings.id));
    run_until([&] {
      Files held;
      for (const auto& hold : must(library_->rows().find(query))) {
        if (core::is_active_hold(hold)) held.insert(hold.audio);
      }
      return held == expected;
    });
  }
  const rules::ingest::KnownFile& entry(const std::string& path) {
    return folder().state().list->known().files().at(path);
  }
  /// The present files of the list.
  Names listed() {
    must(folder().state().list.load());
    Names paths;
    for (const auto& [path, file] : folder().state().list->known().files()) {
      if (!file.deleted) paths.push_back(path);
    }
    return paths;
  }

  // ---- the library

  /// By title.
  std::vector<core::Song> songs() {
    core::SongListRequest request;
    request.order = core::SongListRequest::Order::kTitle;
    request.page.limit = core::kPageLimitMax;
    return must(library_->songs(request, kNoDeadline)).items;
  }
  core::Song song(const std::string& title) {
    for (const auto& one : songs()) {
      if (one.tags.title == title) return one;
    }
    throw std::runtime_error("no song is called " + title);
  }
  static Names titles_of(const std::vector<core::Song>& some) {
    Names names(some.size());
    std::ranges::transform(some, names.begin(), [](const core::Song& one) { return one.tags.title; });
    return names;
  }
  Names titles() { return titles_of(songs()); }
  Names missing() {
    auto all = songs();
    std::erase_if(all, [](const core::Song& one) { return !one.missing; });
    return titles_of(all);
  }
  /// Whether the song's audio can be read and is exactly this file.
  bool plays(const std::string& title, const Tune& tune) {
    const auto found = song(title);
    const auto heard =
        await(read_backup(service_->context(), found.id, found.audio, core::ByteRange{0, found.size}));
    return heard && std::string(heard->begin(), heard->end()) == tune.bytes();
  }
  core::Song upload(const Tune& tune, const std::string& user = "admin") {
    const auto text = tune.bytes();
    const std::vector<std::uint8_t> bytes(text.begin(), text.end());
    const auto started = must(library_->start_upload(bytes.size(), user, kNoDeadline));
    must(started->write(bytes, kNoDeadline));
    return must(started->finish({}, kNoDeadline)).song;
  }
  void correct(const std::string& title, core::TagValues values) {
    core::Correction correction{song(title).id, core::Correction::SetTags{std::move(values)}, admin_};
    must(library_->editor()->correct(std::move(correction), kNoDeadline));
  }
  /// The admin's: the titles in each.
  std::multimap<std::string, Names> playlists() {
    std::multimap<std::string, Names> by_name;
    for (const auto& info : must(listeners_->playlists(admin_, kNoDeadline))) {
      auto& names = by_name.emplace(info.name, Names())->second;
      for (const auto& entry : must(listeners_->playlist(admin_, info.id, kNoDeadline)).entries)
        names.push_back(entry.song.tags.title);
    }
    return by_name;
  }

  const core::Principal admin_{"admin", core::Role::kAdmin};
  const testing::TemporaryFolder home_;
  const Path music_ = home_.path() / "Music";
  std::atomic<bool> folders_held_ = true;  ///< nothing expires while it is false
  std::set<core::Digest> evicted_;
  decltype(Context::read_majority) read_majority_;  ///< for the next start()
  FolderTime time_;
  testing::FakeAccounts accounts_;
  core::SeededRandom random_{1};
  std::optional<listeners::LocalStore> store_;
  std::optional<listeners::StoredListeners> listeners_;
  std::unique_ptr<FolderService> service_;

 private:
  std::string or_default(const Path& root) const { return root.empty() ? music_ : root; }
  static Counts without_zeros(Counts counts) {
    std::erase_if(counts, [](const auto& count) { return count.second == 0; });
    return counts;
  }

  crdt::Writer writer_ = 0;
  std::uint64_t last_seed_ = 0;
};

}  // namespace kadenza::services::folders
