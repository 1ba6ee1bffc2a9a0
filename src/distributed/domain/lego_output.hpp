// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/clock.hpp"
#include "distributed/domain/replies.hpp"

/// Parses the output of lego, the ACME client that operations::Lego runs. The functions are pure.
namespace kadenza::distributed::domain {

/// The TXT value in a line "… present _acme-challenge.NAME. VALUE", which lego's hook prints.
std::optional<std::string> parse_challenge(std::string_view line, std::string_view name);

/// Fails unless the output of `lego --help` has the global flags of version 4. Debian's build calls its
/// version "dev", so the number cannot be checked.
core::Result<void> check_lego_flags(std::string_view help);

/// Whether an order left an authorization valid. lego only logs that, and exits with 0.
bool has_failed_deactivation(std::string_view output);

/// Whether the certificate authority was overloaded. Such an attempt does not count against its rate limits.
bool is_authority_busy(const Failure& failure);

/// Why lego failed, from the end of its output. lego drops the Retry-After header, so the time of a rate
/// limit comes from the error's text, where Let's Encrypt repeats it. Without one it is a day.
Failure parse_lego_failure(std::string_view output, core::WallTime now);

}  // namespace kadenza::distributed::domain
