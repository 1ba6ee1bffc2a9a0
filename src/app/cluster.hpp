// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/strand.hpp>

#include "core/background.hpp"
#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/health.hpp"
#include "core/system_timers.hpp"
#include "core/task.hpp"
#include "distributed/cluster/document.hpp"
#include "distributed/cluster/document_ledger.hpp"
#include "distributed/cluster/exchange.hpp"
#include "distributed/connectivity/connectivity.hpp"
#include "distributed/control/control_server.hpp"
#include "distributed/enrolment/admission.hpp"
#include "distributed/enrolment/document_membership.hpp"
#include "distributed/enrolment/enrolment.hpp"
#include "distributed/enrolment/key_keeper.hpp"
#include "distributed/enrolment/standing.hpp"
#include "distributed/enrolment/web_issuer.hpp"
#include "distributed/enrolment/web_sources.hpp"
#include "distributed/peers/handlers.hpp"
#include "distributed/rpc/kademlia_driver.hpp"
#include "distributed/rpc/peer_connections.hpp"
#include "distributed/rpc/rpc_server.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "distributed/rpc/tls/tls_identity.hpp"
#include "interface/serve_options.hpp"
#include "operations/cluster_access.hpp"
#include "operations/health/cluster_status.hpp"
#include "services/accounts/account_keys.hpp"

namespace kadenza::app {

/// A node as a member of its cluster: its identity towards the others, the cluster document, calls to and
/// from other members. Owned by Node, which stops it before it destroys it.
class Cluster final : public operations::ClusterAccess {
 public:
  struct Options {
    distributed::enrolment::Standing standing;
    interface::NetworkOptions network;
    distributed::cluster::Settings settings;  ///< of a cluster that begins here
    std::filesystem::path data;
    boost::asio::any_io_executor io;
    boost::asio::any_io_executor blocking;
    const core::Clock* clock = nullptr;
    std::shared_ptr<distributed::rpc::KademliaDriver> kademlia;  ///< its port is the server's, too
    distributed::control::ControlServer* control = nullptr;      ///< gets the commands about the cluster
    std::vector<std::string> web_domains;                        ///< as WebIssuer::Options::domains
    std::string version;                                         ///< of the program
  };

  /// Reads the document. Blocking. Serves nothing yet: others may add to handlers() first.
  static core::Result<std::unique_ptr<Cluster>> open(Options options);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  distributed::peers::Handlers& handlers() noexcept override { return handlers_; }
  distributed::peers::Peers& peers() noexcept override { return *peers_; }
  distributed::cluster::ClusterDocument& document() noexcept override { return *document_; }
  distributed::cluster::ClusterExchange& exchange() noexcept override { return *exchange_; }
  distributed::control::ControlServer& control() noexcept override { return *options_.control; }
  std::shared_ptr<const services::accounts::AccountKeys> account_keys() const override {
    return account_keys_;
  }
  services::accounts::InvitationLedger& ledger() noexcept { return *ledger_; }
  operations::ClusterStatus& status() noexcept override { return *status_; }
  const std::string& name() const noexcept override { return options_.standing.identity.name; }
  /// Who certifies nodes to browsers.
  std::vector<distributed::enrolment::WebSource> web_sources();
  /// As WebIssuer::rotate(); kConflict on an issuer that copies its authority from another.
  core::Task<core::Result<distributed::identity::Certificate>> rotate_web_authority();
  /// This node began the cluster.
  bool founder() const;

  /// Connections of others that this node refused, and answers to its own that it did not believe.
  distributed::rpc::RefusalCounters::Snapshot refusals() const;

  distributed::connectivity::Connectivity& connectivity() noexcept override { return *connectivity_; }
  bool cut_off() const { return connectivity_->cut_off(); }
  void describe_paths(core::NetworkSnapshot& snapshot) const { connectivity_->describe(snapshot); }

  /// Where a member has been verified to accept connections.
  std::optional<distributed::kademlia::Endpoint> dialled_endpoint(const core::NodeId& member) const override;

  /// Before start(). `check` tells a removal which songs it would lose.
  void set_health_check(std::function<core::Task<core::Result<core::LibraryHealth>>()> check) {
    check_health_ = std::move(check);
  }

