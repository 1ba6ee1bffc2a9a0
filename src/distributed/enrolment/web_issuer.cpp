// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/enrolment/web_issuer.hpp"

#include <utility>

#include <boost/asio/strand.hpp>

#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/plausible_time.hpp"
#include "core/replace_file.hpp"
#include "distributed/enrolment/methods.hpp"
#include "distributed/identity/secret_file.hpp"

namespace kadenza::distributed::enrolment {

using core::Errc;
using core::Result;
using core::Task;

namespace {

const std::string kMakeAnew = ": a new one is then created, which every listener must install.";

}  // namespace

WebIssuer::WebIssuer(Options options)
    : options_(std::move(options)), owner_(boost::asio::make_strand(options_.blocking)) {}

Result<void> WebIssuer::load() {
  KADENZA_TRY(const std::optional<std::string> text, identity::read_secret_file(options_.file));
  if (!text) return {};
  auto parsed = identity::WebAuthority::parse(*text);
  if (!parsed) {
    return core::fail(Errc::kCorrupted, options_.file.string() + ": " + parsed.error().detail +
                                            ". Restore it from a backup, or move it away" + kMakeAnew);
  }
  for (const std::string& domain : options_.domains) {
    if (parsed->permits(domain)) continue;
    return core::fail(Errc::kConflict,
                      "The web authority was created without --https-domain " + domain +
                          " and cannot issue certificates for it. To replace the authority, move " +
                          options_.file.string() + " away" + kMakeAnew);
  }
  authority_ = std::move(*parsed);
  return {};
}

Result<void> WebIssuer::make_if_missing() {
  const core::WallTime now = options_.clock->wall_now();
  if (authority_ && core::is_plausible(authority_->root().not_before())) return {};
  KADENZA_TRY(auto made, authority_ ? authority_->successor(options_.self, now)
                                    : identity::WebAuthority::create(options_.self, options_.domains, now));
  if (authority_)
    core::log::warn(
        "replacing the web authority, which was created while the clock was not set; install the new one on "
        "each device");
  return replace(std::move(made));
}

Result<void> WebIssuer::replace(identity::WebAuthority made) {
  KADENZA_TRY(const std::string pem, made.pem());
  KADENZA_TRY_VOID(core::replace_file(options_.file, pem, 0600));
  const std::lock_guard lock(mutex_);
  authority_ = std::move(made);
  return {};
}

std::optional<core::Digest> WebIssuer::fingerprint() const {
  const std::lock_guard lock(mutex_);
  return authority_ ? std::optional(authority_->root().fingerprint()) : std::nullopt;
}

Task<Result<void>> WebIssuer::synchronise() {
  if (!options_.fetch) co_return Result<void>();
  const auto before = fingerprint();
  auto fetched = co_await options_.fetch(before);
  if (!fetched) co_return std::unexpected(std::move(fetched).error());
  if (!*fetched) co_return Result<void>();
  co_return co_await core::run_on(owner_, [this, before, copy = std::move(**fetched)]() -> Result<void> {
    if (fingerprint() != before) return {};
    for (const std::string& domain : options_.domains) {
      if (!copy.permits(domain))
        return core::fail(Errc::kConflict, "it was created without --https-domain " + domain);
    }
    return replace(copy);
  });
}

Task<Result<identity::Certificate>> WebIssuer::rotate() {
  auto may = co_await options_.check_issuer();
  if (!may) co_return std::unexpected(std::move(may).error());
  auto root = co_await core::run_on(owner_, [this]() -> Result<std::optional<identity::Certificate>> {
    if (!authority_) {
      return core::fail(Errc::kNotFound, core::message("web_authority_missing",
                                                       "This issuer has no web authority. Run the command on "
                                                       "the issuer that has been a member longest."));
    }
    KADENZA_TRY(auto made, authority_->successor(options_.self, options_.clock->wall_now()));
    KADENZA_TRY_VOID(replace(std::move(made)));
    return authority_->root();
  });
  if (!root) co_return std::unexpected(std::move(root).error());
  co_return std::move(**root);
}

Task<Result<WebCertificate>> WebIssuer::certify(std::string request, std::vector<std::string> names) {
  auto may = co_await options_.check_issuer();
  if (!may) co_return std::unexpected(std::move(may).error());
  // If no copy can be had, a new authority is better than no HTTPS.
  if (!fingerprint()) (void)co_await synchronise();
  auto made = co_await core::run_on(
      owner_,
      [this, request = std::move(request),
       names = std::move(names)]() -> Result<std::optional<WebCertificate>> {
        KADENZA_TRY_VOID(make_if_missing());
        KADENZA_TRY(auto certificate, authority_->certify(request, names, options_.clock->wall_now()));
        return WebCertificate{std::move(certificate), authority_->certificate(), authority_->root()};
      });
  if (!made) co_return std::unexpected(std::move(made).error());
  co_return std::move(**made);
}

void WebIssuer::serve(peers::Handlers& handlers) {
  handlers.add<v1::CopyWebAuthorityRequest>(
      [this](peers::Caller, v1::CopyWebAuthorityRequest) -> Task<Result<v1::CopyWebAuthorityReply>> {
        const std::lock_guard lock(mutex_);
        if (!authority_) co_return core::fail(Errc::kNotFound, "this node has no web authority");
        // Some devices would accept that key for any site.
        if (authority_->root().der() == authority_->certificate().der())
          co_return core::fail(Errc::kForbidden, "it signs with its root key and must be rotated first");
        v1::CopyWebAuthorityReply reply;
        KADENZA_CO_TRY(*reply.mutable_authority(), authority_->pem());
        co_return reply;
      });
  handlers.add<v1::CertifyWebRequest>(
      [this](peers::Caller, v1::CertifyWebRequest request) -> Task<Result<v1::CertifyWebReply>> {
        std::vector<std::string> names(request.names().begin(), request.names().end());
        auto made = co_await certify(request.certificate_request(), std::move(names));
        if (!made) co_return std::unexpected(std::move(made).error());
        v1::CertifyWebReply reply;
        reply.set_certificate(made->certificate.der());
        reply.set_authority(made->authority.der());
        if (made->has_intermediate()) reply.set_root(made->root.der());
        co_return reply;
      });
}

}  // namespace kadenza::distributed::enrolment
