# SPDX-License-Identifier: AGPL-3.0-or-later
# shellcheck shell=bash disable=SC2034
# Sets `debian` to this system's major Debian version (empty on other systems).
debian=$(sed -nE 's/^([0-9]+)\..*/\1/p' /etc/debian_version 2>/dev/null) || debian=
