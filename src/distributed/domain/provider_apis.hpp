// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "distributed/domain/provider.hpp"

/// Factories for each provider's implementation of DnsProvider, and their shared parsing helpers.
/// make_provider() chooses among them.
namespace kadenza::distributed::domain {

std::unique_ptr<DnsProvider> make_cloudflare(const Config& config, DnsProvider::Send send);
std::unique_ptr<DnsProvider> make_desec(const Config& config, DnsProvider::Send send);
std::unique_ptr<DnsProvider> make_duckdns(const Config& config, DnsProvider::Send send);

/// The string at a JSON pointer; empty if there is none.
std::string string_at(const boost::json::value& json, std::string_view pointer);
/// Adds a value that the provider sent. kUnavailable for an invalid address.
core::Result<void> add_value(RecordValues& values, RecordType type, std::string text);
/// Formats a value as in a zone file, where TXT values are quoted.
std::string presentation(RecordType type, const std::string& value);
std::unexpected<core::Error> unreadable_records();

/// Parses deSEC's list of record sets.
core::Result<AddressRecords> parse_records(std::string_view body, RecordType type = RecordType::kA);

}  // namespace kadenza::distributed::domain
