// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/domain/records.hpp"

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "distributed/domain/renewal.hpp"
#include "fixture.hpp"

namespace kadenza::distributed::domain {
namespace {

using cluster::ClusterDocument;
using services::accounts::AccountKeys;

class DomainRecords : public ::testing::Test {
 protected:
  DomainRecords() {
    rotate();
    EXPECT_TRUE(document->write(put_config(keys, attic(), certificate_from(kStart))));
  }

  ClusterDocument::Options options(std::uint8_t self) {
    return {
        .self = node(self), .clock = &clock, .save = [](std::string_view) { return core::Result<void>(); }};
  }

  void rotate() {
    ring.insert(ring.begin(), AccountKeys::Key{++rotations});
    if (ring.size() > 4) ring.pop_back();
    keys->set(ring);
  }

  State state() { return read_state(*document->view(), *keys); }

  core::SystemClock clock;
  std::uint8_t rotations = 0;
  std::vector<AccountKeys::Key> ring;
  std::shared_ptr<AccountKeys> keys = std::make_shared<AccountKeys>();
  std::unique_ptr<ClusterDocument> document = ClusterDocument::create(options(1), {}, {}).value();
};

TEST_F(DomainRecords, SecretsAreSealedAndSurviveKeyRotations) {
  EXPECT_FALSE(document->view()->bytes.contains(attic().token()));
  EXPECT_TRUE(read_state(*document->view(), AccountKeys()).locked);
  for (int i = 0; i < 10; ++i) {
    rotate();
    ASSERT_TRUE(document->write(reseal(keys)));
  }
  ASSERT_FALSE(state().locked);
  EXPECT_EQ(state().config->token(), attic().token());
  EXPECT_EQ(state().certificates.size(), 1U);
}

TEST_F(DomainRecords, ResealingOnAStaleNodeDoesNotUndoARemoval) {
  const auto stale = ClusterDocument::open(options(2), document->view()->bytes).value();
  ASSERT_TRUE(document->write(put_node(node(1), {})));
  ASSERT_TRUE(document->write(remove_domain(keys, state())));
  rotate();
  rotate();
  ASSERT_TRUE(stale->write(reseal(keys)));
  ASSERT_TRUE(document->merge(stale->view()->bytes));
  EXPECT_FALSE(state().config);
  EXPECT_TRUE(state().certificates.empty());
}

TEST_F(DomainRecords, ARemovedNodesCertificateOutlastsTheDomainUntilItIsRevoked) {
  ASSERT_TRUE(document->write(cluster::put_member(node(2), {})));
  ASSERT_TRUE(document->write(cluster::remove_member(node(2))));
  const auto exposed = state().certificates.begin()->first;
  ASSERT_TRUE(document->write(put_certificate(keys, certificate_from(kStart + std::chrono::hours(1), 1))));
  ASSERT_TRUE(document->write(remove_domain(keys, state())));
  EXPECT_FALSE(state().config);
  ASSERT_TRUE(state().retired);
  EXPECT_EQ(state().retired->token(), "");
  EXPECT_EQ(certificates_to_revoke(state(), kStart), std::vector{exposed});
  EXPECT_EQ(certificates_to_forget(state(), kStart + std::chrono::days(46)), std::vector{exposed});

  ASSERT_TRUE(document->write(remove_certificate(exposed)));
  EXPECT_FALSE(state().retired);
  EXPECT_TRUE(state().certificates.empty());
}

TEST_F(DomainRecords, LedgersOutlastTheDomainAndTheirNode) {
  ASSERT_TRUE(document->write(cluster::put_member(node(2), {})));
  ASSERT_TRUE(document->write(change_ledger(node(2), [](Ledger& ledger) { ledger.add_orders(); })));
  ASSERT_TRUE(document->write(cluster::remove_member(node(2))));
  ASSERT_TRUE(document->write(remove_domain(keys, state())));
  ASSERT_EQ(state().certificates.size(), 1U) << "the removed node's, until it is revoked";
  ASSERT_TRUE(document->write(remove_certificate(state().certificates.begin()->first)));
  ASSERT_TRUE(document->write(put_certificate(keys, certificate_from(kStart))));
  EXPECT_EQ(state().ledger_of(node(2)).orders_size(), 1);
  EXPECT_TRUE(state().certificates.empty());
}

}  // namespace
}  // namespace kadenza::distributed::domain
