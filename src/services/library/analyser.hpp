// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include <boost/asio/any_io_executor.hpp>

#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/song.hpp"
#include "core/sound.hpp"
#include "core/task.hpp"
#include "services/blobs/disk_file.hpp"
#include "services/blobs/reference_store.hpp"

namespace kadenza::services::catalogue {
class Database;
class RecordStore;
}  // namespace kadenza::services::catalogue
namespace kadenza::services::media {
class MediaService;
struct Probe;
}  // namespace kadenza::services::media

namespace kadenza::services::library {

class AnalysisPeers;
class SeekTableStore;
class SoundStore;

/// Works through the songs without derived facts (loudness, waveform, damage), one after the other and
/// oldest first, for as long as the node runs. The queue is in the database, so a restart goes on with it.
/// Songs that arrive, uploaded or copied from other nodes, have the processor first: it begins none until
/// nothing has arrived for half a second, or after ten seconds when they never cease.
/// It decodes only a recording that neither its cache nor another node has a result for.
/// At start it self-tests the media sandbox. Once per run, with the queue empty, it analyses the songs marked
/// damaged again: the file may have been repaired, and older versions stored host failures as damage. The
/// same pass adds the sound vectors that are missing, which never marks a song as damaged. All members are
/// thread-safe; the work runs on a strand of `io`, its disk access on `blocking`.
class Analyser {
 public:
  struct Parts {
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
    catalogue::Database& database;
    catalogue::RecordStore& records;
    std::function<core::Result<blobs::DiskFile>(const core::Digest&)> open_audio;  ///< blocks
    media::MediaService& media;
    std::filesystem::path cache;
  };
  struct Request {
    core::SongId song;
    core::Digest audio;
    std::optional<core::Digest> recording;  ///< a recording_key()
    bool compute = false;                   ///< analyse the file now if there is no result
  };

  explicit Analyser(Parts parts);
  ~Analyser();

  void start();
  /// `peers` must live until stop() and all calls of serve() have ended.
  void share_with(AnalysisPeers& peers) noexcept;
  /// The result for another node. None for a damaged file, since the damage may be this copy's alone.
  core::Task<std::optional<core::DerivedFacts>> serve(Request request);
  /// Likewise for the sound vector. With `compute`, it decodes that song if it has to.
  core::Task<std::optional<core::SoundVector>> serve_sound(core::SoundKey key,
                                                           std::optional<core::SongId> compute);
  SoundStore& sounds();
  /// A new song gets its table with its analysis.
  SeekTableStore& seek_tables();
  /// New songs are waiting.
  void notify();
  /// Whether nothing is queued, apart from songs that wait for a retry.
  core::Task<bool> is_idle();
  /// Saves the analysis from probing this version of a file again. Blocks.
  void note_probe(const core::Digest& audio, const blobs::ReferenceStore::OpenFile& opened,
                  const media::Probe& probe);
  /// A part of a song came in, or went to another node. Costs next to nothing.
  void note_arrival() noexcept;
  /// Cancels the analysis under way and answers when nothing runs any more.
  core::Task<void> stop();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace kadenza::services::library
