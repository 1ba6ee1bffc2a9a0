// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/ids.hpp"
#include "core/task.hpp"
#include "distributed/identity/web_authority.hpp"
#include "distributed/peers/handlers.hpp"

namespace kadenza::distributed::enrolment {

/// A node's certificate for browsers, and that of the web authority which made it.
struct WebCertificate {
  identity::Certificate certificate;
  identity::Certificate authority;  ///< signed it
  identity::Certificate root;       ///< devices install it

  /// False for authorities of release 0.1.0, whose root signs directly.
  bool has_intermediate() const { return authority.der() != root.der(); }
};

/// An issuer's web authority at work: copied from another issuer, or made when the first certificate is asked
/// for, then kept. On other nodes it refuses. Thread-safe; owned by the composition root, which lets running
/// calls end before it destroys this.
class WebIssuer {
 public:
  struct Options {
    core::NodeId self;
    std::filesystem::path file;
    std::vector<std::string> domains;  ///< for a new authority; as WebAuthority::create()
    /// An error: this node may not issue.
    std::function<core::Task<core::Result<void>>()> check_issuer;
    boost::asio::any_io_executor blocking;
    const core::Clock* clock = nullptr;
    /// Fetches the authority that should replace the one with this root; none if that one is right, or if
    /// there is nothing to copy. Null on a standalone node.
    std::function<core::Task<core::Result<std::optional<identity::WebAuthority>>>(
        std::optional<core::Digest>)>
        fetch = nullptr;
  };

  explicit WebIssuer(Options options);
  WebIssuer(const WebIssuer&) = delete;
  WebIssuer& operator=(const WebIssuer&) = delete;

  /// Reads the authority, if there is one already. Blocking; before the others. kCorrupted; kConflict: it may
  /// not certify one of the domains; as read_secret_file().
  core::Result<void> load();

  /// As Options::check_issuer and WebAuthority::certify(); errors of the file.
  core::Task<core::Result<WebCertificate>> certify(std::string request, std::vector<std::string> names);

  /// Replaces the authority with a new one for the same names; returns its root. kNotFound: there is none.
  core::Task<core::Result<identity::Certificate>> rotate();
  /// Takes over what Options::fetch brings, unless it does not cover Options::domains (kConflict).
  core::Task<core::Result<void>> synchronise();
  /// Of the root; none before the first certificate.
  std::optional<core::Digest> fingerprint() const;

  /// Offers CertifyWeb and CopyWebAuthority to members; who is one, whoever serves the handlers has checked.
  void serve(peers::Handlers& handlers);

 private:
  core::Result<void> make_if_missing();
  core::Result<void> replace(identity::WebAuthority made);

  Options options_;
  boost::asio::any_io_executor owner_;  ///< a strand of `blocking`; what follows changes on it
  std::optional<identity::WebAuthority> authority_;
  mutable std::mutex mutex_;  ///< held to change authority_, and to read it off the strand
};

}  // namespace kadenza::distributed::enrolment
