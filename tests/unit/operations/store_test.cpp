// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/store.hpp"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "domain_fixture.hpp"

namespace kadenza::operations {
namespace {

using DomainStoreTest = DomainFixture;

TEST_F(DomainStoreTest, SpreadsOnlyWhatChangedAndWasSaved) {
  v1::DomainNode record;
  record.set_port(443);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(run(store_.write(domain::put_node(store_.self(), record))));
  EXPECT_EQ(spreads_, 1);
  saved_ = core::fail(core::Errc::kInternal);
  EXPECT_FALSE(run(store_.change_ledger([](domain::Ledger& ledger) { ledger.add_orders(); })));
  EXPECT_EQ(spreads_, 1);
}

TEST_F(DomainStoreTest, KeepsTheLastConfigurationUntilTheNewKeyArrives) {
  ASSERT_TRUE(store_.state()->config);
  const auto rotated = std::make_shared<AccountKeys>();
  rotated->set({AccountKeys::Key{2}, AccountKeys::Key{1}});
  config_.set_token("new-token");
  ASSERT_TRUE(document_->write(domain::put_config(rotated, config_, std::nullopt)));
  EXPECT_TRUE(store_.state()->locked);
  EXPECT_EQ(store_.state()->config.value().token(), domain::attic().token());

  keys_->set({AccountKeys::Key{2}, AccountKeys::Key{1}});
  EXPECT_EQ(store_.state()->config.value().token(), "new-token");
}

TEST_F(DomainStoreTest, ARemovedNodeHasNoDomain) {
  ASSERT_TRUE(store_.state()->config);
  ASSERT_TRUE(document_->write(distributed::cluster::remove_member(store_.self())));
  EXPECT_FALSE(store_.state()->config);
}

}  // namespace
}  // namespace kadenza::operations
