// SPDX-License-Identifier: AGPL-3.0-or-later
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "distributed/domain/provider_apis.hpp"

namespace kadenza::distributed::domain {
namespace {

/// The name's own addresses go through the dynamic DNS service, which alone allows a TTL of 60 s. That
/// service takes a family that a request omits from the connection, and deletes its record if the connection
/// is of the other family.
class Desec final : public DnsProvider {
 public:
  using DnsProvider::DnsProvider;

  core::Task<Outcome<std::string>> check_token() override {
    const HttpCall call = api_call("");
    KADENZA_CO_TRY_VOID(co_await send(call));
    co_return std::string();
  }

  core::Task<Outcome<AddressRecords>> list(RecordType type) override {
    const HttpCall call = api_call(fmt::format("rrsets/?type={}", type_name(type)));
    KADENZA_CO_TRY(const std::string body, co_await send(call));
    KADENZA_CO_TRY(auto records, parse_records(body, type));
    co_return records;
  }

  core::Task<Outcome<RecordValues>> detect_address() override {
    HttpCall call = update_call("myipv6=preserve");
    call.ipv4_only = true;
    KADENZA_CO_TRY_VOID(co_await send(call));
    KADENZA_CO_TRY(auto records, co_await list(RecordType::kA));
    if (records[""].empty()) co_return not_stored(RecordType::kA);
    co_return records[""];
  }

 private:
  static constexpr int kMinimumTtl = 3600;

  core::Task<Outcome<AddressRecords>> write(RecordType type, AddressRecords records) override {
    const HttpCall call = write_call(type, records);
    KADENZA_CO_TRY_VOID(co_await send(call));
    co_return co_await list(type);
  }

  HttpCall write_call(RecordType type, const AddressRecords& records) const {
    if (records.size() == 1 && records.contains("") && !records.at("").empty()) {
      const char* keys = type == RecordType::kA ? "myipv6=preserve&myipv4" : "myipv4=preserve&myipv6";
      return update_call(fmt::format("{}={}", keys, fmt::join(records.at(""), ",")));
    }
    boost::json::array sets;
    for (const auto& [label, values] : records) {
      boost::json::object set{{"subname", label}, {"type", type_name(type)}, {"ttl", kMinimumTtl}};
      auto& listed = set["records"].emplace_array();
      for (const std::string& value : values) listed.emplace_back(presentation(type, value));
      sets.emplace_back(std::move(set));
    }
    HttpCall call = api_call("rrsets/");
    call.method = "PUT";
    call.json = boost::json::serialize(sets);
    return call;
  }

  HttpCall api_call(std::string_view path) const {
    return {config.provider_url(), fmt::format("/api/v1/domains/{}/{}", config.name(), path),
            "Token " + config.token()};
  }

  HttpCall update_call(std::string_view parameters) const {
    return {config.update_url(), fmt::format("/?hostname={}&{}", config.name(), parameters),
            "Token " + config.token()};
  }
};

}  // namespace

std::unique_ptr<DnsProvider> make_desec(const Config& config, DnsProvider::Send send) {
  return std::make_unique<Desec>(config, std::move(send));
}

core::Result<AddressRecords> parse_records(std::string_view body, RecordType type) {
  boost::system::error_code error;
  const auto sets = boost::json::parse(body, error);
  if (!sets.is_array()) return unreadable_records();
  AddressRecords records;
  for (const auto& set : sets.get_array()) {
    const auto* values = set.find_pointer("/records", error);
    if (values == nullptr || !values->is_array()) return unreadable_records();
    for (const auto& value : values->get_array())
      KADENZA_TRY_VOID(add_value(records[string_at(set, "/subname")], type, string_at(value, "")));
  }
  return records;
}

}  // namespace kadenza::distributed::domain
