// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <openssl/types.h>

#include "core/error.hpp"
#include "core/feature_level.hpp"
#include "core/ids.hpp"
#include "distributed/identity/certificate.hpp"
#include "distributed/identity/node_key.hpp"
#include "distributed/rpc/peer_versions.hpp"

namespace kadenza::distributed::rpc::tls {

/// The TLS server name of those who have no certificate yet and want one.
inline constexpr std::string_view kJoinServerName = "join.kadenza";

/// What a node shows of itself and whom it believes, as PEM. A node's certificate has its id (52 characters)
/// as DNS name, and is for both ends of TLS.
struct Credentials {
  std::string certificate;  ///< the node's own, then intermediate ones, if any
  std::string authorities;  ///< the cluster's, one or more
};

/// TLS settings made of one set of credentials. Immutable; any thread.
struct TlsContexts {
  std::shared_ptr<SSL_CTX> server;
  std::shared_ptr<SSL_CTX> client;
  std::vector<identity::Certificate> authorities;
};

/// A node's identity in TLS, shared by its server and its connections to others. Any thread.
class TlsIdentity {
 public:
  /// False for nodes that were removed, or were never members; called from any thread, in every handshake
  /// and for every call that is served.
  using IsMember = std::function<bool(const core::NodeId&)>;

  /// kInvalidArgument: the certificate is not this key's, has another name than its id, or is not signed by
  /// one of the authorities. `version` is the program's, which handshakes announce.
  static core::Result<std::shared_ptr<TlsIdentity>> create(const identity::NodeKey& key,
                                                           const Credentials& credentials, IsMember is_member,
                                                           std::string_view version = kOldestPeerVersion);

  /// New handshakes use these; connections that exist stay. As create(); on an error the old ones stay.
  core::Result<void> replace(const Credentials& credentials);

  /// What the cluster document says about a node. An id is the hash of the key that the handshake proves, so
  /// a listed member is accepted whoever signed its certificate, and also after it has expired.
  enum class Listing : std::uint8_t { kUnknown, kListed, kRemoved };
  /// Before the first handshake; `listing` is called from any thread. Without it every node is unknown.
  void set_listing(std::function<Listing(const core::NodeId&)> listing) { listing_ = std::move(listing); }
  Listing listing(const core::NodeId& id) const { return listing_ ? listing_(id) : Listing::kUnknown; }

  /// A member has refused this node because it was removed from the cluster.
  void note_revoked() const noexcept { revoked_ = true; }
  bool revoked() const noexcept { return revoked_; }

  /// Shown to joining nodes in place of the node's certificate: they trust only the authority in their token.
  void set_joining_certificate(identity::Certificate certificate);
  std::optional<identity::Certificate> joining_certificate() const;

  const core::NodeId& id() const noexcept { return id_; }
  bool is_member(const core::NodeId& id) const { return is_member_(id); }
  std::shared_ptr<const TlsContexts> contexts() const;

  /// The cluster's feature level: nodes below it are neither called nor served.
  core::FeatureLevel required_level() const noexcept { return required_level_; }
  void require_level(core::FeatureLevel level) noexcept { required_level_ = level; }
  /// One byte for the feature level, and then the version.
  const std::string& announcement() const noexcept { return announcement_; }
  PeerVersions& versions() const noexcept { return versions_; }

 private:
  TlsIdentity(const identity::NodeKey& key, IsMember is_member);
  core::Result<std::shared_ptr<const TlsContexts>> make(const Credentials& credentials) const;

  core::NodeId id_;
  std::shared_ptr<EVP_PKEY> key_;
  IsMember is_member_;
  std::function<Listing(const core::NodeId&)> listing_;
  mutable std::atomic<bool> revoked_ = false;
  std::string announcement_;
  mutable PeerVersions versions_;
  std::atomic<core::FeatureLevel> required_level_ = core::kFirstFeatureLevel;
  mutable std::mutex mutex_;  ///< guards what follows
  std::shared_ptr<const TlsContexts> contexts_;
  std::optional<identity::Certificate> joining_certificate_;
};

/// For a client without a certificate, who wants to join: no server, no authorities.
core::Result<std::shared_ptr<const TlsContexts>> make_join_contexts();

}  // namespace kadenza::distributed::rpc::tls
