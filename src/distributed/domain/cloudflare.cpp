// SPDX-License-Identifier: AGPL-3.0-or-later
#include <optional>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "distributed/domain/provider_apis.hpp"

namespace kadenza::distributed::domain {
namespace {

/// The name may lie anywhere in a zone that has other uses, so only the labels that a call names are touched.
/// Records are never proxied: the proxy forwards few ports, and no private addresses.
class Cloudflare final : public DnsProvider {
 public:
  using DnsProvider::DnsProvider;

  core::Task<Outcome<std::string>> check_token() override {
    for (std::string zone = config.name(); zone.contains('.'); zone.erase(0, zone.find('.') + 1)) {
      const HttpCall call = api_call("?name=" + zone);
      KADENZA_CO_TRY(const auto zones, co_await results(call));
      if (zones.empty()) continue;
      const std::string id = string_at(zones.front(), "/id");
      if (id.size() != kIdLength || id.find_first_not_of("0123456789abcdef") != std::string::npos)
        co_return unreadable_records();
      co_return id;
    }
    co_return core::fail(core::Errc::kInvalidArgument,
                         core::message("domain_zone_not_found",
                                       "This Cloudflare token has no zone that contains {}. Check the "
                                       "spelling, and the token's zone resources.",
                                       config.name()));
  }

  core::Task<Outcome<>> check_unused() override {
    const HttpCall call =
        api_call(fmt::format("/{}/dns_records?name={}&per_page=5000", config.zone_id(), config.name()));
    KADENZA_CO_TRY(const auto existing, co_await results(call));
    for (const auto& record : existing) {
      const std::string type = string_at(record, "/type");
      if (string_at(record, "/name") != config.name() || (type != "A" && type != "AAAA" && type != "CNAME"))
        continue;
      co_return core::fail(
          core::Errc::kConflict,
          core::message("domain_name_in_use",
                        "{} already has a record of type {}, and whatever it serves would go "
                        "offline. Choose an unused name in the zone, or delete the record at Cloudflare.",
                        config.name(), type));
    }
    co_return Outcome<>();
  }

  core::Task<Outcome<AddressRecords>> list(RecordType type) override {
    KADENZA_CO_TRY(const auto existing, co_await records_of(type));
    AddressRecords records;
    for (const auto& record : existing) {
      const auto label = label_of(record);
      if (label && !is_proxied(record))
        KADENZA_CO_TRY_VOID(add_value(records[*label], type, string_at(record, "/content")));
    }
    co_return records;
  }

  core::Task<Outcome<RecordValues>> detect_address() override {
    constexpr std::string_view kKey = "\nip=";
    const HttpCall call{.base_url = config.provider_url(), .target = "/cdn-cgi/trace", .ipv4_only = true};
    KADENZA_CO_TRY(std::string trace, co_await send(call));
    if (!trace.contains(kKey)) co_return unreadable_records();
    trace.erase(0, trace.find(kKey) + kKey.size());
    AddressRecords records;
    KADENZA_CO_TRY_VOID(add_value(records[""], RecordType::kA, trace.substr(0, trace.find('\n'))));
    KADENZA_CO_TRY_VOID(co_await replace(RecordType::kA, records));
    co_return records[""];
  }

 private:
  static constexpr int kMinimumTtl = 60;
  static constexpr std::size_t kIdLength = 32;

  core::Task<Outcome<AddressRecords>> write(RecordType type, AddressRecords records) override {
    KADENZA_CO_TRY(const auto existing, co_await records_of(type));
    const auto call = batch_call(type, existing, std::move(records));
    if (call) KADENZA_CO_TRY_VOID(co_await send(*call));
    co_return co_await list(type);
  }

  /// One transaction, which leaves the right records alone. None if nothing differs.
  std::optional<HttpCall> batch_call(RecordType type, const boost::json::array& existing,
                                     AddressRecords missing) const {
    boost::json::array deletes;
    for (const auto& record : existing) {
      const auto label = label_of(record);
      if (!label || !missing.contains(*label)) continue;
      if (is_proxied(record) || std::erase(missing[*label], string_at(record, "/content")) == 0)
        deletes.emplace_back(boost::json::object{{"id", string_at(record, "/id")}});
    }
    boost::json::array posts;
    for (const auto& [label, values] : missing) {
      const std::string name = label.empty() ? config.name() : fmt::format("{}.{}", label, config.name());
      for (const std::string& value : values) {
        posts.emplace_back(boost::json::object{{"name", name},
                                               {"type", type_name(type)},
                                               {"content", presentation(type, value)},
                                               {"ttl", kMinimumTtl},
                                               {"proxied", false}});
      }
    }
    if (deletes.empty() && posts.empty()) return std::nullopt;
    HttpCall call = api_call(fmt::format("/{}/dns_records/batch", config.zone_id()));
    call.method = "POST";
    call.json = boost::json::serialize(boost::json::object{{"deletes", deletes}, {"posts", posts}});
    return call;
  }

  core::Task<Outcome<boost::json::array>> records_of(RecordType type) {
    return results(api_call(fmt::format("/{}/dns_records?type={}&name.endswith={}&per_page=5000",
                                        config.zone_id(), type_name(type), config.name())));
  }

  core::Task<Outcome<boost::json::array>> results(HttpCall call) {
    KADENZA_CO_TRY(const std::string body, co_await send(call));
    boost::system::error_code error;
    const auto reply = boost::json::parse(body, error);
    const auto* result = reply.find_pointer("/result", error);
    if (result == nullptr || !result->is_array()) co_return unreadable_records();
    co_return result->get_array();
  }

  /// None for a name that merely ends like the domain.
  std::optional<std::string> label_of(const boost::json::value& record) const {
    const std::string name = string_at(record, "/name");
    if (name == config.name()) return "";
    if (!name.ends_with("." + config.name())) return std::nullopt;
    return name.substr(0, name.size() - config.name().size() - 1);
  }

  static bool is_proxied(const boost::json::value& record) {
    boost::system::error_code error;
    const auto* proxied = record.find_pointer("/proxied", error);
    return proxied != nullptr && *proxied == true;
  }

  HttpCall api_call(const std::string& path) const {
    return {config.provider_url(), "/client/v4/zones" + path, "Bearer " + config.token()};
  }
};

}  // namespace

std::unique_ptr<DnsProvider> make_cloudflare(const Config& config, DnsProvider::Send send) {
  return std::make_unique<Cloudflare>(config, std::move(send));
}

}  // namespace kadenza::distributed::domain
