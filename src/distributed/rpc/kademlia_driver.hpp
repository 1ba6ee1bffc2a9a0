// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "core/clock.hpp"
#include "core/error.hpp"
#include "core/task.hpp"
#include "distributed/identity/key_ring.hpp"
#include "distributed/kademlia/codec.hpp"
#include "distributed/kademlia/node.hpp"
#include "distributed/rpc/secure_random.hpp"
#include "distributed/rpc/udp_seal.hpp"
#include "distributed/rpc/udp_socket.hpp"

namespace kadenza::distributed::rpc {

/// Datagrams and bytes (of UDP payload) since the start, and what was dropped before it reached the node.
struct WireCounters {
  std::uint64_t datagrams_in = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t datagrams_out = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t not_sent = 0;
  std::uint64_t dropped_size = 0;    ///< shorter or longer than any of ours
  std::uint64_t dropped_header = 0;  ///< not a datagram of this service or version
  std::uint64_t dropped_unknown_key = 0;
  std::uint64_t dropped_not_authentic = 0;  ///< changed on its way, or sealed by someone who has no key
  std::uint64_t dropped_malformed = 0;      ///< sealed by a member, and not a message all the same
};

/// One node's view of the network, for `kadenza network` and for metrics.
struct NetworkSnapshot {
  enum class ContactState : std::uint8_t { kGood, kFailing, kDead };
  struct ContactView {
    kademlia::Contact contact;
    core::Duration rtt{};
    core::Duration checked_ago{};  ///< since it was last heard or, failing that, tried
    ContactState state = ContactState::kGood;
  };
  struct BucketView {
    std::size_t shared_bits = 0;  ///< with our own id; the last bucket: these or more
    std::vector<ContactView> contacts;
    std::vector<ContactView> replacements;  ///< heard of, or crowded out; no rtt = never met
  };
  kademlia::Contact self;
  double size_estimate = 1;
  bool joined = false;
  bool link_suspected = false;
  std::vector<BucketView> buckets;
  kademlia::Counters messages;
  kademlia::RoundTrips round_trips;
  WireCounters wire;
};

/// Stands in routing tables for a node of which no UDP address is known; nothing is sent there.
bool is_tunnel_endpoint(const kademlia::Endpoint& endpoint) noexcept;

/// A KademliaNode behind one UDP socket: the socket carries our requests, others' requests and the replies to
/// both. Everything runs on one strand; the public functions may be called from
/// anywhere. Shared: its own handlers keep it alive until stop() has finished.
class KademliaDriver : public std::enable_shared_from_this<KademliaDriver> {
 public:
  struct Options {
    core::NodeId id;
    identity::KeyRing keys;
    boost::asio::ip::udp::endpoint listen;
    std::optional<kademlia::Endpoint> advertise;  ///< where others reach us, if it is not where we send from
    std::uint8_t capacity_class = 1;
    std::vector<kademlia::Endpoint> seeds;
    std::filesystem::path saved_table;  ///< empty = none is kept
    /// Between two times that the table is saved, doubling up to the second: a node that dies young finds
    /// the others again, too.
    core::Duration save_interval_min = std::chrono::seconds(2);
    core::Duration save_interval_max = std::chrono::minutes(5);
    kademlia::Config config;
  };

  /// Carries requests to nodes that UDP does not reach. Called on the driver's strand; must not block.
  class Tunnel {
   public:
    struct Known {
      bool supported = false;  ///< the node answers requests that come this way
      bool behind_nat = false;
      std::optional<kademlia::Endpoint> verified = {};  ///< where it says that it is reachable
    };
    using Done = std::function<void(core::Result<std::string>)>;  ///< any thread; at most once

    virtual ~Tunnel() = default;
    virtual Known known(const core::NodeId& node) const = 0;
    /// Has `to` call answer() with the request.
    virtual void send(const kademlia::Contact& to, std::string request, Done done) = 0;
  };

  /// Binds the socket and reads the saved table; a damaged one is only logged. Blocking. As
  /// UdpSocket::open(). `blocking`: where files are written. `clock` must outlive the driver and be the
  /// machine's own.
  static core::Result<std::shared_ptr<KademliaDriver>> open(boost::asio::any_io_executor executor,
                                                            boost::asio::any_io_executor blocking,
                                                            const core::Clock& clock, Options options);

