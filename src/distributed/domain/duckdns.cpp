// SPDX-License-Identifier: AGPL-3.0-or-later
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "distributed/domain/provider_apis.hpp"

namespace kadenza::distributed::domain {
namespace {

/// Has one record of each type, and no call that only reads. A verbose reply is the read-back: "OK", then the
/// text or the IPv4 and IPv6 addresses, a line each.
class DuckDns final : public DnsProvider {
 public:
  using DnsProvider::DnsProvider;

  core::Task<Outcome<std::string>> check_token() override {
    const std::string none;
    KADENZA_CO_TRY_VOID(co_await set_challenge(none));
    co_return none;
  }

  core::Task<Outcome<AddressRecords>> list(RecordType) override { co_return AddressRecords(); }

  core::Task<Outcome<RecordValues>> detect_address() override {
    HttpCall call = update_call("ip=");
    call.ipv4_only = true;
    KADENZA_CO_TRY(const std::string body, co_await send(call));
    KADENZA_CO_TRY(auto values, stored_in(body, RecordType::kA));
    if (values.empty()) co_return not_stored(RecordType::kA);
    co_return values;
  }

 private:
  core::Task<Outcome<AddressRecords>> write(RecordType type, AddressRecords records) override {
    const char* key = type == RecordType::kA ? "ip" : type == RecordType::kAaaa ? "ipv6" : "txt";
    for (auto& record : records) {
      RecordValues& values = record.second;
      const HttpCall call =
          update_call(fmt::format("{}={}", key, values.empty() ? "&clear=true" : values.front()));
      KADENZA_CO_TRY(const std::string body, co_await send(call));
      if (type == RecordType::kTxt && values.empty()) continue;  // an old challenge does no harm
      KADENZA_CO_TRY(values, stored_in(body, type));
    }
    co_return records;
  }

  static core::Result<RecordValues> stored_in(const std::string& body, RecordType type) {
    std::istringstream lines(body);
    std::string line;
    for (int left = type == RecordType::kAaaa ? 3 : 2; left > 0; --left) {
      if (!std::getline(lines, line)) return unreadable_records();
    }
    line.erase(line.find_last_not_of(" \r") + 1);
    RecordValues values;
    if (!line.empty()) KADENZA_TRY_VOID(add_value(values, type, line));
    return values;
  }

  HttpCall update_call(std::string_view parameters) const {
    const std::string label = config.name().substr(0, config.name().find('.'));
    return {config.provider_url(),
            fmt::format("/update?domains={}&token={}&verbose=true&{}", label, config.token(), parameters)};
  }
};

}  // namespace

std::unique_ptr<DnsProvider> make_duckdns(const Config& config, DnsProvider::Send send) {
  return std::make_unique<DuckDns>(config, std::move(send));
}

}  // namespace kadenza::distributed::domain
