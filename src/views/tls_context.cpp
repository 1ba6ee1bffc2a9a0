// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/tls_context.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "core/check.hpp"
#include "core/text.hpp"

namespace kadenza::views {

using core::Errc;
using core::fail;

namespace {

std::string last_tls_error() {
  char text[256] = "unknown error";
  if (const auto code = ERR_peek_last_error()) ERR_error_string_n(code, text, sizeof text);
  ERR_clear_error();
  return text;
}

int select_protocol(SSL*, const unsigned char** out, unsigned char* out_length, const unsigned char* offered,
                    unsigned int offered_length, void*) {
  static constexpr unsigned char kHttp11[] = "\x08http/1.1";
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, out_length, kHttp11, sizeof kHttp11 - 1, offered, offered_length) !=
      OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

core::Result<std::shared_ptr<SSL_CTX>> context_without_certificate() {
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return fail(Errc::kInternal, "TLS cannot be set up: " + last_tls_error());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context.get(), "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                         SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA |
                                         SSL_OP_IGNORE_UNEXPECTED_EOF);
  // A write that has to be repeated is repeated from another buffer; idle connections hold none.
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                      SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_num_tickets(context.get(), 1);
  SSL_CTX_set_session_id_context(context.get(), reinterpret_cast<const unsigned char*>("kadenza"), 7);
  SSL_CTX_set_alpn_select_cb(context.get(), select_protocol, nullptr);
  return context;
}

bool use_pem(SSL_CTX* context, std::string_view chain, std::string_view key) {
  const auto open = [](std::string_view text) {
    return std::unique_ptr<BIO, decltype(&BIO_free)>(
        BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free);
  };
  const auto certificates = open(chain);
  for (bool leaf = true;; leaf = false) {
    const std::unique_ptr<X509, decltype(&X509_free)> one(
        PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr), X509_free);
    if (!one) break;
    if ((leaf ? SSL_CTX_use_certificate(context, one.get()) : SSL_CTX_add1_chain_cert(context, one.get())) !=
        1)
      return false;
  }
  ERR_clear_error();  // the end of the chain
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> secret(
      PEM_read_bio_PrivateKey(open(key).get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  return secret && SSL_CTX_use_PrivateKey(context, secret.get()) == 1 &&
         SSL_CTX_check_private_key(context) == 1;
}

}  // namespace

core::Result<void> NamedCertificate::set(std::string name, std::string_view chain, std::string_view key) {
  KADENZA_TRY(auto context, context_without_certificate());
  if (!use_pem(context.get(), chain, key)) return fail(Errc::kInvalidArgument, last_tls_error());
  const std::lock_guard lock(mutex_);
  name_ = std::move(name);
  context_ = std::move(context);
  return {};
}

void NamedCertificate::clear() {
  const std::lock_guard lock(mutex_);
  context_.reset();
}

void NamedCertificate::offer_on(SSL_CTX& context) {
  SSL_CTX_set_tlsext_servername_callback(&context, select);
  SSL_CTX_set_tlsext_servername_arg(&context, this);
}

int NamedCertificate::select(SSL* session, int* /*alert*/, void* self) {
  const char* requested = SSL_get_servername(session, TLSEXT_NAMETYPE_host_name);
  const std::string host = core::lower_ascii(requested != nullptr ? requested : "");
  auto& named = *static_cast<NamedCertificate*>(self);
  const std::lock_guard lock(named.mutex_);
  if (!named.context_ || (host != named.name_ && !host.ends_with("." + named.name_)))
    return SSL_TLSEXT_ERR_NOACK;
  SSL_set_SSL_CTX(session, named.context_.get());
  return SSL_TLSEXT_ERR_OK;
}

core::Result<std::shared_ptr<SSL_CTX>> make_tls_context(const TlsFiles& files) {
  KADENZA_TRY(auto context, context_without_certificate());
  if (SSL_CTX_use_certificate_chain_file(context.get(), files.certificate.c_str()) != 1)
    return fail(Errc::kInvalidArgument,
                core::message("tls_certificate_unusable", "The TLS certificate {} cannot be used: {}.",
                              files.certificate.string(), last_tls_error()));
  if (SSL_CTX_use_PrivateKey_file(context.get(), files.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return fail(Errc::kInvalidArgument,
                core::message("tls_key_unusable", "The TLS key {} cannot be used: {}.", files.key.string(),
                              last_tls_error()));
  return context;
}

std::time_t certificate_end(SSL_CTX& context) {
  std::tm parts{};
  const X509* certificate = SSL_CTX_get0_certificate(&context);
  KADENZA_CHECK(certificate != nullptr && ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) == 1);
  return ::timegm(&parts);
}

}  // namespace kadenza::views
