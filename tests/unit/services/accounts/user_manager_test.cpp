// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/user_manager.hpp"

#include <atomic>
#include <latch>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <gtest/gtest.h>

#include "core/spawn.hpp"
#include "services/accounts/backoff.hpp"
#include "services/accounts/local_accounts.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::services::accounts {
namespace {

class UserManagerTest : public ::testing::Test {
 protected:
  struct StoppedClock final : core::Clock {
    core::Instant now() const noexcept override { return core::Instant(days.load()); }
    core::WallTime wall_now() const noexcept override { return core::WallTime(days.load()); }
    std::atomic<std::chrono::days> days{std::chrono::days(20000)};
  };

  void SetUp() override {
    accounts = LocalAccounts::open({folder.path(), pool.get_executor(), &clock, {1, 8U << 10}}).value();
    users = std::make_unique<UserManager>(
        *accounts,
        UserManager::Config{folder.path(), [] { return std::vector<std::string>{"http://node"}; }});
    ASSERT_TRUE(run(users->add("ana", "account password", core::Role::kAdmin)));
  }
  void TearDown() override { pool.join(); }

  template <class T>
  T run(core::Task<T> task) {
    return core::spawn_future(pool.get_executor(), std::move(task)).get();
  }
  core::Result<core::Principal> from_app(core::AppCredentials credentials) {
    return run(users->authenticate_app(std::move(credentials), "home"));
  }

