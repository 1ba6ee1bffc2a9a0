// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.hpp"
#include "distributed/domain/records.hpp"
#include "distributed/domain/replies.hpp"

/// The HTTP APIs of deSEC and DuckDNS.
namespace kadenza::distributed::domain {

/// IPv4 addresses by label; the domain itself has the empty label.
using AddressRecords = std::map<std::string, std::vector<std::string>>;

/// Succeeds if the token may change the name. Changes no address.
HttpCall check_token_call(const Config& config);
/// Sets the TXT record of the dns-01 challenge. An empty value deletes it.
HttpCall challenge_call(const Config& config, std::string_view value);
/// Points the name at `addresses`; if there are none, at the address that the request comes from.
HttpCall addresses_call(const Config& config, const std::vector<std::string>& addresses);
/// Deletes the name's address. DuckDNS only.
HttpCall clear_call(const Config& config);
/// Reads all A records. deSEC only.
HttpCall list_records_call(const Config& config);
/// Replaces these A records, and deletes those without addresses. deSEC only.
HttpCall put_records_call(const Config& config, const AddressRecords& records);

/// The error in a reply, with its remedy. Never quotes the reply, which might repeat the token.
Outcome<> check_reply(const Config& config, const HttpReply& reply, core::WallTime now);
Failure provider_busy(core::WallTime until);
/// The reply to list_records_call(). kUnavailable.
core::Result<AddressRecords> parse_records(std::string_view body);

}  // namespace kadenza::distributed::domain
