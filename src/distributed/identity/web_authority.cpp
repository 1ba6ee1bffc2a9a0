// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/identity/web_authority.hpp"

#include <array>

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include "distributed/identity/certificate_maker.hpp"
#include "distributed/identity/web_names.hpp"

namespace kadenza::distributed::identity {
namespace {

using core::Errc;
using core::fail;

using Constraints = std::unique_ptr<NAME_CONSTRAINTS, FreeWith<NAME_CONSTRAINTS_free>>;

/// Nobody on the Internet has these: RFC 1918, 3927, 4193, 4291, 6598, 6761, 6762, 8375 and what home routers
/// use.
constexpr std::string_view kPrivate =
    "critical,"
    "permitted;IP:127.0.0.0/255.0.0.0,permitted;IP:10.0.0.0/255.0.0.0,permitted;IP:172.16.0.0/255.240.0.0,"
    "permitted;IP:192.168.0.0/255.255.0.0,permitted;IP:169.254.0.0/255.255.0.0,"
    "permitted;IP:100.64.0.0/255.192.0.0,"
    "permitted;IP:::1/ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff,permitted;IP:fc00::/fe00::,"
    "permitted;IP:fe80::/ffc0::,"
    "permitted;DNS:localhost,permitted;DNS:local,permitted;DNS:lan,permitted;DNS:home,"
    "permitted;DNS:internal,permitted;DNS:home.arpa,permitted;DNS:test";

std::string constraints(std::span<const std::string> domains) {
  std::string text(kPrivate);
  for (const std::string& domain : domains) {
    if (!is_address(domain)) {
      text += ",permitted;DNS:" + domain;
    } else if (domain.find(':') == std::string::npos) {
      text += ",permitted;IP:" + domain + "/255.255.255.255";
    } else {
      text += ",permitted;IP:" + domain + "/ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff";
    }
  }
  return text;
}

bool add_issuer(X509_NAME* name, const core::NodeId& issuer) {
  const std::string id = issuer.text();
  return X509_NAME_add_entry_by_NID(name, NID_serialNumber, MBSTRING_ASC,
                                    reinterpret_cast<const unsigned char*>(id.data()),
                                    static_cast<int>(id.size()), -1, 0) == 1;
}

core::Result<std::vector<std::string>> checked(std::span<const std::string> names) {
  if (names.empty() || names.size() > kWebNamesMax) {
    return fail(Errc::kInvalidArgument, core::message("certificate_name_count",
                                                      "a node's certificate must have 1 to {} names, not {}",
                                                      kWebNamesMax, names.size()));
  }
  std::vector<std::string> good;
  for (const std::string& name : names) {
    KADENZA_TRY(std::string one, web_name(name));
    good.push_back(std::move(one));
  }
  return good;
}

}  // namespace

core::Result<WebAuthority> WebAuthority::create(const core::NodeId& issuer,
                                                std::span<const std::string> domains, core::WallTime now) {
  return make(issuer, now, [&](X509* made) {
    return add_extension(made, made, NID_name_constraints, constraints(domains));
  });
}

core::Result<WebAuthority> WebAuthority::successor(const core::NodeId& issuer, core::WallTime now) const {
  X509* const own = certificate_.handle();
  X509_EXTENSION* const limits = X509_get_ext(own, X509_get_ext_by_NID(own, NID_name_constraints, -1));
  return make(issuer, now,
              [&](X509* made) { return limits != nullptr && X509_add_ext(made, limits, -1) == 1; });
}

core::Result<WebAuthority> WebAuthority::make(const core::NodeId& issuer, core::WallTime now,
                                              const std::function<bool(X509*)>& add_constraints) {
  KADENZA_TRY_VOID(check_clock(now));
  const auto new_key = [] {
    return std::shared_ptr<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
  };
  const auto root_key = new_key();
  auto key = new_key();
  if (!root_key || !key) return openssl_failed();
  // The time tells a rotated root from its predecessor in a device's list.
  const std::string name =
      fmt::format("Kadenza web {} {}", issuer.text().substr(0, 10),
                  std::chrono::floor<std::chrono::seconds>(now).time_since_epoch().count());
  auto root = begin_certificate(root_key.get(), name, now, kAuthorityValidity);
  auto intermediate = begin_certificate(key.get(), name + " intermediate", now, kAuthorityValidity);
  const auto sign = [&](X509* made, const char* basic_constraints) {
    return made != nullptr && add_issuer(X509_get_subject_name(made), issuer) &&
           X509_set_issuer_name(made, X509_get_subject_name(root.get())) == 1 &&
           add_extension(made, root.get(), NID_basic_constraints, basic_constraints) &&
           add_extension(made, root.get(), NID_key_usage, "critical,keyCertSign,cRLSign") &&
           add_extension(made, root.get(), NID_ext_key_usage, "serverAuth") && add_constraints(made) &&
           add_extension(made, root.get(), NID_subject_key_identifier, "hash") &&
           (made == root.get() ||
            add_extension(made, root.get(), NID_authority_key_identifier, "keyid:always")) &&
           X509_sign(made, root_key.get(), EVP_sha256()) != 0;
  };
  if (!sign(root.get(), "critical,CA:TRUE,pathlen:1") ||
      !sign(intermediate.get(), "critical,CA:TRUE,pathlen:0")) {
    return openssl_failed();
  }
  return WebAuthority(std::move(key), Certificate(intermediate.release()), Certificate(root.release()));
}

core::Result<WebAuthority> WebAuthority::parse(std::string_view pem) {
  KADENZA_TRY(KeyAndCertificate parsed, parse_authority(pem));
  Certificate signer(parsed.certificate.release());
  const auto chain = certificates_from_pem(pem);
  Certificate root = chain ? chain->back() : signer;
  if (!signer.signed_by(root)) return fail(Errc::kCorrupted, "the root certificate is missing");
  return WebAuthority(std::move(parsed.key), std::move(signer), std::move(root));
}

core::Result<std::string> WebAuthority::pem() const {
  const bool signs_directly = root_.der() == certificate_.der();
  return key_and_certificate_pem(key_.get(), certificate_.pem() + (signs_directly ? "" : root_.pem()));
}

bool WebAuthority::permits(const std::string& name) const {
  const Constraints limits(static_cast<NAME_CONSTRAINTS*>(
      X509_get_ext_d2i(certificate_.handle(), NID_name_constraints, nullptr, nullptr)));
  const X509Handle probe(X509_new());
  if (!limits || !probe ||
      !add_extension(probe.get(), probe.get(), NID_subject_alt_name, alternative_names({&name, 1}))) {
    return false;
  }
  X509_check_purpose(probe.get(), -1, 0);  // reads the extensions; the next compares only what has been read
  return NAME_CONSTRAINTS_check(probe.get(), limits.get()) == X509_V_OK;
}

core::Result<Certificate> WebAuthority::certify(std::string_view request, std::span<const std::string> names,
                                                core::WallTime now) const {
  KADENZA_TRY_VOID(check_clock(now, &certificate_));
  KADENZA_TRY(const RequestHandle parsed, parse_request(request));
  EVP_PKEY* const key = X509_REQ_get0_pubkey(parsed.get());
  if (key == nullptr || X509_REQ_verify(parsed.get(), key) != 1) {
    return fail(Errc::kInvalidArgument, "the certificate request is not signed with the key it contains");
  }
  KADENZA_TRY(std::vector<std::string> good, checked(names));
  std::erase_if(good, [this](const std::string& name) { return !permits(name); });
  if (good.empty()) {
    return fail(Errc::kForbidden, "the web authority cannot issue a certificate for any of these names: " +
                                      fmt::format("{}", fmt::join(names, ", ")));
  }
  auto made = begin_certificate(key, "Kadenza node", now, kServerValidity);
  X509* const issuer = certificate_.handle();
  if (!made || X509_set_issuer_name(made.get(), X509_get_subject_name(issuer)) != 1 ||
      !add_extension(made.get(), issuer, NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(made.get(), issuer, NID_key_usage, "critical,digitalSignature") ||
      !add_extension(made.get(), issuer, NID_ext_key_usage, "serverAuth") ||
      !add_extension(made.get(), issuer, NID_subject_alt_name, alternative_names(good)) ||
      !add_extension(made.get(), issuer, NID_authority_key_identifier, "keyid:always") ||
      X509_sign(made.get(), key_.get(), EVP_sha256()) == 0) {
    return openssl_failed();
  }
  return Certificate(made.release());
}

std::optional<core::NodeId> web_issuer(const Certificate& certificate) {
  std::array<char, 128> text{};
  const int size = X509_NAME_get_text_by_NID(X509_get_issuer_name(certificate.handle()), NID_serialNumber,
                                             text.data(), text.size());
  if (size <= 0) return std::nullopt;
  return core::NodeId::parse(std::string_view(text.data(), static_cast<std::size_t>(size)));
}

}  // namespace kadenza::distributed::identity
