// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/folder_metrics.hpp"

#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

namespace kadenza::views {

std::string folder_metrics(std::span<const FolderGauges> folders) {
  std::vector<prometheus::MetricFamily> families;
  const auto add = [&](const char* name, const char* help, auto member) {
    families.push_back({name, help, prometheus::MetricType::Gauge, {}});
    for (const FolderGauges& folder : folders) {
      auto& metric = families.back().metric.emplace_back();
      metric.label.push_back({"folder", folder.id});
      metric.gauge.value = static_cast<double>(folder.*member);
    }
  };
  add("kadenza_folder_offline", "1 if the library folder is missing or empty.", &FolderGauges::offline);
  add("kadenza_folder_backup_stuck", "1 if its backup cannot finish.", &FolderGauges::stuck);
  add("kadenza_folder_backup_pending_bytes", "Its bytes that no other node has.",
      &FolderGauges::pending_bytes);
  add("kadenza_folder_suspect_files", "Its files that seem damaged.", &FolderGauges::suspect_files);
  add("kadenza_folder_unreadable_paths", "Its files and directories that cannot be backed up.",
      &FolderGauges::unreadable);
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace kadenza::views