  kadenza::testing::TemporaryFolder folder;
  StoppedClock clock;
  boost::asio::thread_pool pool{2};
  std::unique_ptr<LocalAccounts> accounts;
  std::unique_ptr<UserManager> users;
};

TEST_F(UserManagerTest, FailedLoginsOfOneSourceAreLimitedWhateverTheNames) {
  const auto log_in = [&](const std::string& name, const char* source) {
    return run(accounts->log_in(name, "account password", source, core::Deadline::max()));
  };
  for (int i = 0; i < 30; ++i)
    ASSERT_EQ(log_in(std::to_string(i), "stranger").error().code, core::Errc::kUnauthenticated);
  EXPECT_EQ(log_in("another", "stranger").error().code, core::Errc::kTooManyRequests);
  EXPECT_TRUE(log_in("ana", "home"));
  clock.days = std::chrono::days(20001);
  EXPECT_TRUE(log_in("ana", "stranger"));
}

TEST_F(UserManagerTest, AFloodThroughThePlayerAndAppsLeavesAPlaceForAnotherSource) {
  boost::asio::io_context loop;  // of one thread: all ask before the first is answered
  const auto log_in = [&](const std::string& name, const char* source) {
    return core::spawn_future(loop.get_executor(),
                              accounts->log_in(name, "account password", source, core::Deadline::max()));
  };
  std::latch asked(1);
  for (int thread = 0; thread < 2; ++thread) boost::asio::post(pool, [&asked] { asked.wait(); });
  for (int i = 0; i < 20; ++i) (void)log_in(std::to_string(i), "stranger");
  for (int i = 0; i < 20; ++i) {
    (void)core::spawn_future(
        loop.get_executor(),
        users->authenticate_app({.user = std::to_string(i), .password = "guess"}, "stranger"));
  }
  loop.poll();
  auto owner = log_in("ana", "home");
  loop.poll();
  asked.count_down();
  loop.run();
  EXPECT_TRUE(owner.get());
  pool.join();  // before the loop goes, to which it has answered
}

TEST_F(UserManagerTest, AnAppPasswordIsItsOwnersAndNeverGrantsAdministration) {
  const std::string secret = run(users->add_app_password("ana", "phone"))->password;
  EXPECT_EQ(from_app({.user = "ana", .password = secret})->role, core::Role::kUploader);
  EXPECT_EQ(from_app({.api_key = secret})->user, "ana");
  EXPECT_FALSE(from_app({.user = "admin", .password = secret}));
  EXPECT_FALSE(from_app({.user = "ana"}));
  EXPECT_FALSE(accounts->authenticate(secret));
  EXPECT_FALSE(run(accounts->log_in("ana", secret, "home", core::Deadline::max())));
}

TEST_F(UserManagerTest, TheAccountPasswordInAnAppIsExplained) {
  const auto refused = from_app({.user = "ana", .password = "account password"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::kForbidden);
  EXPECT_TRUE(refused.error().detail.contains("app-password add"));
}

TEST_F(UserManagerTest, AFailingAppIsRateLimitedWithoutLockingItsOwnerOut) {
  const std::string secret = run(users->add_app_password("ana", "phone"))->password;
  for (unsigned i = 0; i < Backoff::kFreeFailures; ++i) {
    EXPECT_EQ(from_app({.user = "ana", .token = "00", .salt = "salt"}).error().code,
              core::Errc::kUnauthenticated);
  }
  EXPECT_EQ(from_app({.user = "ana", .password = "account password"}).error().code,
            core::Errc::kTooManyRequests);
  EXPECT_TRUE(from_app({.user = "ana", .password = secret}));
  EXPECT_TRUE(run(accounts->log_in("ana", "account password", "home", core::Deadline::max())));
}

TEST_F(UserManagerTest, AnInvitationExpires) {
  const auto invitation = run(users->invite(core::Role::kListener, "", "ana", std::chrono::days(3)));
  clock.days = std::chrono::days(20002);
  EXPECT_TRUE(users->find_invitation(invitation->code));
  clock.days = std::chrono::days(20003);
  EXPECT_EQ(run(users->accept_invitation(invitation->code, "bea", "long enough", "")).error().code,
            core::Errc::kNotFound);
}

TEST_F(UserManagerTest, ANameThatLooksLikeATakenOneIsRefused) {
  for (const char* name :
       {"Ana", "a\u200bna", "ana\u00a0", "\uff41na", "ana\u2800", "an\u00ada", "ana\u3164"})
    EXPECT_EQ(run(users->add(name, "long enough", core::Role::kListener)).error().code, core::Errc::kConflict)
        << name;
  EXPECT_EQ(run(users->add("\u200b", "long enough", core::Role::kListener)).error().code,
            core::Errc::kInvalidArgument);
  EXPECT_TRUE(run(users->add("aña", "long enough", core::Role::kListener)));
}

TEST_F(UserManagerTest, AnInvitationDoesNotComeBackWithItsCreatorsRoleOrName) {
  const auto invite = [&] {
    return run(users->invite(core::Role::kAdmin, "", "ana", std::chrono::days(3))).value().code;
  };
  const std::string demoted = invite();
  for (const auto role : {core::Role::kListener, core::Role::kAdmin})
    ASSERT_TRUE(run(users->update("ana", {.role = role})));
  EXPECT_FALSE(users->find_invitation(demoted));
  const std::string removed = invite();
  ASSERT_TRUE(run(users->remove("ana")));
  ASSERT_TRUE(run(users->add("ana", "another password", core::Role::kAdmin)));
  EXPECT_FALSE(users->find_invitation(removed));
}

TEST_F(UserManagerTest, RemovedAccountsAreListedByKeyWithoutTheirSuccessor) {
  std::vector<std::string> keys;
  for (int i = 0; i < 2; ++i) {
    keys.insert(keys.begin(), accounts->principal_of("ana")->key());
    ASSERT_TRUE(run(users->remove("ana")));
    ASSERT_TRUE(run(users->add("ana", "another password", core::Role::kListener)));
  }
  EXPECT_FALSE(accounts->principal_of(keys.front()));
  const auto reopened =
      LocalAccounts::open({folder.path(), pool.get_executor(), &clock, {1, 8U << 10}}).value();
  EXPECT_EQ(reopened->book().removed_accounts(), keys);
}

TEST_F(UserManagerTest, AReusedNameIsAnotherAccount) {
  const std::string secret = run(users->add_app_password("ana", "phone"))->password;
  const std::string first = accounts->principal_of("ana")->account_id;
  const auto code = run(accounts->one_time_code(*accounts->principal_of("ana"), core::Deadline::max()));
  ASSERT_TRUE(run(users->remove("ana")));
  ASSERT_TRUE(run(users->add("ana", "another password", core::Role::kListener)));
  EXPECT_NE(accounts->principal_of("ana")->account_id, first);
  EXPECT_FALSE(run(accounts->redeem(*code, core::Deadline::max())));
  EXPECT_FALSE(from_app({.api_key = secret}));
}

}  // namespace
}  // namespace kadenza::services::accounts