  /// Begins to answer and to look for others.
  void start();
  /// Ends lookups (kUnavailable), closes the socket and saves the table. To be awaited once before the last
  /// owner goes.
  core::Task<void> stop();

  /// kDeadlineExceeded, kCancelled (by Asio's cancellation), kTooManyRequests, kUnavailable (stopped).
  core::Task<core::Result<kademlia::LookupResult>> lookup(kademlia::Key target, kademlia::LookupGoal goal,
                                                          core::Deadline deadline);
  core::Task<NetworkSnapshot> snapshot();
  /// New keys, the current one first; replaces all that were there.
  core::Task<void> set_keys(identity::KeyRing keys);

  /// Ignores the messages of the nodes for which this returns true, so that they count as offline. Called on
  /// the driver's strand.
  void set_ignored(std::function<bool(const core::NodeId&)> is_ignored);

  /// `tunnel` must live until it has been replaced by null.
  core::Task<void> set_tunnel(Tunnel* tunnel);
  /// The reply to a request that came through another node's tunnel. kInvalidArgument, kTooManyRequests,
  /// kUnavailable.
  core::Task<core::Result<std::string>> answer(std::string request);
  /// Pings these members if no contact answers.
  void meet_if_isolated(std::vector<core::NodeId> members);
  /// Pings the one that kademlia::missing_member() picks.
  void meet_missing(std::vector<core::NodeId> members, std::size_t turn);
  /// A member was reached after an outage: pings it, and the contacts that have failed.
  void link_restored(const core::NodeId& member);

  const core::NodeId& id() const noexcept { return options_.id; }
  kademlia::Endpoint local() const { return local_; }

 private:
  struct Waiting;
  struct UdpPath {
    std::optional<core::Instant> replied;
    bool failed = false;  ///< the tunnel has brought a reply that UDP has not
  };
  struct Tunnelled {
    kademlia::Contact to;
    std::uint64_t transaction = 0;
    core::Instant at;
    bool needed = false;  ///< UDP was not expected to work
  };
  using Strand = boost::asio::strand<boost::asio::any_io_executor>;

  KademliaDriver(Strand strand, boost::asio::any_io_executor blocking, const core::Clock& clock,
                 Options options, UdpSocket socket);

  core::Task<core::Result<kademlia::LookupResult>> lookup_on_strand(kademlia::Key target,
                                                                    kademlia::LookupGoal goal,
                                                                    core::Deadline deadline);
  core::Task<NetworkSnapshot> snapshot_on_strand();
  core::Task<void> stop_on_strand();
  void wait_readable();
  void on_readable();
  bool quotes_open_request(const UdpSocket::Unreachable& news);
  void receive_one(const UdpSocket::Datagram& datagram, core::Instant now);
  void carry_out();
  kademlia::Endpoint endpoint_of(const core::NodeId& node) const;
  UdpPath& udp_path(const core::NodeId& node);
  bool needs_tunnel(const kademlia::Contact& to);
  void tunnel_if_needed(const kademlia::Message& request, std::span<const std::uint8_t> plain);
  void tunnel_answered(const Tunnelled& sent, const core::Result<std::string>& bytes);
  core::Result<std::string> answer_on_strand(const std::string& request);
  void meet(const std::vector<core::NodeId>& nodes);
  void rearm();
  void save_later();
  core::Task<void> save();
  std::vector<kademlia::Contact> contacts_to_save() const;

  Strand strand_;
  boost::asio::any_io_executor blocking_;
  const core::Clock& clock_;
  Options options_;
  UdpSocket socket_;
  kademlia::Endpoint local_;
  SecureRandom random_;
  UdpSeal seal_;
  kademlia::Codec codec_;
  kademlia::KademliaNode node_;
  kademlia::Outbox outbox_;
  WireCounters wire_;
  std::vector<kademlia::Contact> saved_;
  std::vector<kademlia::Contact> in_file_;  ///< sorted by id
  std::function<bool(const core::NodeId&)> is_ignored_;
  Tunnel* tunnel_ = nullptr;
  std::unordered_map<core::NodeId, UdpPath> udp_paths_;
  boost::unordered_flat_map<std::uint64_t, std::shared_ptr<Waiting>> waiting_;  ///< by LookupId
  boost::asio::steady_timer wakeup_;
  core::Instant armed_ = core::Instant::max();
  core::Duration save_interval_;
  boost::asio::steady_timer save_timer_;
  bool stopped_ = false;
};

}  // namespace kadenza::distributed::rpc
