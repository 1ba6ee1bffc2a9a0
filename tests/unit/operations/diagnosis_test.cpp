// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/diagnosis.hpp"

#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "problems.hpp"
#include "unit/distributed/domain/fixture.hpp"

namespace kadenza::operations {
namespace {

class DomainDiagnosis : public ::testing::Test {
 protected:
  DomainDiagnosis() {
    state_.config = domain::attic();
    state_.certificates["first"] = domain::certificate_from(domain::kStart);
    dns_.outside = true;
  }

  std::string problems() const { return problems_in(diagnose_domain(facts_)); }

  domain::State state_;
  Publisher::Status dns_;
  DomainFacts facts_{state_, dns_, domain::kStart};
};

TEST_F(DomainDiagnosis, LegoIsNeededOnlyWithADomain) {
  facts_.lego_problem = core::message("domain_lego_missing", "Missing.");
  EXPECT_EQ(problems(), "warning domain_lego_missing");
  state_ = {};
  EXPECT_TRUE(diagnose_domain(facts_).empty());
}

TEST_F(DomainDiagnosis, AnExpiredCertificateIsNotReportedAsReachable) {
  facts_.now += std::chrono::days(45);
  EXPECT_EQ(problems(), "error domain_certificate_expired");
  EXPECT_EQ(diagnose_domain(facts_).size(), 1U);
}

TEST_F(DomainDiagnosis, NamesTheMostSpecificCauseOfNoAccess) {
  dns_.outside = false;
  EXPECT_EQ(problems(), "") << "before the first round has ended";
  dns_.complete = true;
  EXPECT_EQ(problems(), "warning domain_unreachable");
  dns_.untested = true;
  EXPECT_EQ(problems(), "warning domain_untested");
  dns_.second_nat = true;
  EXPECT_EQ(problems(), "warning domain_second_nat");
}

TEST_F(DomainDiagnosis, ARemovalExposesTheTokenUntilItIsReplaced) {
  state_.removals = 1;
  state_.certificates["first"].set_removals(1);
  EXPECT_EQ(problems(), "warning domain_token_exposed");
  state_.config->set_removals(1);
  EXPECT_EQ(problems(), "");
}

}  // namespace
}  // namespace kadenza::operations
