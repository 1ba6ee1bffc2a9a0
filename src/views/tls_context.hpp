// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <ctime>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include <openssl/types.h>

#include "core/error.hpp"
#include "views/http_options.hpp"

namespace kadenza::views {

/// TLS for browsers and players: 1.3 and 1.2 with forward secrecy, HTTP/1.1 by ALPN. Errors name the file.
core::Result<std::shared_ptr<SSL_CTX>> make_tls_context(const TlsFiles& files);

/// A second certificate, for clients that ask by SNI for a name or one below it. Thread-safe.
class NamedCertificate {
 public:
  /// Both in PEM form. kInvalidArgument: the previous certificate stays.
  core::Result<void> set(std::string name, std::string_view chain, std::string_view key);
  void clear();
  /// This object must outlive the context's connections.
  void offer_on(SSL_CTX& context);

 private:
  static int select(SSL* session, int* alert, void* self);

  std::mutex mutex_;  ///< guards the two below
  std::string name_;
  std::shared_ptr<SSL_CTX> context_;
};

/// When the certificate in use expires.
std::time_t certificate_end(SSL_CTX& context);

}  // namespace kadenza::views
