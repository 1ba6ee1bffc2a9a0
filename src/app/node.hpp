// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/error.hpp"
#include "interface/serve_options.hpp"

namespace kadenza::app {

/// A node: every layer put together, and the threads that run it. Owned by serve(); start() and stop() are
/// called on the main thread.
class Node {
 public:
  /// `on_drained` is called, on any thread, when the node was asked to empty itself and has done so.
  Node(unsigned http_threads, std::function<void()> on_drained);
  /// Calls stop().
  ~Node();

  /// Once. What is asked of a node that did not start is only its generated password.
  core::Result<void> start(const interface::ServeOptions& options);
  /// Lets /readyz say yes: at once, or when the other nodes are met. Once, after start() succeeded.
  void become_ready();

  /// Where it listens.
  std::vector<std::string> urls() const;
  /// Where listeners reach it.
  std::vector<std::string> public_urls() const;
  /// Where other nodes reach this one by UDP; none when it is alone.
  std::optional<std::string> network_endpoint() const;
  /// This start made it the first node of a new cluster.
  bool began_cluster() const;
  /// It was started with a join token, and has inherited the folders of the node that it replaces.
  bool is_new_successor() const;
  /// The login name of the account as which the host's commands act. Once it has a generated password.
  std::string admin_name() const;
  /// That account's generated password, on the very first start only; also when the rest of that start
  /// failed.
  std::optional<std::string> take_generated_password();

  /// Reads the TLS certificate again. On an error the old one stays in use.
  core::Result<void> reload_certificate();

  /// Stops accepting, lets requests under way finish, flushes and ends the threads. Once.
  void stop();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace kadenza::app
