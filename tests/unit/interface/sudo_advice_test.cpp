// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/sudo_advice.hpp"

#include <gtest/gtest.h>

namespace kadenza::interface {
namespace {

TEST(SudoAdvice, GoesBeforeCommandsThatTalkToTheNode) {
  EXPECT_EQ(with_sudo("“kadenza doctor” (kadenza folder list)"),
            "“sudo kadenza doctor” (sudo kadenza folder list)");
  EXPECT_EQ(with_sudo("kadenza cluster recover"), "sudo -u kadenza kadenza cluster recover");
}

TEST(SudoAdvice, LeavesOtherTextAlone) {
  for (const char* text : {"sudo kadenza doctor", "sudo -u kadenza kadenza cluster recover", "kadenza serve",
                           "the kadenza service", "/srv/kadenza folder", "kadenza folders", "kadenza "}) {
    EXPECT_EQ(with_sudo(text), text);
  }
}

}  // namespace
}  // namespace kadenza::interface
