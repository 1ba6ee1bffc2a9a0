// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/analysis/shared_analysis.hpp"

#include <chrono>
#include <cmath>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "analysis.pb.h"
#include "distributed/messages/song_message.hpp"
#include "distributed/placement/partition.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/library/analysis/seek_table_store.hpp"

KADENZA_METHOD(kadenza::v1::AnalysisRequest, kadenza::v1::AnalysisReply, "/kadenza.v1.Analysis/Get");
KADENZA_METHOD(kadenza::v1::SoundRequest, kadenza::v1::SoundReply, "/kadenza.v1.Analysis/Sound");
KADENZA_METHOD(kadenza::v1::SeekTableRequest, kadenza::v1::SeekTableReply, "/kadenza.v1.Analysis/SeekTable");

namespace kadenza::distributed {
namespace {

constexpr std::chrono::seconds kAnalysisLookupTimeout{3};
constexpr std::chrono::seconds kAnalysisComputeTimeout{120};

std::optional<core::DerivedFacts> valid_facts(const v1::AnalysisReply& reply) {
  const auto& encoded = reply.facts();
  auto facts = services::catalogue::decode_facts(std::vector<std::uint8_t>(encoded.begin(), encoded.end()));
  if (!facts || facts->damaged) return std::nullopt;
  if (!facts->waveform.empty() && facts->waveform.size() != core::kWaveformPoints) return std::nullopt;
  const auto loudness = facts->loudness.value_or(core::Loudness());
  if (!std::isfinite(loudness.integrated_lufs + loudness.true_peak + loudness.range_lu)) return std::nullopt;
  return facts;
}

std::optional<core::SoundVector> valid_sound(const v1::SoundReply& reply) {
  const auto& bytes = reply.row().vector();
  if (!reply.has_row() || (!bytes.empty() && bytes.size() != core::kSoundBytes)) return std::nullopt;
  return core::SoundVector(bytes.begin(), bytes.end());
}

/// Asks the other nodes in turn; to `compute`, only those before this one.
template <class Request, class Reply, class T>
core::Task<std::optional<T>> first_result(const SharedAnalysis::Parts& parts,
                                          const std::vector<kademlia::Contact>& nodes, const Request& wanted,
                                          bool compute, std::optional<T> (*valid)(const Reply&)) {
  for (const auto& node : nodes) {
    const bool is_self = node.id == parts.directory.self().id;
    if (is_self && compute) break;
    if (is_self) continue;
    const core::Deadline deadline =
        parts.clock.now() + (compute ? kAnalysisComputeTimeout : kAnalysisLookupTimeout);
    const auto reply = co_await peers::call(parts.peers, node, wanted, deadline);
    if (!reply && reply.error().code == core::Errc::kCancelled) break;
    if (!reply) continue;
    if (auto result = valid(*reply)) co_return result;
  }
  co_return std::nullopt;
}

core::Task<core::Result<v1::AnalysisReply>> serve_analysis(services::library::Analyser& analyser,
                                                           v1::AnalysisRequest request) {
  services::library::Analyser::Request wanted;
  KADENZA_CO_TRY(wanted.song, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(wanted.audio, messages::id_from<core::Digest>(request.audio()));
  if (!request.recording().empty()) {
    KADENZA_CO_TRY(wanted.recording, messages::id_from<core::Digest>(request.recording()));
  }
  wanted.compute = request.compute();
  const auto facts = co_await analyser.serve(wanted);
  v1::AnalysisReply reply;
  if (facts) {
    const auto encoded = services::catalogue::encode_facts(*facts);
    reply.mutable_facts()->assign(encoded.begin(), encoded.end());
  }
  co_return reply;
}

core::Task<core::Result<v1::SoundReply>> serve_sound(services::library::Analyser& analyser,
                                                     v1::SoundRequest request) {
  v1::SoundReply reply;
  if (request.version() != core::kSoundVersion) co_return reply;
  std::optional<core::SongId> compute;
  if (!request.compute().empty()) {
    KADENZA_CO_TRY(compute, messages::id_from<core::SongId>(request.compute()));
  }
  const auto vector = co_await analyser.serve_sound(request.key(), compute);
  if (vector) reply.mutable_row()->mutable_vector()->assign(vector->begin(), vector->end());
  co_return reply;
}

core::Task<core::Result<v1::SeekTableReply>> serve_seek_table(services::library::Analyser& analyser,
                                                              v1::SeekTableRequest request,
                                                              core::Deadline deadline) {
  KADENZA_CO_TRY(const auto song, messages::id_from<core::SongId>(request.song()));
  KADENZA_CO_TRY(const auto audio, messages::id_from<core::Digest>(request.audio()));
  const auto table = co_await analyser.seek_tables().own(song, audio, deadline);
  if (!table && table.error().code != core::Errc::kUnsupportedMedia) co_return std::unexpected(table.error());
  v1::SeekTableReply reply;
  if (table) reply.mutable_table()->assign_range(table->encode());
  co_return reply;
}

core::Task<core::Result<std::string>> ask_for_seek_table(peers::Peers& peers, v1::SeekTableRequest request,
                                                         kademlia::Contact node, core::Deadline deadline) {
  KADENZA_CO_TRY(const auto reply, co_await peers::call(peers, node, std::move(request), deadline));
  co_return reply.table();
}

}  // namespace

core::Task<std::optional<core::SeekTable>> SharedAnalysis::seek_table(const core::Song& song,
                                                                      core::Deadline deadline) {
  v1::SeekTableRequest request;
  request.set_song(messages::bytes_of(song.id));
  request.set_audio(messages::bytes_of(song.audio));
  const auto encoded = co_await parts_.remote_songs.call_any(
      song.id, std::bind_front(ask_for_seek_table, std::ref(parts_.peers), request), deadline);
  if (!encoded) co_return std::nullopt;
  co_return core::SeekTable::decode(std::vector<std::uint8_t>(encoded->begin(), encoded->end()));
}

void SharedAnalysis::serve(peers::Handlers& handlers) {
  handlers.add<v1::SeekTableRequest>([this](const peers::Caller& caller, v1::SeekTableRequest wanted) {
    // Earlier than the caller, whose timeout would cancel the call before the work is put off.
    const core::Deadline deadline = parts_.clock.now() + (caller.deadline - parts_.clock.now()) / 4 * 3;
    return serve_seek_table(parts_.analyser, std::move(wanted), deadline);
  });
  handlers.add<v1::SoundRequest>([this](const peers::Caller&, v1::SoundRequest wanted) {
    return serve_sound(parts_.analyser, std::move(wanted));
  });
  handlers.add<v1::AnalysisRequest>([this](const peers::Caller&, v1::AnalysisRequest wanted) {
    return serve_analysis(parts_.analyser, std::move(wanted));
  });
}

core::Task<std::vector<kademlia::Contact>> SharedAnalysis::nodes_of(const core::Song& song) {
  const auto settings = parts_.settings();
  const auto partition = placement::partition_of(song.id, settings.partition_bits);
  const auto order = co_await parts_.directory.order(partition, parts_.clock.now() + kAnalysisLookupTimeout);
  std::vector<kademlia::Contact> nodes;
  for (const auto& candidate : order) {
    if (candidate.silent) continue;
    if (candidate.contact.id == song.source) {
      nodes.insert(nodes.begin(), candidate.contact);
    } else if (nodes.size() <= settings.replicas) {  // one more, whose place a new node may just have taken
      nodes.push_back(candidate.contact);
    }
  }
  co_return nodes;
}

core::Task<std::optional<core::DerivedFacts>> SharedAnalysis::request(const core::Song& song,
                                                                      std::optional<core::Digest> recording,
                                                                      bool compute) {
  v1::AnalysisRequest wanted;
  wanted.set_song(messages::bytes_of(song.id));
  wanted.set_audio(messages::bytes_of(song.audio));
  if (recording) wanted.set_recording(messages::bytes_of(*recording));
  wanted.set_compute(compute);
  const auto nodes = co_await nodes_of(song);
  co_return co_await first_result(parts_, nodes, wanted, compute, valid_facts);
}

core::Task<std::optional<core::DerivedFacts>> SharedAnalysis::delegate(const core::Song& song) {
  return request(song, std::nullopt, true);
}

core::Task<std::optional<core::DerivedFacts>> SharedAnalysis::find(const core::Song& song,
                                                                   std::optional<core::Digest> recording) {
  return request(song, recording, false);
}

core::Task<std::optional<core::SoundVector>> SharedAnalysis::sound(const core::Song& song) {
  v1::SoundRequest wanted;
  wanted.set_version(core::kSoundVersion);
  wanted.set_key(core::sound_key(song));
  const auto nodes = co_await nodes_of(song);
  auto known = co_await first_result(parts_, nodes, wanted, false, valid_sound);
  if (known) co_return known;
  wanted.set_compute(messages::bytes_of(song.id));
  co_return co_await first_result(parts_, nodes, wanted, true, valid_sound);
}

}  // namespace kadenza::distributed
