// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/port_mapper.hpp"

#include <gtest/gtest.h>

namespace kadenza::distributed::connectivity {
namespace {

struct FakeRouter {
  core::Result<kademlia::Endpoint> answer = core::fail(core::Errc::kUnavailable, "silence");
  std::chrono::seconds lease{};
};

class FakeGateway final : public Gateway {
 public:
  explicit FakeGateway(FakeRouter& router) : router_(router) {}
  std::string_view protocol() const override { return "fake"; }
  core::Result<kademlia::Endpoint> map(std::chrono::seconds lease) override {
    if (router_.answer) router_.lease = lease;
    return router_.answer;
  }
  void unmap() override { router_.lease = {}; }

 private:
  FakeRouter& router_;
};

TEST(PortMapper, BacksOffThenRenewsWithinTheLease) {
  FakeRouter router;
  PortMapper mapper([&] {
    std::vector<std::unique_ptr<Gateway>> gateways;
    gateways.push_back(std::make_unique<FakeGateway>(router));
    return gateways;
  });
  const auto first_retry = mapper.renew();
  EXPECT_GT(mapper.renew(), first_retry);
  EXPECT_EQ(mapper.state().error, "fake: silence");

  router.answer = kademlia::Endpoint::v4(0, 4748);
  mapper.renew();
  EXPECT_EQ(mapper.state().error, "fake: the router has no external address");
  EXPECT_EQ(router.lease.count(), 0);

  for (const char* address : {"198.51.100.1:4748", "198.51.100.2:4748"}) {
    router.answer = *kademlia::Endpoint::parse(address);
    const auto renewal = mapper.renew();
    EXPECT_LE(2 * renewal, router.lease);
    EXPECT_EQ(mapper.state().address, address);
  }
  mapper.remove();
  EXPECT_EQ(router.lease.count(), 0);
}

}  // namespace
}  // namespace kadenza::distributed::connectivity
