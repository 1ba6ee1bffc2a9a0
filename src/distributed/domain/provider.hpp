// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/clock.hpp"
#include "core/task.hpp"
#include "distributed/domain/records.hpp"
#include "distributed/domain/replies.hpp"

namespace kadenza::distributed::domain {

enum class RecordType : std::uint8_t { kA, kAaaa, kTxt };
std::string_view type_name(RecordType type);

/// Sorted; addresses in their canonical form, texts without quotes.
using RecordValues = std::vector<std::string>;
/// Records of one type by label; the domain itself has the empty label.
using AddressRecords = std::map<std::string, RecordValues>;

/// Reads and writes the domain's records at its DNS provider. Every write is read back, and fails with
/// kUnavailable if the provider has stored something else. Keeps no state; must outlive its calls.
class DnsProvider {
 public:
  /// Returns the body of a reply that check_reply() accepts.
  using Send = std::function<core::Task<Outcome<std::string>>(HttpCall)>;

  DnsProvider(Config settings, Send sender) : config(std::move(settings)), send(std::move(sender)) {}
  DnsProvider(const DnsProvider&) = delete;
  DnsProvider& operator=(const DnsProvider&) = delete;
  virtual ~DnsProvider() = default;

  /// Fails unless the token gives access to the name. Returns the Config::zone_id that the other calls need.
  virtual core::Task<Outcome<std::string>> check_token() = 0;
  /// Fails if the name seems to serve something else, whose addresses publishing would delete.
  virtual core::Task<Outcome<>> check_unused();
  /// Lists the records of a type. The result is empty unless has_record_sets() holds.
  virtual core::Task<Outcome<AddressRecords>> list(RecordType type) = 0;
  /// Points the name at the IPv4 address that the provider sees, and returns that.
  virtual core::Task<Outcome<RecordValues>> detect_address() = 0;

  /// Replaces these records, and deletes those without values. DuckDNS can delete its A and AAAA records only
  /// together.
  core::Task<Outcome<>> replace(RecordType type, AddressRecords records);
  /// Sets the TXT record of the dns-01 challenge. An empty value deletes it.
  core::Task<Outcome<>> set_challenge(const std::string& value);

 protected:
  /// Returns what the provider has afterwards.
  virtual core::Task<Outcome<AddressRecords>> write(RecordType type, AddressRecords records) = 0;
  std::unexpected<core::Error> not_stored(RecordType type) const;

  const Config config;
  const Send send;
};

std::unique_ptr<DnsProvider> make_provider(const Config& config, DnsProvider::Send send);

/// The error in a reply, with the provider's reason and a remedy. Never repeats the token.
Outcome<> check_reply(const Config& config, const HttpReply& reply, core::WallTime now);
Failure provider_busy(core::WallTime until);

}  // namespace kadenza::distributed::domain
