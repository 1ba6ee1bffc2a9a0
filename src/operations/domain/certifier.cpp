// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/certifier.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "core/log.hpp"
#include "distributed/domain/lego_output.hpp"
#include "operations/domain/lego.hpp"

namespace kadenza::operations {
namespace {

constexpr std::chrono::hours kRevocationRetry{1};
/// deSEC pauses for up to two minutes after address updates.
constexpr std::chrono::seconds kChallengeDelayMax{150};

core::Message hold_message(const domain::Hold& hold) {
  if (hold.reason == domain::Hold::Reason::kOtherNode) {
    return core::message("domain_order_elsewhere",
                         "Another node is ordering a certificate for this name. Try again after {}.",
                         domain::time_text(hold.until));
  }
  return core::message("domain_order_held",
                       "Another order now would exceed a rate limit of the certificate authority or the DNS "
                       "provider. Try again after {}.",
                       domain::time_text(hold.until));
}

void set_failure(domain::Order& order, domain::Order::Outcome outcome, const domain::Failure& failure) {
  order.set_outcome(outcome);
  order.set_retry_at_ms(domain::to_ms(failure.retry_at));
  order.set_error(core::pack(failure.detail));
}

}  // namespace

core::Task<core::Result<void>> Certifier::record(domain::Order order) {
  return store_.change_ledger(
      [order = std::move(order)](domain::Ledger& ledger) { domain::record_order(ledger, order); });
}

core::Task<domain::Outcome<>> Certifier::check_services(domain::Config config) {
  Lego lego(store_, std::nullopt);
  KADENZA_CO_TRY_VOID(co_await lego.check_version());
  KADENZA_CO_TRY_VOID(co_await web_.fetch_terms(config));
  const auto dns = web_.provider(config);
  KADENZA_CO_TRY_VOID(co_await dns->check_token());
  co_return domain::Outcome<>();
}

core::Task<domain::Outcome<domain::Certificate>> Certifier::validate(domain::Config config,
                                                                     Progress progress) {
  KADENZA_CO_TRY(auto roots, co_await web_.roots_file(config));
  const auto dns = web_.provider(config);
  int challenges = 0;
  const Lego::OnChallenge publish = [&](std::string value) -> core::Task<domain::Outcome<>> {
    auto sent = co_await dns->set_challenge(value);
    const core::WallTime now = store_.clock.wall_now();
    if (!sent && sent.error().retry_at > now && sent.error().retry_at <= now + kChallengeDelayMax) {
      co_await store_.sleep_for(sent.error().retry_at - now + std::chrono::seconds(1));
      sent = co_await dns->set_challenge(value);
    }
    KADENZA_CO_TRY_VOID(std::move(sent));
    progress(core::message("domain_step_challenge", "Waiting {} s for DNS challenge {} to propagate.",
                           config.propagation_seconds(), ++challenges));
    co_await store_.sleep_for(std::chrono::seconds(config.propagation_seconds()));
    co_return domain::Outcome<>();
  };
  Lego lego(store_, std::move(roots));
  auto issued = co_await lego.order(config, publish);
  const std::string none;
  if (challenges > 0) (void)co_await dns->set_challenge(none);
  if (!issued) co_return std::unexpected(issued.error());
  if (issued->still_authorized) {
    const auto warning = core::message(
        "domain_still_authorized",
        "The certificate works, but the authority did not deactivate the order's authorizations. A node that "
        "you remove in the next 30 days can still get certificates for {}. If you do not trust its owner, "
        "change to another name then.",
        config.name());
    core::log::warn("{}", warning);
    progress(warning);
  }
  co_return std::move(issued->certificate);
}

core::Task<core::Result<domain::Certificate>> Certifier::order(domain::Config config,
                                                               domain::Initiator initiator,
                                                               Progress progress) {
  const auto state = store_.state();
  const core::WallTime now = store_.clock.wall_now();
  if (const auto hold = domain::order_hold(*state, config, store_.self(), initiator, now))
    co_return core::fail(core::Errc::kTooManyRequests, hold_message(*hold));
  domain::Order attempt;
  attempt.set_name(config.name());
  attempt.set_acme_directory(config.acme_directory());
  attempt.set_at_ms(domain::to_ms(now));
  const auto checked = co_await check_services(config);
  if (!checked) set_failure(attempt, domain::Order::NOT_SENT, checked.error());
  // Before the order, so that it counts even if this node crashes.
  KADENZA_CO_TRY_VOID(co_await record(attempt));
  if (!checked) co_return std::unexpected<core::Error>(checked.error());

  progress(core::message("domain_step_order", "Ordering a certificate for {}.", config.name()));
  auto certificate = co_await validate(config, std::move(progress));
  attempt.set_outcome(domain::Order::ISSUED);
  if (!certificate) {
    const bool counts = !domain::is_authority_busy(certificate.error());
    set_failure(attempt, counts ? domain::Order::FAILED : domain::Order::NOT_SENT, certificate.error());
  }
  (void)co_await record(attempt);
  if (!certificate) co_return std::unexpected<core::Error>(certificate.error());
  certificate->set_removals(state->removals);
  co_return std::move(*certificate);
}

core::Task<bool> Certifier::has_settled() {
  const core::Instant now = store_.clock.now();
  if (!due_since_) due_since_ = now;
  const core::Duration waited = now - *due_since_;
  if (waited < domain::settling_time(0)) co_return false;
  const auto snapshot = co_await network_.snapshot(now + std::chrono::seconds(10));
  if (!snapshot) co_return false;
  const auto before = std::ranges::count_if(snapshot->members, [this](const core::NetworkMember& member) {
    return member.healthy && member.id < store_.self();
  });
  co_return waited >= domain::settling_time(static_cast<std::size_t>(before));
}

core::Task<void> Certifier::maintain() {
  if (unsaved_) {
    const auto save = domain::put_certificate(store_.keys, *unsaved_);
    const auto saved = co_await store_.write(save);
    if (saved) unsaved_.reset();
    co_return;
  }
  const auto state = store_.state();
  if ((!state->config && !state->retired) || state->locked) {
    due_since_.reset();
    co_return;
  }
  const core::WallTime now = store_.clock.wall_now();
  for (const std::string& key : domain::certificates_to_forget(*state, now)) {
    const auto forget = domain::remove_certificate(key);
    (void)co_await store_.write(forget);
  }
  const auto view = store_.document.view();
  const auto rank =
      std::ranges::count_if(view->members, [this](const auto& one) { return one.id < store_.self(); });
  const bool renewal = state->config && now >= domain::renewal_turn(*state, static_cast<std::size_t>(rank));
  // Settling starts again after a hold, or all nodes would order at the moment when it ends.
  const bool due =
      renewal ? !domain::order_hold(*state, *state->config, store_.self(), domain::Initiator::kRenewal, now)
              : store_.clock.now() >= revoke_at_ && !domain::certificates_to_revoke(*state, now).empty();
  if (!due) {
    due_since_.reset();
    co_return;
  }
  const bool settled = co_await has_settled();
  if (!settled || store_.state() != state) co_return;
  if (renewal) {
    co_await renew();
  } else {
    co_await revoke();
  }
}

core::Task<void> Certifier::renew() {
  const domain::Config config = *store_.state()->config;
  const Progress log = [](const core::Message& step) { core::log::info("{}", step); };
  auto certificate = co_await order(config, domain::Initiator::kRenewal, log);
  if (!certificate) {
    due_since_.reset();
    core::log::warn("cannot renew the certificate for {}: {}", config.name(), certificate.error().detail);
    co_return;
  }
  core::log::info("the certificate for {} was renewed", config.name());
  const auto save = domain::put_certificate(store_.keys, *certificate);
  const auto saved = co_await store_.write(save);
  if (!saved) unsaved_ = std::move(*certificate);
}

core::Task<void> Certifier::revoke() {
  const auto state = store_.state();
  const domain::Config& settings = state->config ? *state->config : *state->retired;
  const auto roots = co_await web_.roots_file(settings);
  for (const std::string& key : domain::certificates_to_revoke(*state, store_.clock.wall_now())) {
    Lego lego(store_, roots.value_or(std::nullopt));
    const auto revoked = co_await lego.revoke(state->certificates.at(key));
    if (revoked) {
      const auto forget = domain::remove_certificate(key);
      (void)co_await store_.write(forget);
      continue;
    }
    core::log::warn("cannot revoke a certificate that a removed node holds: {}", revoked.error().detail);
    const core::Duration asked =
        std::max(revoked.error().retry_at, store_.clock.wall_now()) - store_.clock.wall_now();
    revoke_at_ = store_.clock.now() + std::max<core::Duration>(asked, kRevocationRetry);
  }
}

}  // namespace kadenza::operations
