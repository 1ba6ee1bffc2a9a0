// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/scrobbling_metrics.hpp"

#include <cstdint>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

namespace kadenza::views {

std::string scrobbling_metrics(const core::Scrobbling& scrobbling) {
  using prometheus::MetricFamily;
  using prometheus::MetricType;
  MetricFamily waiting{"kadenza_scrobble_queue_plays", "Plays waiting on this node.", MetricType::Gauge, {}};
  MetricFamily plays{
      "kadenza_scrobble_plays_total", "Plays that left the queue, by outcome.", MetricType::Counter, {}};
  MetricFamily failed{
      "kadenza_scrobble_failed_requests_total", "Submissions that failed.", MetricType::Counter, {}};
  for (const auto service : core::kScrobbleServices) {
    const auto add = [service](MetricFamily& family, std::uint64_t value, const char* outcome) {
      auto& metric = family.metric.emplace_back();
      metric.label.push_back({"service", std::string(core::to_string(service))});
      if (outcome != nullptr) metric.label.push_back({"outcome", outcome});
      (family.type == MetricType::Gauge ? metric.gauge.value : metric.counter.value) =
          static_cast<double>(value);
    };
    const core::ScrobbleCounts counts = scrobbling.counts(service);
    add(waiting, counts.waiting, nullptr);
    add(plays, counts.sent, "sent");
    add(plays, counts.refused, "refused");
    add(plays, counts.dropped, "dropped");
    add(failed, counts.failed_requests, nullptr);
  }
  return prometheus::TextSerializer().Serialize({waiting, plays, failed});
}

}  // namespace kadenza::views
