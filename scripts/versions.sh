# SPDX-License-Identifier: AGPL-3.0-or-later
# shellcheck shell=bash disable=SC2034
# The oldest GCC, CMake and Node.js that build Kadenza, as in CMakeLists.txt and web/package.json.
gcc=16 cmake=4.4 node=26
