// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/idle.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include <fmt/format.h>

#include "core/identity.hpp"
#include "core/sha256.hpp"
#include "distributed/placement/order.hpp"
#include "distributed/placement/partition.hpp"
#include "sim/durations.hpp"
#include "sim/library_world.hpp"

namespace kadenza::sim {
namespace {

using namespace std::chrono_literals;

constexpr core::Duration kSettling = 4min;

}  // namespace

LibraryOptions production_options(std::uint32_t nodes) {
  LibraryOptions library;
  library.hosts = nodes;
  library.settings = {};
  library.grace = 15min;
  library.compare = 60s;
  library.promise = 1h;
  return library;
}

// All songs have the same few bytes, and nodes share what they have in memory: with a million songs it
// counts.
void fill_library(LibraryWorld& world, std::uint32_t songs) {
  const auto audio = std::make_shared<const std::vector<std::uint8_t>>(pretended_audio("", "", "", 0, 100));
  const auto digest = core::sha256(*audio);
  const auto settings = world.options().settings;
  std::vector<distributed::kademlia::Contact> members;
  for (const auto& host : world.hosts()) {
    members.push_back(host.contact);
  }
  for (std::uint32_t index = 0; index < songs; ++index) {
    auto record = std::make_shared<core::SongRecord>();
    auto& song = record->song;
    song.tags.title = fmt::format("Song {}", index);
    song.tags.artist = fmt::format("Artist {}", index / 10);
    song.id = core::song_id(song.tags.title, song.tags.artist, song.tags.album);
    song.size = audio->size();
    song.audio = digest;
    record->chunks = chunk_hashes(*audio);
    const std::shared_ptr<const core::Song> row(record, &song);
    for (auto& host : world.hosts()) host.rows.place(row);
    const auto partition = distributed::placement::partition_of(song.id, settings.partition_bits);
    auto order = distributed::placement::order(partition, members, settings.candidates);
    order.resize(std::min<std::size_t>(order.size(), settings.replicas));
    for (auto& host : world.hosts()) {
      if (std::ranges::find(order, host.id, &distributed::kademlia::Contact::id) != order.end()) {
        host.disk.place(record, audio);
      }
    }
  }
}

Idle measure_idle(const IdleOptions& options) {
  LibraryWorld world(options.seed, production_options(options.nodes));
  fill_library(world, options.songs);
  world.form();
  world.run_for(kSettling);
  const auto before = world.peer_network().traffic();
  const auto datagram_bytes = world.swarm().traffic().bytes;
  world.peer_network().forget_callees();
  world.run_for(1min);
  std::size_t callees = 0;
  for (const auto& host : world.hosts()) callees += world.peer_network().callees(host.address).size();
  world.run_for(options.lasting - 1min);
  Idle idle{.options = options};
  const double node_seconds = options.nodes * in_seconds(options.lasting);
  idle.datagram_bytes_per_second =
      static_cast<double>(world.swarm().traffic().bytes - datagram_bytes) / node_seconds;
  idle.callees = static_cast<double>(callees) / options.nodes;
  for (const auto& [path, now] : world.peer_network().traffic()) {
    const auto then = before.find(path);
    const auto since = then == before.end() ? PeerNetwork::Traffic{} : then->second;
    const Idle::Method method{static_cast<double>(now.calls - since.calls) / node_seconds,
                              static_cast<double>(now.bytes - since.bytes) / node_seconds};
    idle.all.calls_per_second += method.calls_per_second;
    idle.all.bytes_per_second += method.bytes_per_second;
    if (now.calls > since.calls) idle.methods[path] = method;
  }
  return idle;
}

std::string as_json(const Idle& idle) {
  std::string methods;
  for (const auto& [path, method] : idle.methods) {
    methods +=
        fmt::format(R"({}"{}":{{"calls_per_second":{:.3f},"bytes_per_second":{:.1f}}})",
                    methods.empty() ? "" : ",", path, method.calls_per_second, method.bytes_per_second);
  }
  return fmt::format(R"({{"seed":{},"nodes":{},"songs":{},"bytes_per_second":{:.1f},)"
                     R"("datagram_bytes_per_second":{:.1f},"callees":{:.1f},"methods":{{{}}}}})",
                     idle.options.seed, idle.options.nodes, idle.options.songs, idle.all.bytes_per_second,
                     idle.datagram_bytes_per_second, idle.callees, methods);
}

std::string as_text(const Idle& idle) {
  std::string out =
      fmt::format("{} nodes, {} songs, nothing happens\n{:<40}{:>10}{:>10}\n", idle.options.nodes,
                  idle.options.songs, "calls of one node", "a second", "bytes/s");
  const auto row = [&](const std::string& name, const Idle::Method& method) {
    out += fmt::format("{:<40}{:>10.2f}{:>10.0f}\n", name, method.calls_per_second, method.bytes_per_second);
  };
  for (const auto& [path, method] : idle.methods) row(path, method);
  row("all", idle.all);
  out += fmt::format("Kademlia: {:.0f} bytes/s with headers. Nodes called in a minute: {:.1f}.\n",
                     idle.datagram_bytes_per_second, idle.callees);
  return out;
}

}  // namespace kadenza::sim
