// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "operations/domain/store.hpp"
#include "support/manual_clock.hpp"
#include "unit/distributed/domain/fixture.hpp"

namespace kadenza::operations {

/// Node 1 of a cluster with a domain, in memory and on one thread.
class DomainFixture : public ::testing::Test {
 protected:
  using Document = distributed::cluster::ClusterDocument;
  using AccountKeys = services::accounts::AccountKeys;

  DomainFixture() {
    keys_->set({AccountKeys::Key{1}});
    config_.set_port(443);
    EXPECT_TRUE(document_->write(distributed::cluster::put_member(domain::node(1), {})));
    EXPECT_TRUE(
        document_->write(domain::put_config(keys_, config_, domain::certificate_from(domain::kStart))));
  }

  template <class T>
  T run(core::Task<T> task) {
    io_.restart();
    auto result = core::spawn_future(io_.get_executor(), std::move(task));
    io_.run();
    return result.get();
  }

  Document::Options options() {
    return {.self = domain::node(1), .clock = &clock_, .save = [this](std::string_view) { return saved_; }};
  }

  core::Task<void> spread() {
    ++spreads_;
    co_return;
  }

  boost::asio::io_context io_;
  testing::ManualClock clock_;
  core::Result<void> saved_;  ///< what saving the document returns
  int spreads_ = 0;
  domain::Config config_ = domain::attic();
  std::shared_ptr<AccountKeys> keys_ = std::make_shared<AccountKeys>();
  std::unique_ptr<Document> document_ = Document::create(options(), {}, {}).value();
  DomainStore store_{*document_, keys_, [this] { return spread(); }, {}, io_.get_executor(), clock_};
};

}  // namespace kadenza::operations
