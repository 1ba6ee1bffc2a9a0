// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>

#include "core/message.hpp"
#include "distributed/identity/join_token.hpp"

/// What `kadenza cluster invite` prints beside the token. Pure.
namespace kadenza::distributed::enrolment {

/// The command line that starts a new node that other nodes and listeners can reach.
std::string join_command(const identity::JoinToken& token);

/// A warning if the token works in the issuer's local network but not beyond it.
std::optional<core::Message> reach_warning(const identity::JoinToken& token);

}  // namespace kadenza::distributed::enrolment
