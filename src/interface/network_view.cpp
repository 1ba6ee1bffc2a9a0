// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/network_view.hpp"

#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "core/json_getters.hpp"
#include "core/network.hpp"
#include "interface/i18n.hpp"
#include "interface/json_count.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"

namespace kadenza::interface {
namespace {

constexpr std::size_t kShortId = 10;  ///< letters that tell the nodes of one network apart

std::string milliseconds(const std::optional<double>& value) {
  if (!value) return "–";
  return *value < 10 ? fmt::format("{:.2f} ms", *value) : fmt::format("{:.0f} ms", *value);
}

std::string ago(const std::optional<double>& value) {
  if (!value) return "";
  if (*value < 1000) return tr("just now");
  return trf("{} ago", format_duration(static_cast<std::size_t>(*value / 1000)));
}

/// A state of the server's, in the person's language as far as it is known here.
std::string state_text(const std::string& state) {
  if (state == "live") return tr("live");
  if (state == "suspected") return tr("suspected");
  if (state == "dead") return tr("dead");
  if (state == "candidate") return tr("candidate");
  if (state == "answered") return tr("answered");
  if (state == "late") return tr("late");
  if (state == "failed") return tr("no answer");
  if (state == "not_needed") return tr("not needed");
  return printable(state);
}

std::string short_id(const std::string& id) {
  return printable(id.substr(0, kShortId));
}

/// Of the members, by id.
using NodeNames = std::map<std::string, std::string>;

std::string node_name(const NodeNames& names, const std::string& id) {
  const auto found = names.find(id);
  return found == names.end() ? short_id(id) : found->second;
}

std::string reachability_text(const boost::json::value& own, const NodeNames& names) {
  const std::string reachability = text_of(own, "reachability");
  if (reachability == "reachable") return tr("yes");
  std::string relays;
  for (const auto& relay : list_of(own, "relays")) {
    if (relay.is_string())
      relays += (relays.empty() ? "" : ", ") + node_name(names, relay.get_string().c_str());
  }
  if (!relays.empty()) return trf("through relays: {}", relays);
  return reachability == "unreachable" ? tr("no, and no member of the cluster is reachable to relay for it")
                                       : tr("not tested yet");
}

void add_connectivity(Table& table, const boost::json::object& answer, const NodeNames& names) {
  const auto* own = answer.if_contains("connectivity");
  if (own == nullptr || !own->is_object()) return;
  table.add({{tr("reachable")}, {reachability_text(*own, names)}});
  const auto* mapping = own->get_object().if_contains("port_mapping");
  const std::string state = mapping != nullptr ? text_of(*mapping, "state") : "";
  if (state == "mapped") {
    table.add({{tr("port mapping")},
               {fmt::format("{} ({})", text_of(*mapping, "address"), text_of(*mapping, "protocol"))}});
  } else if (state == "failed") {
    table.add({{tr("port mapping")}, {trf("none ({})", text_of(*mapping, "error"))}});
  }
}

std::string path_text(const boost::json::value& node, const NodeNames& names) {
  if (core::json_flag(node, "self")) return tr("this node");
  const std::string path = text_of(node, "path");
  if (path == "direct") return tr("direct");
  if (path == "relayed") return trf("relayed through {}", node_name(names, text_of(node, "relay")));
  const std::string error = text_of(node, "path_error");
  return error.empty() ? tr("not connected") : error;
}

std::string search_share(const boost::json::value& node, const boost::json::value& search) {
  const auto indexed = count_of(node, "search_shards");
  const auto shards = count_of(search, "shards").value_or(0);
  return indexed && shards > 0 ? trf("indexes {} %", (100 * *indexed + shards / 2) / shards) : "";
}

void print_search_index(Console& console, const boost::json::value& search) {
  const auto count = [&](std::string_view key) { return count_of(search, key).value_or(0); };
  if (count("shards") == 0) return;
  console.out << styled(console, Style::kBold, tr("Search index")) << '\n';
  Table table({false, false});
  const auto row = [&](const char* name, std::string text) { table.add({{name}, {std::move(text)}}); };
  row(tr("indexed"), trf("{} of {} shards, {} songs, {}", count("indexed"), count("shards"), count("songs"),
                         format_bytes(static_cast<double>(count("bytes")))));
  if (core::json_flag(search, "building")) row(tr("building"), trf("{} shards assigned", count("assigned")));
  row(tr("searches"),
      trf("{} local, {} across nodes, {} partial", count("local"), count("distributed"), count("partial")));
  table.print(console, Table::kGap);
}

void print_members(Console& console, const boost::json::array& nodes, const NodeNames& names,
                   const boost::json::value& search) {
  if (nodes.empty()) return;
  console.out << styled(console, Style::kBold, tr("Members")) << '\n';
  Table table({false, false, false, false, false});
  for (const auto& node : nodes) {
    table.add({{text_of(node, "name")},
               {short_id(text_of(node, "id"))},
               {core::json_flag(node, "healthy") ? tr("online") : tr("offline")},
               {path_text(node, names)},
               {search_share(node, search)}});
  }
  table.print(console, Table::kGap);
}

unsigned bits_in_common(const std::string& one, const std::string& other) {
  const auto first = core::NodeId::parse(one), second = core::NodeId::parse(other);
  return first && second ? core::shared_bits(*first, *second) : 0;
}

std::string shared_bits_text(std::uint64_t bits) {
  return fmt::format(fmt::runtime(trn("{} shared bit", "{} shared bits", bits)), bits);
}

void print_contacts(Console& console, const middleware::NetworkBucketInfo& bucket, const std::string& self,
                    const NodeNames& names) {
  const auto bits = [&self](const auto& contact) { return bits_in_common(contact.id, self); };
  Table table(std::vector<bool>(7, false));
  for (auto contacts : {bucket.contacts, bucket.candidates}) {
    std::ranges::stable_sort(contacts, {}, bits);
    for (const auto& contact : contacts) {
      table.add({{printable(contact.id)},
                 {printable(contact.endpoint)},
                 {state_text(contact.state)},
                 {milliseconds(contact.round_trip_ms)},
                 {ago(contact.heard_ago_ms)},
                 {shared_bits_text(bits(contact))},
                 {names.contains(contact.id) ? names.at(contact.id) : ""}});
    }
  }
  table.print(console, Table::kGap);
}

void print_buckets(Console& console, const middleware::NetworkAnswer& answer, const NodeNames& names) {
  for (const auto& bucket : answer.buckets) {
    if (bucket.contacts.empty() && bucket.candidates.empty()) continue;
    const auto title = &bucket == &answer.buckets.back()
                           ? trf("Bucket {0}: {0} or more shared bits (not split yet)", bucket.shared_bits)
                           : trf("Bucket {}: {}", bucket.shared_bits, shared_bits_text(bucket.shared_bits));
    console.out << styled(console, Style::kBold, title) << '\n';
    print_contacts(console, bucket, answer.self, names);
  }
}

void print_traffic(Console& console, const middleware::NetworkAnswer& answer) {
  std::map<std::string, std::uint64_t> count(answer.traffic.begin(), answer.traffic.end());
  console.out << styled(console, Style::kBold, tr("Traffic since the start")) << '\n';
  Table table({false, false});
  const auto row = [&](const char* name, std::string text) { table.add({{name}, {std::move(text)}}); };
  row(tr("received"),
      trf("{} datagrams, {}", count["datagrams_in"], format_bytes(static_cast<double>(count["bytes_in"]))));
  row(tr("sent"),
      trf("{} datagrams, {}", count["datagrams_out"], format_bytes(static_cast<double>(count["bytes_out"]))));
  row(tr("requests"), trf("{} sent, {} unanswered, {} received", count["requests_sent"],
                          count["requests_failed"], count["requests_received"]));
  row(tr("lookups"), trf("{} started, {} finished", count["lookups_started"], count["lookups_finished"]));
  constexpr std::string_view kDropped = "dropped_";
  for (const auto& [name, dropped] : count) {
    if (name.starts_with(kDropped) && dropped > 0) {
      std::string reason = name.substr(kDropped.size());
      std::ranges::replace(reason, '_', ' ');
      row(tr("dropped"), fmt::format("{} ({})", dropped, printable(reason)));
    }
  }
  table.print(console, Table::kGap);
}

void print_repair(Console& console, const middleware::RepairInfo& repair) {
  console.out << styled(console, Style::kBold, tr("Repair")) << '\n';
  Table table({false, false});
  const auto row = [&](const char* name, std::string text) { table.add({{name}, {std::move(text)}}); };
  row(tr("songs stored"), std::to_string(repair.songs));
  row(tr("under-replicated"), fmt::format(fmt::runtime(trn("{} song", "{} songs", repair.under_replicated)),
                                          repair.under_replicated));
  auto left = format_bytes(static_cast<double>(repair.bytes_to_move));
  if (repair.time_left_ms) {
    left = trf("{}, about {} left", left,
               format_duration(static_cast<std::size_t>(std::ceil(*repair.time_left_ms / 1000))));
  }
  row(tr("to be copied"), std::move(left));
  row(tr("copied"), trf("{} songs, {}; {} attempts failed", repair.songs_copied,
                        format_bytes(static_cast<double>(repair.bytes_copied)), repair.copies_failed));
  row(tr("surplus"), trf("{} songs; {} handed off", repair.surplus, repair.handed_over));
  row(tr("documents"), trf("{} held; {} brought up to date, {} handed off", repair.documents,
                           repair.documents_merged, repair.documents_handed_over));
  if (repair.departure) {
    row(tr("leaving"),
        trf("{} of {} songs are replicated elsewhere; there is no space for {}", repair.departure->safe_songs,
            repair.departure->songs, repair.departure->homeless_songs));
  }
  row(tr("scrubbing"), trf("{} % of pass {}", static_cast<int>(100 * repair.scrub_progress),
                           repair.scrub_passes + (repair.scrub_progress < 1 ? 1 : 0)));
  row(tr("corrupt"), trf("{} songs, {} repaired", repair.rotten, repair.healed));
  table.print(console, Table::kGap);
}

void print_trace(Console& console, const middleware::LookupAnswer& answer, const std::string& target,
                 const NodeNames& names) {
  console.out << styled(console, Style::kBold, trf("Lookup of {}", printable(target))) << '\n';
  Table way({false, false, false, false, false, false, false});
  way.add({{tr("hop")},
           {tr("node")},
           {tr("address")},
           {tr("shared bits")},
           {tr("sent after")},
           {tr("round trip")},
           {tr("referred by")}});
  for (const auto& hop : answer.hops) {
    way.add({{std::to_string(hop.hop)},
             {node_name(names, hop.id)},
             {printable(hop.endpoint)},
             {std::to_string(hop.shared_bits)},
             {milliseconds(hop.asked_after_ms)},
             {hop.took_ms ? milliseconds(hop.took_ms) : state_text(hop.state)},
             {hop.told_by.empty() ? tr("own table") : node_name(names, hop.told_by)}});
  }
  way.print(console, Table::kGap);
  console.out << styled(console, Style::kBold, tr("Nearest nodes")) << '\n';
  Table nearest({false, false, false, false});
  for (const auto& contact : answer.nearest) {
    nearest.add({{printable(contact.id)},
                 {printable(contact.endpoint)},
                 {milliseconds(contact.round_trip_ms)},
                 {names.contains(contact.id) ? names.at(contact.id) : ""}});
  }
  nearest.print(console, Table::kGap);
  console.out << trf("{} nodes were queried in {}; {} are closer to the key than this node.",
                     answer.hops.size(), milliseconds(answer.took_ms), answer.nearer_than_self)
              << '\n';
}

/// From the names to the key that is looked up.
void print_song_key(Console& console, const std::string& id, const boost::json::value& song) {
  const auto& names = core::json_member(song, "names");
  const auto& partition = core::json_member(song, "partition");
  console.out << styled(console, Style::kBold, tr("Song")) << '\n';
  Table table({false, false});
  const auto row = [&](const char* name, std::string text) { table.add({{name}, {std::move(text)}}); };
  if (names.is_object()) {
    row(tr("names"), fmt::format("“{}”, “{}”, “{}”", text_of(names, "title"), text_of(names, "artist"),
                                 text_of(names, "album")));
    row("id", printable(id));
    row("", tr("the SHA-256 of this normalized title, artist and album"));
  } else {
    row("id", printable(id));
    row("", tr("the SHA-256 of the title, artist and album that the song first had"));
  }
  row(tr("partition"), trf("{}, the first {} bits of the id", count_of(partition, "number").value_or(0),
                           count_of(partition, "bits").value_or(0)));
  row(tr("key"), text_of(partition, "key"));
  row("", tr("those bits, padded with zeros"));
  table.print(console, Table::kGap);
}

std::string role_text(const std::string& role) {
  if (role == "replica") return tr("replica");
  if (role == "extra") return tr("extra replica");
  return role == "leaving" ? tr("leaving") : tr("fallback");
}

std::string copy_text(const boost::json::value& node) {
  const auto& has_copy = core::json_member(node, "has_copy");
  if (has_copy.is_bool()) return has_copy.get_bool() ? tr("has a copy") : "–";
  return core::json_flag(node, "online") ? tr("no answer") : tr("offline");
}

void print_preference_list(Console& console, const boost::json::array& nodes) {
  console.out
      << styled(console, Style::kBold, tr("Preference list")) << '\n'
      << tr("The nearest nodes are only candidates. A hash of node and partition, weighted by capacity,\n"
            "ranks them, so that each stores its fair share.")
      << '\n';
  Table table({false, false, false, false, false});
  std::string holders;
  std::size_t rank = 0;
  for (const auto& node : nodes) {
    table.add({{std::to_string(++rank)},
               {text_of(node, "name")},
               {short_id(text_of(node, "node"))},
               {role_text(text_of(node, "role"))},
               {copy_text(node)}});
    if (core::json_flag(node, "has_copy")) holders += (holders.empty() ? "" : ", ") + text_of(node, "name");
  }
  table.print(console, Table::kGap);
  console.out << (holders.empty() ? tr("No node that answered has a copy.") : trf("Stored on {}.", holders))
              << '\n';
}

}  // namespace

void print_network(Console& console, const middleware::NetworkAnswer& answer) {
  const boost::json::value whole = answer.json;
  const auto& nodes = list_of(whole, "nodes");
  NodeNames names;
  for (const auto& node : nodes) names[text_of(node, "id")] = text_of(node, "name");
  console.out << styled(console, Style::kBold, trf("Node {}", printable(answer.self))) << '\n';
  Table table({false, false});
  table.add({{tr("address")}, {printable(answer.endpoint)}});
  table.add({{tr("network")},
             {fmt::format(fmt::runtime(trn("about {} node", "about {} nodes", answer.estimated_nodes)),
                          answer.estimated_nodes)}});
  table.add({{tr("state")},
             {answer.link_suspected ? tr("no node responds; this machine's network may be down")
              : answer.joined       ? tr("joined")
                                    : tr("alone so far")}});
  add_connectivity(table, answer.json, names);
  if (const auto& settings = answer.settings) {
    table.add({{tr("replicas")},
               {trf("{} of each song; an upload waits for {}", settings->replicas, settings->write_quorum)}});
    table.add({{tr("placement")},
               {trf("{} partitions, each stored among its {} closest nodes", settings->partitions,
                    settings->candidates)}});
  }
  for (const auto& name : answer.leaving) table.add({{tr("leaving")}, {printable(name)}});
  table.print(console, Table::kGap);
  const auto search = answer.json.contains("search") ? answer.json.at("search") : boost::json::value();
  print_members(console, nodes, names, search);
  print_buckets(console, answer, names);
  if (answer.repair) print_repair(console, *answer.repair);
  print_search_index(console, search);
  print_traffic(console, answer);
}

void print_lookup(Console& console, const middleware::LookupAnswer& answer) {
  const auto* song = answer.json.if_contains("song");
  if (song == nullptr) return print_trace(console, answer, answer.key, {});
  NodeNames names;
  for (const auto& node : list_of(*song, "preference_list"))
    names[text_of(node, "node")] = text_of(node, "name");
  print_song_key(console, answer.key, *song);
  print_trace(console, answer, core::json_text(answer.json, "target"), names);
  print_preference_list(console, list_of(*song, "preference_list"));
}

}  // namespace kadenza::interface