  /// From now on calls `changed` when the machine has other addresses.
  void watch_addresses(std::function<void()> changed);

  /// Lists this node in the document, if that lacks it.
  core::Task<core::Result<void>> register_self() { return enrolment_->register_self(); }

  /// Begins to serve other members. Blocking.
  core::Result<void> start();
  core::Task<void> stop();

  /// Before start(), the seeds.
  std::vector<distributed::kademlia::Contact> known_contacts() const override;
  /// Where a member is; from memory or by a lookup.
  core::Task<core::Result<distributed::kademlia::Contact>> find_contact(core::NodeId id,
                                                                        core::Deadline deadline) override;

 private:
  explicit Cluster(Options options);
  core::Result<void> open_document();
  core::Result<void> build();
  void build_transport();
  void build_admission();
  distributed::rpc::tls::TlsIdentity::IsMember member_check();
  void identity_changed(const distributed::identity::NodeIdentity& own);
  bool believes_removed_issuers() const;
  void keys_changed(const distributed::identity::ClusterKeys& keys);
  void use_account_keys(const distributed::identity::KeyRing& ring);
  core::Task<void> keep_up();
  core::Task<void> look_after_membership();
  core::Task<void> look_after_keys();
  core::Task<void> ask_version(core::NodeId id, core::Deadline deadline);
  core::Task<void> watch_outdated_members();
  core::Task<void> copy_web_authority();
  distributed::enrolment::WebIssuers web_issuers();
  core::Task<core::Result<void>> check_removal(distributed::enrolment::Member member);
  core::Task<void> update_feature_level();
  core::Task<void> publish_web_authority();
  core::Task<void> write(distributed::cluster::ClusterDocument::Write change);
  core::Task<void> note_contacts();
  std::vector<std::string> addresses() const;
  boost::json::array admin_names();
  core::Task<core::Result<boost::json::value>> detach_at_next_start();
  core::Task<std::vector<distributed::kademlia::Contact>> seeds();

  Options options_;
  const core::NodeId self_;
  core::SystemTimers timers_;
  distributed::rpc::SecureRandom random_;
  boost::asio::strand<boost::asio::any_io_executor> strand_;

  mutable std::mutex contacts_mutex_;  ///< guards contacts_
  std::vector<distributed::kademlia::Contact> contacts_;

  std::unique_ptr<distributed::cluster::ClusterDocument> document_;
  std::shared_ptr<distributed::rpc::tls::TlsIdentity> identity_;
  std::unique_ptr<distributed::rpc::PeerConnections> peers_;
  std::unique_ptr<distributed::cluster::ClusterExchange> exchange_;
  std::unique_ptr<distributed::cluster::DocumentLedger> ledger_;
  std::unique_ptr<operations::ClusterStatus> status_;
  std::shared_ptr<services::accounts::AccountKeys> account_keys_ =
      std::make_shared<services::accounts::AccountKeys>();
  std::unique_ptr<distributed::enrolment::DocumentMembership> membership_;
  std::unique_ptr<distributed::enrolment::KeyKeeper> keys_;
  std::unique_ptr<distributed::enrolment::JoinDialer> join_dialer_;
  std::unique_ptr<distributed::enrolment::Admission> admission_;
  std::unique_ptr<distributed::enrolment::Enrolment> enrolment_;
  std::unique_ptr<distributed::enrolment::WebIssuer> web_issuer_;
  distributed::peers::Handlers handlers_;
  std::shared_ptr<distributed::peers::Handlers> joining_ = std::make_shared<distributed::peers::Handlers>();
  std::unique_ptr<distributed::rpc::RpcServer> server_;
  std::unique_ptr<distributed::connectivity::Connectivity> connectivity_;
  std::function<core::Task<core::Result<core::LibraryHealth>>()> check_health_;

  core::Background loops_;
  // On the strand:
  std::size_t next_key_partner_ = 0;
  core::Digest seen_;              ///< the document that this node's identity is up to date with
  core::WallTime refreshed_at_{};  ///< by the wall clock, so that a correction triggers a refresh
  std::string refresh_error_;      ///< the last one logged
};

}  // namespace kadenza::app
