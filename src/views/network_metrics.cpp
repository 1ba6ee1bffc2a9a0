// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/network_metrics.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

namespace kadenza::views {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

ClientMetric gauge(double value, std::vector<ClientMetric::Label> labels = {}) {
  ClientMetric metric;
  metric.label = std::move(labels);
  metric.gauge.value = value;
  return metric;
}

ClientMetric counter(std::uint64_t value, std::vector<ClientMetric::Label> labels = {}) {
  ClientMetric metric;
  metric.label = std::move(labels);
  metric.counter.value = static_cast<double>(value);
  return metric;
}

double seconds(core::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

MetricFamily contacts(const core::NetworkSnapshot& snapshot) {
  static constexpr std::array<const char*, 4> kStates{"live", "suspected", "dead", "candidate"};
  std::array<unsigned, kStates.size()> counts{};
  for (const auto& bucket : snapshot.buckets) {
    for (const auto& contact : bucket.contacts) ++counts[static_cast<std::size_t>(contact.state)];
    counts.back() += static_cast<unsigned>(bucket.candidates.size());
  }
  MetricFamily family{"kadenza_network_contacts", "Nodes known, by state.", MetricType::Gauge, {}};
  for (std::size_t i = 0; i < kStates.size(); ++i)
    family.metric.push_back(gauge(counts[i], {{"state", kStates[i]}}));
  return family;
}

/// One family for each counter; those of dropped datagrams are one with the reason as label.
std::vector<MetricFamily> traffic(const core::NetworkSnapshot& snapshot) {
  constexpr std::string_view kDropped = "dropped_";
  std::vector<MetricFamily> families;
  MetricFamily dropped{"kadenza_network_dropped_total",
                       "Datagrams and messages dropped without a response, by reason.",
                       MetricType::Counter,
                       {}};
  for (const auto& [name, count] : snapshot.traffic) {
    if (name.starts_with(kDropped)) {
      dropped.metric.push_back(counter(count, {{"reason", name.substr(kDropped.size())}}));
    } else {
      families.push_back({"kadenza_network_" + name + "_total",
                          "Node-to-node network counter, since startup.",
                          MetricType::Counter,
                          {counter(count)}});
    }
  }
  families.push_back(std::move(dropped));
  return families;
}

MetricFamily refused(const core::NetworkSnapshot& snapshot) {
  MetricFamily family{"kadenza_rpc_refused_total",
                      "Connections between nodes that were refused, by reason.",
                      MetricType::Counter,
                      {}};
  for (const auto& [reason, count] : snapshot.refused)
    family.metric.push_back(counter(count, {{"reason", reason}}));
  return family;
}

void add_repair(std::vector<MetricFamily>& families, const core::RepairState& repair) {
  const auto shows = [&](const char* name, const char* help, double value) {
    families.push_back({name, help, MetricType::Gauge, {gauge(value)}});
  };
  const auto counts = [&](const char* name, const char* help, std::uint64_t value) {
    families.push_back({name, help, MetricType::Counter, {counter(value)}});
  };
  shows("kadenza_repair_songs", "Songs stored on this node.", static_cast<double>(repair.songs));
  shows("kadenza_repair_under_replicated_songs", "Under-replicated songs that this node is responsible for.",
        static_cast<double>(repair.under_replicated));
  shows("kadenza_repair_bytes_to_move", "Bytes of songs that this node has yet to copy.",
        static_cast<double>(repair.bytes_to_move));
  shows("kadenza_repair_surplus_songs", "Songs stored here that are assigned to other nodes.",
        static_cast<double>(repair.surplus));
  counts("kadenza_repair_songs_handed_over_total",
         "Song replicas dropped after handoff, once enough replicas had granted retention leases.",
         repair.handed_over);
  shows("kadenza_documents", "User documents stored on this node.",
        static_cast<double>(repair.documents.held));
  shows("kadenza_documents_surplus", "Documents stored here that are assigned to other nodes.",
        static_cast<double>(repair.documents.surplus));
  counts("kadenza_documents_merged_total", "Documents updated from other replicas.", repair.documents.merged);
  counts("kadenza_documents_handed_over_total",
         "Documents dropped after handoff, once enough replicas had granted retention leases.",
         repair.documents.handed_over);
  const auto departure = repair.departure.value_or(core::Departure{});
  shows("kadenza_drain_under_way", "1 while the node is draining.", repair.departure ? 1 : 0);
  shows("kadenza_drain_bytes_left",
        "Bytes of songs that do not yet have enough retention leases from other nodes.",
        static_cast<double>(departure.bytes - departure.safe_bytes));
  shows("kadenza_drain_homeless_songs", "Songs for which too few other nodes have free space.",
        static_cast<double>(departure.homeless_songs));
  shows("kadenza_scrub_progress", "Progress of the current scrub pass, 0 to 1.", repair.scrub_progress);
  counts("kadenza_repair_songs_copied_total", "Songs copied from other nodes.", repair.songs_copied);
  counts("kadenza_repair_bytes_copied_total", "Bytes of audio copied from other nodes.", repair.bytes_copied);
  counts("kadenza_repair_copies_failed_total", "Copies that failed and will be retried.",
         repair.copies_failed);
  counts("kadenza_scrub_bytes_total", "Bytes read and verified by the scrub.", repair.scrubbed_bytes);
  counts("kadenza_scrub_passes_total", "Scrub passes completed.", repair.scrub_passes);
  counts("kadenza_scrub_rotten_total", "Corrupt songs found on disk.", repair.rotten);
  counts("kadenza_scrub_healed_total", "Corrupt songs repaired from another replica.", repair.healed);
}

void add_search(std::vector<MetricFamily>& families, const core::SearchState& search) {
  const auto shows = [&](const char* name, const char* help, std::uint64_t value) {
    families.push_back({name, help, MetricType::Gauge, {gauge(static_cast<double>(value))}});
  };
  const auto counts = [&](const char* name, const char* help, std::uint64_t value) {
    families.push_back({name, help, MetricType::Counter, {counter(value)}});
  };
  shows("kadenza_search_shards", "Search shards that this node has indexed, of 256.", search.indexed);
  shows("kadenza_search_assigned_shards", "Search shards that this node should index.", search.assigned);
  shows("kadenza_search_index_songs", "Songs in the indexed shards.", search.songs);
  shows("kadenza_search_index_bytes", "Size of the search index on disk.", search.bytes);
  counts("kadenza_search_local_total", "Searches answered from this node's index alone.", search.local);
  counts("kadenza_search_distributed_total", "Searches that needed other nodes.", search.distributed);
  counts("kadenza_search_partial_total", "Searches with partial results.", search.partial);
  counts("kadenza_search_requests_total", "Search requests sent to other nodes.", search.requests);
  counts("kadenza_search_hedged_total", "Search requests sent because another was slow.", search.hedged);
  counts("kadenza_search_served_total", "Search requests answered for other nodes.", search.served);
}

MetricFamily round_trips(const core::RoundTrips& trips) {
  ClientMetric metric;
  metric.histogram.sample_count = trips.count;
  metric.histogram.sample_sum = seconds(trips.total);
  for (const auto& [bound, count] : trips.at_most) metric.histogram.bucket.push_back({count, seconds(bound)});
  metric.histogram.bucket.push_back({trips.count, std::numeric_limits<double>::infinity()});
  return {"kadenza_network_round_trip_seconds",
          "Round-trip time of requests to other nodes.",
          MetricType::Histogram,
          {std::move(metric)}};
}

}  // namespace

std::string metrics_text(const core::NetworkSnapshot& snapshot) {
  std::vector<MetricFamily> families = traffic(snapshot);
  families.push_back({"kadenza_network_estimated_nodes",
                      "Nodes in the network, this one included.",
                      MetricType::Gauge,
                      {gauge(snapshot.estimated_nodes)}});
  families.push_back({"kadenza_network_joined",
                      "1 when this node has joined the network and knows its closest peers.",
                      MetricType::Gauge,
                      {gauge(snapshot.joined ? 1 : 0)}});
  families.push_back({"kadenza_network_link_suspected",
                      "1 when no peer responds.",
                      MetricType::Gauge,
                      {gauge(snapshot.link_suspected ? 1 : 0)}});
  families.push_back({"kadenza_relay_bytes_total",
                      "Bytes relayed for other members.",
                      MetricType::Counter,
                      {counter(snapshot.connectivity.relayed_bytes)}});
  families.push_back(contacts(snapshot));
  families.push_back(refused(snapshot));
  add_repair(families, snapshot.repair);
  add_search(families, snapshot.search);
  families.push_back(round_trips(snapshot.round_trips));
  return prometheus::TextSerializer().Serialize(families);
}

std::string metrics_text(const core::DiskStatus& disk, const core::LibraryHealth* health) {
  MetricFamily states{"kadenza_disk_state", "1 for the state of the audio disk.", MetricType::Gauge, {}};
  for (const auto name : core::kDiskStateNames)
    states.metric.push_back(gauge(name == core::name_of(disk.state) ? 1 : 0, {{"state", std::string(name)}}));
  std::vector<MetricFamily> families{std::move(states)};
  const auto add = [&families](const char* name, const char* help, std::uint64_t value) {
    families.push_back({name, help, MetricType::Gauge, {gauge(static_cast<double>(value))}});
  };
  add("kadenza_disk_free_bytes", "Space left for songs.", disk.free_bytes);
  if (health != nullptr) {
    add("kadenza_health_lost_songs", "Songs of which no node has a copy.", health->lost.count);
    add("kadenza_health_unavailable_songs", "Songs without a readable copy on an online node.",
        health->unavailable.count);
    const auto storing =
        static_cast<std::uint32_t>(std::ranges::count_if(health->nodes, &core::NodeHealth::stores));
    add("kadenza_health_under_replicated_songs", "Songs with fewer copies than the cluster can keep.",
        health->with_fewer_copies(std::min(health->replicas, storing)));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace kadenza::views
