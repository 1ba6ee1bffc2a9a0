// SPDX-License-Identifier: AGPL-3.0-or-later
#include "sim/visit.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace kadenza::sim {
namespace {

constexpr core::Duration kVisitTimeout = std::chrono::seconds(20);

/// Errors that a random request may get from a healthy cluster.
bool is_proper_refusal(const core::Error& error) {
  using enum core::Errc;
  return error.code == kNotFound || error.code == kConflict || error.code == kForbidden ||
         error.code == kNoSpace;
}

}  // namespace

core::Deadline Visit::deadline() const {
  return world_.now() + kVisitTimeout;
}

core::Principal Visit::request_of(core::Principal who) const {
  who.receipt = receipt_;
  return who;
}

WriteHistory::Id Visit::begin(std::string key, std::string value, std::optional<std::string> saw) {
  const auto id = history_.begin({key, value, false, std::move(saw)}, process_.number(), world_.now());
  world_.narrate("write {} through host {}: {} = \"{}\"", id, host_.address, key, value);
  return id;
}

WriteHistory::Id Visit::begin_deletion(std::string key) {
  const auto id = history_.begin({key, "", true}, process_.number(), world_.now());
  world_.narrate("write {} through host {}: delete {}", id, host_.address, key);
  return id;
}

bool Visit::finish(std::string_view what, const Writes& writes, const core::Error* error) {
  const bool acknowledged = error == nullptr && process_.alive();
  for (const auto id : writes) history_.end(id, acknowledged, world_.now(), world_.clock_spread());
  if (error != nullptr) world_.narrate("writes {} failed: {}", fmt::join(writes, ", "), error->detail);
  if (acknowledged) world_.narrate("writes {} were acknowledged", fmt::join(writes, ", "));
  world_.happened(acknowledged ? std::string(what) : "requests refused");
  if (acknowledged && receipt_.unreplicated()) world_.happened("writes without a quorum");
  if (error != nullptr && phase_ == Phase::kCalm) check_refusal(what, *error);
  return acknowledged;
}

void Visit::check_refusal(std::string_view what, const core::Error& error) {
  if (process_.alive() && !is_proper_refusal(error))
    world_.violation("host {} refuses {}: {}", host_.address, what, error.detail);
}

bool Visit::note_read(std::string_view what, const core::Error* error) {
  if (error != nullptr) not_yet(fmt::format("{} cannot be read: {}", what, error->detail));
  if (!is_survey()) world_.happened(error == nullptr ? "reads" : "reads refused");
  return error == nullptr && process_.alive();
}

void Visit::saw(const std::string& key, const std::string& value, const std::string& scope) {
  if (is_survey()) {
    if (auto wrong = history_.rejects_outcome(key, value, scope)) not_yet(std::move(*wrong));
    const auto& before = values_.try_emplace(key, value).first->second;
    if (before != value) not_yet(fmt::format("{} is both \"{}\" and \"{}\"", key, before, value));
  } else if (const auto wrong = history_.rejects_read(key, value); wrong && process_.alive()) {
    world_.violation("wrong answer of host {}: {}", host_.address, *wrong);
  }
}

std::string Visit::value_of(const std::string& key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? "" : found->second;
}

void Visit::not_yet(std::string text) {
  if (!problem_) problem_ = std::move(text);
}

}  // namespace kadenza::sim
