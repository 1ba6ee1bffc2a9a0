// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/publisher.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "domain_fixture.hpp"
#include "support/fake_network.hpp"

namespace kadenza::operations {
namespace {

using domain::AddressRecords;
using domain::RecordType;
using domain::RecordValues;

constexpr const char* kHome = "198.51.100.1";
constexpr const char* kElsewhere = "203.0.113.2";

struct Zone {
  std::map<RecordType, AddressRecords> records;
  int apex_writes = 0;  ///< attempts
  bool read_only = false;
};

class MemoryDns final : public domain::DnsProvider {
 public:
  MemoryDns(domain::Config settings, Zone& zone) : DnsProvider(std::move(settings), {}), zone_(zone) {}

  core::Task<domain::Outcome<std::string>> check_token() override { co_return std::string(); }
  core::Task<domain::Outcome<AddressRecords>> list(RecordType type) override {
    co_return zone_.records[type];
  }
  core::Task<domain::Outcome<RecordValues>> detect_address() override {
    co_return not_stored(RecordType::kA);
  }

 private:
  core::Task<domain::Outcome<AddressRecords>> write(RecordType type, AddressRecords records) override {
    if (records.contains("")) ++zone_.apex_writes;
    if (zone_.read_only) co_return not_stored(type);
    for (const auto& [label, values] : records) zone_.records[type][label] = values;
    std::erase_if(zone_.records[type], [](const auto& record) { return record.second.empty(); });
    co_return records;
  }

  Zone& zone_;
};

struct FixedExposure final : ExposureSource {
  const std::optional<HttpsListener>& listener() const override { return https; }
  bool is_searching() const override { return searching; }
  core::Task<Exposure> test() override { co_return ipv4; }
  core::Task<Exposure> test_ipv6() override { co_return ipv6; }
  bool is_behind_second_nat() const override { return false; }
  std::string lan_address() const override { return {}; }

  std::optional<HttpsListener> https = HttpsListener{"0.0.0.0", 443};
  Exposure ipv4{.address = kHome, .port = 443, .reachable = true};
  Exposure ipv6;
  bool searching = false;
};

/// DNS and probes are answered from memory.
class PublisherTest : public DomainFixture {
 protected:
  using Endpoint = Publisher::Outside::Endpoint;

  void tick_after(int seconds) {
    clock_.elapsed += std::chrono::seconds(seconds);
    run(publisher_.tick());
  }
  RecordValues& apex(RecordType type = RecordType::kA) { return zone_.records[type][""]; }

  core::Task<std::vector<Endpoint>> resolve() {
    std::vector<Endpoint> endpoints;
    for (const auto& address : apex()) endpoints.push_back(endpoint_at(address, 443).value());
    co_return endpoints;
  }
  core::Task<bool> probe() const { co_return others_answer_; }

  Publisher::Outside outside() {
    return {.provider = [this](const auto& config) { return std::make_unique<MemoryDns>(config, zone_); },
            .probe = [this](const Endpoint&) { return probe(); },
            .resolve = [this](const std::string&, core::Duration) { return resolve(); },
            .set_domain_addresses = [](const RecordValues&) {},
            .set_domain_name = [](const std::string&) {}};
  }

  Zone zone_;
  bool others_answer_ = true;
  FixedExposure exposure_;
  testing::FakeNetwork network_;
  Publisher publisher_{store_, outside(), exposure_, network_};
};

TEST_F(PublisherTest, PublishesOnceAfterTheRouterSearch) {
  exposure_.searching = true;
  tick_after(1);
  EXPECT_EQ(zone_.apex_writes, 0);
  exposure_.searching = false;
  for (int round = 0; round < 10; ++round) tick_after(20);
  EXPECT_EQ(apex(), RecordValues{kHome});
  EXPECT_EQ(zone_.apex_writes, 1);
  EXPECT_TRUE(publisher_.status().outside);
  EXPECT_EQ(store_.state()->nodes.at(store_.self()).published(), kHome);
}

TEST_F(PublisherTest, ReplacesItsFormerAddress) {
  tick_after(1);
  exposure_.ipv4.address = kElsewhere;
  tick_after(600);
  EXPECT_EQ(apex(), RecordValues{kElsewhere});
}

TEST_F(PublisherTest, EvictsAnotherAddressOnlyAfterTwoFailedProbes) {
  apex() = {kElsewhere};
  tick_after(1);
  tick_after(600);
  others_answer_ = false;
  tick_after(600);
  EXPECT_EQ(apex(), (RecordValues{kHome, kElsewhere}));
  tick_after(5);
  EXPECT_EQ(apex(), RecordValues{kHome});
}

TEST_F(PublisherTest, BacksOffWhileTheProviderFails) {
  zone_.read_only = true;
  for (int minute = 0; minute < 7; ++minute) tick_after(60);
  EXPECT_EQ(zone_.apex_writes, 3) << "in minutes 0, 1 and 3";
  EXPECT_TRUE(publisher_.status().error);
  zone_.read_only = false;
  tick_after(60);
  EXPECT_EQ(apex(), RecordValues{kHome});
  EXPECT_FALSE(publisher_.status().error);
}

TEST_F(PublisherTest, PublishesUntestedIpv6OnlyWithoutWorkingIpv4) {
  exposure_.ipv6 = {.address = "2001:db8::1", .port = 443};
  tick_after(1);
  EXPECT_TRUE(apex(RecordType::kAaaa).empty());
  exposure_.ipv4.reachable = false;
  tick_after(600);
  EXPECT_EQ(apex(RecordType::kAaaa), RecordValues{"2001:db8::1"});
}

TEST_F(PublisherTest, WithdrawingLeavesForeignNames) {
  const AddressRecords foreign{{"mail", {kElsewhere}}};
  zone_.records[RecordType::kA] = foreign;
  tick_after(1);
  ASSERT_EQ(zone_.records[RecordType::kA].size(), 3U) << "with the domain and this node's name";
  ASSERT_TRUE(run(publisher_.withdraw(config_)));
  EXPECT_EQ(zone_.records[RecordType::kA], foreign);
}

}  // namespace
}  // namespace kadenza::operations
