// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/rpc/tls/peer_check.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "core/features.hpp"
#include "distributed/rpc/tls/tls_engine.hpp"

namespace kadenza::distributed::rpc::tls {
namespace {

struct FreeStack {
  void operator()(STACK_OF(X509) * stack) const noexcept { sk_X509_free(stack); }
};
using Stack = std::unique_ptr<STACK_OF(X509), FreeStack>;

identity::Certificate shared(X509* certificate) {
  X509_up_ref(certificate);
  return identity::Certificate(certificate);
}

/// Those of the other side's certificates that are the authority whose fingerprint we were given.
Stack trusted_by_fingerprint(X509_STORE_CTX* store, const core::Digest& authority) {
  Stack trusted(sk_X509_new_null());
  auto* sent = X509_STORE_CTX_get0_untrusted(store);
  for (int i = 0; i < sk_X509_num(sent); ++i) {
    auto* certificate = sk_X509_value(sent, i);
    if (shared(certificate).fingerprint() == authority) sk_X509_push(trusted.get(), certificate);
  }
  return trusted;
}

Refusal refusal_of_chain(int error) {
  return error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID
             ? Refusal::kExpired
             : Refusal::kUnknownAuthority;
}

std::optional<Refusal> check_id(PeerCheck& check, X509* certificate) {
  const auto id = shared(certificate).node();
  if (!id || (check.wanted && *check.wanted != *id)) return Refusal::kWrongId;
  if (check.identity != nullptr && !check.identity->is_member(*id)) return Refusal::kRemoved;
  // A joiner has no identity. Members check each call instead, so that Describe always passes.
  if (check.identity == nullptr && check.level < core::kFeatureLevel) return Refusal::kOldRelease;
  check.id = *id;
  return std::nullopt;
}

TlsIdentity::Listing listing_of(const PeerCheck& check, X509* certificate) {
  const auto id = shared(certificate).node();
  return id && check.identity != nullptr ? check.identity->listing(*id) : TlsIdentity::Listing::kUnknown;
}

PeerCheck& check_of(const SSL* ssl) {
  return *static_cast<PeerCheck*>(SSL_get_app_data(ssl));
}

int verify(X509_STORE_CTX* store, void*) {
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& check = check_of(ssl);
  Stack trusted;
  if (check.authority) {
    trusted = trusted_by_fingerprint(store, *check.authority);
    X509_STORE_CTX_set0_trusted_stack(store, trusted.get());
  }
  const auto listing = listing_of(check, X509_STORE_CTX_get0_cert(store));
  if (listing == TlsIdentity::Listing::kUnknown && X509_verify_cert(store) != 1) {
    check.refusal = refusal_of_chain(X509_STORE_CTX_get_error(store));
    return 0;
  }
  check.refusal = check_id(check, X509_STORE_CTX_get0_cert(store));
  if (!check.refusal) return 1;
  // The alert certificate_revoked is how a removed node learns of its removal.
  const bool removed = listing == TlsIdentity::Listing::kRemoved;
  X509_STORE_CTX_set_error(store, removed ? X509_V_ERR_CERT_REVOKED : X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

/// A TLS extension of the private-use range, in ClientHello and EncryptedExtensions.
void exchange_announcements(SSL_CTX& context) {
  constexpr unsigned kExtension = 0xff4b;
  const auto add = [](SSL* ssl, unsigned, unsigned, const unsigned char** out, std::size_t* size, X509*,
                      std::size_t, int*, void*) {
    static constexpr char kLevel = core::kFeatureLevel;
    std::string_view own(&kLevel, 1);
    if (SSL_get_app_data(ssl) != nullptr && check_of(ssl).identity != nullptr)
      own = check_of(ssl).identity->announcement();
    *out = reinterpret_cast<const unsigned char*>(own.data());
    *size = own.size();
    return 1;
  };
  const auto parse = [](SSL* ssl, unsigned, unsigned, const unsigned char* in, std::size_t size, X509*,
                        std::size_t, int*, void*) {
    if (size == 0 || SSL_get_app_data(ssl) == nullptr) return 1;
    check_of(ssl).level = in[0];
    check_of(ssl).version.assign(in + 1, in + size);
    return 1;
  };
  SSL_CTX_add_custom_ext(&context, kExtension, SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS,
                         add, nullptr, nullptr, parse, nullptr);
}

int on_server_name(SSL* ssl, int* alert, void*) {
  const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr || name != kJoinServerName) return SSL_TLSEXT_ERR_OK;
  auto& check = check_of(ssl);
  check.joining = true;
  if (!check.may_join) {
    check.refusal = Refusal::kNotJoining;
    *alert = SSL_AD_UNRECOGNIZED_NAME;
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  }
  SSL_set_verify(ssl, SSL_VERIFY_NONE, nullptr);
  if (const auto own = check.identity->joining_certificate()) SSL_use_certificate(ssl, own->handle());
  // Who joins knows an authority by its fingerprint only.
  for (const auto& authority : check.contexts->authorities) SSL_add1_chain_cert(ssl, authority.handle());
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace

void attach(PeerCheck& check, TlsEngine& engine) {
  SSL_set_app_data(engine.ssl(), &check);
  if (check.authority) SSL_set_tlsext_host_name(engine.ssl(), kJoinServerName.data());
}

void install_client_check(SSL_CTX& context) {
  exchange_announcements(context);
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(&context, verify, nullptr);
}

void install_server_check(SSL_CTX& context) {
  exchange_announcements(context);
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(&context, verify, nullptr);
  SSL_CTX_set_tlsext_servername_callback(&context, on_server_name);
}

Refusal refusal_of_failure(const PeerCheck& check) {
  if (check.refusal) return *check.refusal;
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return Refusal::kOldTls;
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return Refusal::kNoCertificate;
    default:
      return Refusal::kBadHandshake;
  }
}

std::string_view describe(Refusal reason) noexcept {
  switch (reason) {
    case Refusal::kPlainText:
      return "it does not use TLS";
    case Refusal::kOldTls:
      return "it does not support TLS 1.3";
    case Refusal::kNoCertificate:
      return "it presented no certificate";
    case Refusal::kUnknownAuthority:
      return "its certificate was not issued by this cluster";
    case Refusal::kExpired:
      return "its certificate is not valid at this time (check the clocks of both machines)";
    case Refusal::kWrongId:
      return "it is not the expected node";
    case Refusal::kRemoved:
      return "it is not a current member of this cluster";
    case Refusal::kNotJoining:
      return "it does not accept join requests";
    case Refusal::kBadHandshake:
      return "the TLS handshake failed";
    case Refusal::kHandshakeTimeout:
      return "it did not respond in time";
    case Refusal::kOverLimit:
      return "too many connections are open";
    case Refusal::kProtocol:
      return "it violated the HTTP/2 protocol";
    case Refusal::kOldRelease:
      return "its release of Kadenza is too old for this cluster";
  }
  return "";
}

}  // namespace kadenza::distributed::rpc::tls
