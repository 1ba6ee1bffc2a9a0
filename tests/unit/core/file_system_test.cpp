// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/file_system.hpp"

#include <gtest/gtest.h>

namespace kadenza::core {
namespace {

constexpr std::string_view kMounts =
    "/dev/sda1 / ext4 rw 0 0\n"
    "systemd-1 /srv/nas autofs rw 0 0\n"
    "nas:/music /srv/nas nfs4 rw 0 0\n"
    "/dev/sdb1 /media/My\\040Disk exfat rw 0 0\n"
    "/dev/sdc1 /srv/nas/local xfs rw 0 0\n";

TEST(FileSystem, IsTheInnermostAndLastMountAboveThePath) {
  EXPECT_EQ(find_file_system(kMounts, "/srv/nas/kadenza").type, "nfs4");
  EXPECT_EQ(find_file_system(kMounts, "/srv/nas/local/kadenza").type, "xfs");
  EXPECT_EQ(find_file_system(kMounts, "/srv/nas2").type, "ext4");
  EXPECT_EQ(find_file_system(kMounts, "/media/My Disk").type, "exfat");
  EXPECT_EQ(find_file_system("", "/srv").type, "");
}

TEST(FileSystem, KnowsWhichTypesCannotHoldADataFolder) {
  EXPECT_TRUE(FileSystem{"nfs4"}.is_remote());
  EXPECT_FALSE(FileSystem{"nfs4"}.lacks_permissions());
  EXPECT_TRUE(FileSystem{"exfat"}.lacks_permissions());
  EXPECT_FALSE(FileSystem{"ext4"}.is_remote() || FileSystem{"ext4"}.lacks_permissions());
}

}  // namespace
}  // namespace kadenza::core
