// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/account_keys.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "services/accounts/session_journal.hpp"
#include "services/accounts/signed_token.hpp"
#include "support/temporary_folder.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr core::WallTime kSignedAt{std::chrono::days(20000)};
constexpr TokenSubject kSubject{1, 2, 3};

TEST(AccountKeys, UnsealsWithOlderKeysAndOnlyInTheSameContext) {
  AccountKeys keys;
  keys.set({{1}});
  const std::string sealed = keys.seal("secret", "ana");
  EXPECT_FALSE(sealed.contains("secret"));
  EXPECT_FALSE(keys.unseal(sealed, "bea"));
  keys.set({{2}, {1}});
  const auto unsealed = keys.unseal(sealed, "ana").value_or(AccountKeys::Unsealed());
  EXPECT_EQ(unsealed.text, "secret");
  EXPECT_EQ(unsealed.key_age, 1U);
  keys.set({{2}});
  EXPECT_FALSE(keys.unseal(sealed, "ana"));
}

TEST(SignedToken, CountsBrieflyAndOnlyUnderTheCurrentKey) {
  AccountKeys keys;
  keys.set({{1}});
  const std::string token = signed_token(keys, kSubject, kSignedAt);
  EXPECT_EQ(subject_of(keys, token, kSignedAt + kSignatureLifetime), kSubject);
  EXPECT_EQ(subject_of(keys, token, kSignedAt - kSignatureLifetime), kSubject);
  EXPECT_FALSE(subject_of(keys, token, kSignedAt + kSignatureLifetime + std::chrono::seconds(1)));
  keys.set({{2}, {1}});
  EXPECT_FALSE(subject_of(keys, token, kSignedAt));
}

TEST(SignedToken, NoChangedCharacterPasses) {
  const AccountKeys keys;
  const std::string token = signed_token(keys, kSubject, kSignedAt);
  for (std::size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] = changed[i] == 'a' ? 'b' : 'a';
    EXPECT_FALSE(subject_of(keys, changed, kSignedAt)) << i;
  }
  std::string upper = token;
  for (char& c : upper) c = static_cast<char>(std::toupper(c));
  EXPECT_FALSE(subject_of(keys, upper, kSignedAt));
}

TEST(SessionJournal, EndsAtATornRecordAndIsBounded) {
  const kadenza::testing::TemporaryFolder folder;
  const std::string document = folder.path() / "document";
  ASSERT_TRUE(append_to_journal(document, "first"));
  ASSERT_TRUE(append_to_journal(document, "second"));
  EXPECT_EQ(read_journal(document), (std::vector<std::string>{"first", "second"}));
  std::filesystem::resize_file(document + ".journal", std::filesystem::file_size(document + ".journal") - 1);
  EXPECT_EQ(read_journal(document), std::vector<std::string>{"first"});

  clear_journal(document);
  const std::string large(200 << 10, 'x');
  EXPECT_TRUE(append_to_journal(document, large));
  EXPECT_FALSE(append_to_journal(document, large));
  EXPECT_EQ(read_journal(document).size(), 1U);
}

}  // namespace
}  // namespace kadenza::services::accounts
