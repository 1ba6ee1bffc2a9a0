// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/web_certificates.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/blocking.hpp"
#include "core/replace_file.hpp"
#include "distributed/identity/secret_file.hpp"
#include "distributed/identity/web_names.hpp"

namespace kadenza::distributed::enrolment {

using core::Errc;
using core::fail;
using core::Result;
using core::Task;
using identity::Certificate;

namespace {

constexpr double kRenewAfter = 2.0 / 3;   ///< of its time: issuers with the same authority are asked
constexpr double kUrgentAfter = 5.0 / 6;  ///< the others, too, though listeners need their authorities then

/// The issuer that created the authority says whether it is current; after its removal, the first that has
/// any.
bool is_from_current_authority(const WebCertificate& held, const std::vector<WebSource>& sources) {
  auto judge = std::ranges::find(sources, identity::web_issuer(held.certificate), &WebSource::issuer);
  if (judge == sources.end())
    judge = std::ranges::find_if(sources, [](const WebSource& source) { return source.root.has_value(); });
  return judge != sources.end() && (!judge->root || judge->root == held.root.fingerprint());
}

}  // namespace

WebCertificates::WebCertificates(Options options) : options_(std::move(options)) {}

std::optional<WebCertificate> WebCertificates::current() const {
  const std::lock_guard lock(mutex_);
  return held_;
}

Result<void> WebCertificates::load() {
  KADENZA_TRY(const auto key, identity::read_secret_file(options_.files.web_key));
  KADENZA_TRY(const auto chain, identity::read_secret_file(options_.files.web_certificate));
  if (!key || !chain) return {};
  const auto parsed = identity::WebKey::parse(*key);
  const auto certificates = identity::certificates_from_pem(*chain);
  // A crash between the writing of the two leaves ones that do not fit: they are made again.
  if (!parsed || !certificates || certificates->size() < 2 ||
      !(*certificates)[1].signed_by(certificates->back()) || !parsed->belongs_to(certificates->front())) {
    return {};
  }
  const std::lock_guard lock(mutex_);
  held_ = WebCertificate{certificates->front(), (*certificates)[1], certificates->back()};
  return {};
}

bool WebCertificates::good_until(const WebCertificate& held, double part_of_time) const {
  const auto now = options_.clock->wall_now();
  const auto begin = held.certificate.not_before();
  const auto whole = std::chrono::duration<double>(held.certificate.not_after() - begin);
  return held.authority.valid_at(now) && now >= begin &&
         std::chrono::duration<double>(now - begin) < whole * part_of_time;
}

std::vector<std::string> WebCertificates::missing(const Certificate& certificate) const {
  const auto named = identity::names_of(certificate);
  std::vector<std::string> result;
  std::ranges::copy_if(options_.required, std::back_inserter(result), [&](const std::string& name) {
    return std::ranges::find(named, name) == named.end();
  });
  return result;
}

Result<void> WebCertificates::take(WebCertificate fresh, const identity::WebKey& key) {
  if (!key.belongs_to(fresh.certificate) || !fresh.certificate.signed_by(fresh.authority) ||
      !fresh.authority.signed_by(fresh.root)) {
    return fail(Errc::kUnavailable, "the issuer returned a certificate that does not match the request");
  }
  if (!fresh.certificate.valid_at(options_.clock->wall_now())) {
    return fail(
        Errc::kUnavailable,
        core::message(
            "web_certificate_clock_skew",
            "the new certificate is not currently valid; check the clocks of this node and the issuer"));
  }
  if (const auto left_out = missing(fresh.certificate); !left_out.empty()) {
    return fail(
        Errc::kForbidden,
        core::message("web_name_not_permitted",
                      "the cluster's web authority cannot issue a certificate for {}. It covers private "
                      "network names and addresses, and the domains passed to the issuer with --https-domain "
                      "before it issued its first certificate. For a public name, use a certificate from a "
                      "public CA: --tls-cert and --tls-key (docs/guides/https.md)",
                      fmt::join(left_out, ", ")));
  }
  KADENZA_TRY(const std::string key_pem, key.pem());
  KADENZA_TRY_VOID(core::replace_file(options_.files.web_key, key_pem, 0600));
  KADENZA_TRY_VOID(core::replace_file(
      options_.files.web_certificate,
      fresh.certificate.pem() + fresh.authority.pem() + (fresh.has_intermediate() ? fresh.root.pem() : ""),
      0600));
  const std::lock_guard lock(mutex_);
  held_ = std::move(fresh);
  return {};
}

bool WebCertificates::lacks_address(const WebCertificate& held,
                                    const std::vector<std::string>& addresses) const {
  const auto named = identity::names_of(held.certificate);
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(addresses, [&](const std::string& address) {
    return std::ranges::count(named, address) == 0 && std::ranges::count(asked_for_, address) == 0;
  });
}

Task<Result<void>> WebCertificates::ask(const WebSource& source, const std::vector<std::string>& addresses) {
  KADENZA_CO_TRY(auto key, identity::WebKey::generate());
  KADENZA_CO_TRY(std::string request, key.request());
  std::vector<std::string> names = options_.required;
  names.insert(names.end(), options_.welcome.begin(), options_.welcome.end());
  for (const std::string& address : addresses) {
    if (names.size() < identity::kWebNamesMax && std::ranges::count(names, address) == 0)
      names.push_back(address);
  }
  auto fresh = co_await source.certify(std::move(request), std::move(names));
  if (!fresh) co_return std::unexpected(std::move(fresh).error());
  co_return co_await core::run_on(options_.blocking, [this, fresh = std::move(*fresh), key = std::move(key)] {
    return take(fresh, key);
  });
}

Task<Result<void>> WebCertificates::refresh() {
  if (!current()) {
    auto loaded = co_await core::run_on(options_.blocking, [this] { return load(); });
    if (!loaded) co_return loaded;
  }
  KADENZA_CO_TRY_VOID(identity::check_clock(options_.clock->wall_now()));
  const auto sources = options_.sources();
  const auto held = current();
  const bool usable = held && missing(held->certificate).empty() && is_from_current_authority(*held, sources);
  const auto addresses = options_.addresses ? options_.addresses() : std::vector<std::string>();
  if (usable && good_until(*held, kRenewAfter) && !lacks_address(*held, addresses)) co_return Result<void>();
  const bool urgent = !usable || !good_until(*held, kUrgentAfter);
  Result<void> asked =
      fail(Errc::kUnavailable,
           core::message("web_issuer_unknown", "no known issuer can issue a certificate for this node"));
  for (const WebSource& source : sources) {
    if (!urgent && &source != &sources.front() && source.root != held->root.fingerprint()) continue;
    asked = co_await ask(source, addresses);
    if (asked) break;
  }
  const std::lock_guard lock(mutex_);
  if (asked) asked_for_ = addresses;
  co_return asked;
}

}  // namespace kadenza::distributed::enrolment
