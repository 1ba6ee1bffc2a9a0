// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/search_cost.hpp"

#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "distributed/search/hit_messages.hpp"
#include "sim/durations.hpp"
#include "sim/idle.hpp"
#include "sim/library_world.hpp"
#include "sim/quantile.hpp"

namespace kadenza::sim {

SearchCost measure_search(const SearchCostOptions& options) {
  using std::chrono::seconds;
  auto library = production_options(options.nodes);
  library.partial_indexes = true;
  LibraryWorld world(options.seed, library);
  fill_library(world, options.songs);
  world.form();
  world.run_for(seconds(120));

  const auto hosts = world.running();
  SearchCost cost{.options = options};
  for (const auto* host : hosts)
    cost.shards_per_node += static_cast<double>(host->running()->search().state().indexed) / options.nodes;

  static constexpr auto kPath = distributed::peers::MethodOf<v1::FindHitsRequest>::kPath;
  const auto nodes = std::make_shared<std::set<HostId>>();
  const auto traffic = [&] {
    const auto& all = world.peer_network().traffic();
    const auto found = all.find(kPath);
    return found == all.end() ? PeerNetwork::Traffic{} : found->second;
  };
  const auto before = traffic();
  std::vector<double> ms;
  std::uint64_t asked = 0;
  world.peer_network().observe(
      kPath, [nodes](HostId host, const std::string&, const std::string&) { nodes->insert(host); });
  while (ms.size() < options.searches) {
    const auto* const host = hosts[world.engine().random().below(hosts.size())];
    const auto done = ms.size();
    world.spawn([&, host]() -> core::Task<void> {
      const auto began = world.now();
      core::SearchRequest request;
      request.query = "song";
      const auto results = co_await host->running()->search().search(request, began + seconds(10));
      ms.push_back(1000 * in_seconds(world.now() - began));
      if (!results || results->partial) ++cost.partial;
    });
    while (ms.size() == done) world.run_for(seconds(1));
    asked += std::exchange(*nodes, {}).size();
  }
  const auto after = traffic();
  cost.nodes_asked = static_cast<double>(asked) / options.searches;
  cost.messages = 2 * static_cast<double>(after.calls - before.calls) / options.searches;
  cost.bytes = static_cast<double>(after.bytes - before.bytes) / options.searches;
  cost.ms_p50 = quantile(ms, 0.5);
  cost.ms_p99 = quantile(ms, 0.99);
  return cost;
}

std::string as_json(const SearchCost& cost) {
  return fmt::format(
      R"({{"seed":{},"nodes":{},"songs":{},"searches":{},"shards_per_node":{:.1f},"nodes_asked":{:.1f},)"
      R"("messages":{:.1f},"bytes":{:.0f},"ms_p50":{:.0f},"ms_p99":{:.0f},"partial":{}}})",
      cost.options.seed, cost.options.nodes, cost.options.songs, cost.options.searches, cost.shards_per_node,
      cost.nodes_asked, cost.messages, cost.bytes, cost.ms_p50, cost.ms_p99, cost.partial);
}

std::string as_text(const SearchCost& cost) {
  return fmt::format(
      "{} nodes with {:.1f} shards each, {} songs\n"
      "A search asks {:.1f} other nodes: {:.1f} messages, {:.0f} bytes, p50 {:.0f} ms, p99 {:.0f} ms.\n"
      "{} of {} searches were partial.",
      cost.options.nodes, cost.shards_per_node, cost.options.songs, cost.nodes_asked, cost.messages,
      cost.bytes, cost.ms_p50, cost.ms_p99, cost.partial, cost.options.searches);
}

}  // namespace kadenza::sim
