// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/error.hpp"
#include "core/ids.hpp"

/// Validates and normalises user names, and the labels and ids shown for sessions and other secrets. Pure
/// functions.
namespace kadenza::services::accounts {

inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr std::size_t kLabelBytesMax = 64;

/// kInvalidArgument if a new user may not have this name.
core::Result<void> check_name(std::string_view name);
/// Equal for names that differ only by case, compatibility forms or invisible characters.
std::string comparable_name(std::string_view name);
/// kInvalidArgument for an invalid label. The empty label is valid.
core::Result<void> check_label(std::string_view label);
/// The printable ASCII of a User-Agent, cut to what is stored with a session.
std::string client_label(std::string_view user_agent);
/// The public id of a secret, from its hash.
std::string short_id(const core::Digest& hash);

}  // namespace kadenza::services::accounts
