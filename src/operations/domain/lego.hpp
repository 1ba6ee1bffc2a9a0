// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include "distributed/domain/replies.hpp"
#include "operations/domain/store.hpp"

namespace kadenza::operations {

/// One run of the ACME client lego, in a folder that is deleted afterwards
/// (docs/design/decisions/certificates.md). lego never gets the DNS token: it prints each challenge, and is
/// suspended until `OnChallenge` returns. The process ends with its coroutine or with the node. One at a
/// time, on the domain's strand.
class Lego {
 public:
  using OnChallenge = std::function<core::Task<domain::Outcome<>>(std::string value)>;
  struct Issued {
    domain::Certificate certificate;
    bool still_authorized = false;  ///< its account can order further certificates without a challenge
  };

  /// Finds lego in PATH. kUnavailable says how to install it.
  static core::Result<std::filesystem::path> find();

  Lego(const DomainStore& store, std::optional<std::filesystem::path> roots);
  Lego(const Lego&) = delete;
  Lego& operator=(const Lego&) = delete;
  ~Lego();

  /// Fails if the installed version takes other flags.
  core::Task<domain::Outcome<>> check_version();
  /// Registers a new account, orders a certificate with it and deactivates its authorizations. Gives up after
  /// 18 minutes.
  core::Task<domain::Outcome<Issued>> order(domain::Config config, OnChallenge on_challenge);
  /// Revokes the certificate with the reason keyCompromise. Also succeeds for a certificate that is revoked
  /// already.
  core::Task<domain::Outcome<>> revoke(domain::Certificate certificate);

 private:
  struct Run;
  /// Returns the end of the output.
  core::Task<domain::Outcome<std::string>> run(Run command, OnChallenge on_challenge);
  core::Result<domain::Certificate> read_certificate(const domain::Config& config) const;
  core::Result<void> write_certificate(const domain::Certificate& certificate) const;

  const DomainStore& store_;
  const std::filesystem::path folder_;
  const std::optional<std::filesystem::path> roots_;
};

}  // namespace kadenza::operations
