// SPDX-License-Identifier: AGPL-3.0-or-later
#include "views/http_server.hpp"

#include <cerrno>
#include <csignal>
#include <mutex>
#include <unordered_map>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <fmt/format.h>

#include "core/await_tuple.hpp"
#include "core/log.hpp"
#include "core/spawn.hpp"
#include "views/admission/descriptors.hpp"
#include "views/connection.hpp"
#include "views/domain_source.hpp"
#include "views/tls_context.hpp"

namespace kadenza::views {

namespace asio = boost::asio;
using asio::ip::tcp;
using core::Errc;
using core::fail;

namespace {

constexpr auto kAcceptBackOff = std::chrono::milliseconds(100);
constexpr auto kAcceptWarningInterval = std::chrono::minutes(1);
constexpr auto kStopPoll = std::chrono::milliseconds(10);

std::string too_many_connections() {
  constexpr std::string_view kBody =
      R"({"type":"urn:kadenza:problem:unavailable","title":"Too many connections","status":503,)"
      R"("detail":"Too many connections are open; try again in a moment.","code":"unavailable"})";
  return fmt::format(
      "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\nRetry-After: 5\r\n"
      "Connection: close\r\nContent-Length: {}\r\n\r\n{}",
      kBody.size(), kBody);
}

/// Of one loop. Those of an address share its socket: whichever loop has time takes the next connection, and
/// keeps it.
struct Acceptor {
  tcp::acceptor acceptor;
  BoundAddress address;
};

core::Error why_not(const ListenAddress& wanted, std::string_view what,
                    const boost::system::error_code& error) {
  return {Errc::kUnavailable, core::message("http_listen_failed", "Cannot listen on {} port {}: {}: {}.",
                                            wanted.host, wanted.port, what, error.message())};
}

}  // namespace

std::string BoundAddress::url() const {
  const bool v6 = host.find(':') != std::string::npos;
  return fmt::format("{}://{}{}{}:{}", tls ? "https" : "http", v6 ? "[" : "", host, v6 ? "]" : "", port);
}

struct HttpServer::State : std::enable_shared_from_this<State> {
  State(std::vector<asio::any_io_executor> on, HttpDependencies dependencies, HttpOptions options)
      : loops(std::move(on)),
        environment{.library = dependencies.library,
                    .accounts = dependencies.accounts,
                    .network = dependencies.network,
                    .site = dependencies.site,
                    .web_authority = std::move(dependencies.web_authority),
                    .problems = dependencies.problems,
                    .health = dependencies.health,
                    .folders = dependencies.folders,
                    .users = dependencies.users,
                    .listeners = dependencies.listeners,
                    .recommendations = dependencies.recommendations,
                    .filter = dependencies.filter,
                    .transcoder = dependencies.transcoder,
                    .seek_tables = dependencies.seek_tables,
                    .invite_node = std::move(dependencies.invite_node),
                    .ingest = dependencies.ingest,
                    .write_check = std::move(dependencies.check_writable),
                    .announced_urls = std::move(dependencies.announced_urls),
                    .domain = dependencies.domain,
                    .scrobbling = dependencies.scrobbling,
                    .sessions = dependencies.sessions,
                    .metadata = dependencies.metadata,
                    .clock = dependencies.clock,
                    .access_log = std::move(dependencies.access_log),
                    .options = options,
                    .metrics = Metrics(std::move(dependencies.metrics), options.version)} {
    environment.options.limits = within_descriptor_limit(options.limits);
  }

  core::Result<void> listen(const ListenAddress& wanted);
  core::Result<void> listen(const ListenAddress& wanted, tcp::endpoint endpoint);
  core::Task<void> accept(Acceptor& acceptor);
  void serve(tcp::socket socket, bool over_tls);
  /// False over a limit.
  bool admit(const asio::ip::address& peer);
  void leave(const Connection* connection, const asio::ip::address& peer);
  void close_acceptors();
  template <class Do>
  void for_each_connection(Do&& action);
  core::Task<bool> empty_by(std::chrono::steady_clock::time_point deadline);

  const std::vector<asio::any_io_executor> loops;
  Environment environment;
  SpareDescriptor spare;
  std::vector<BoundAddress> addresses;               ///< fixed once listen() has answered
  std::vector<std::unique_ptr<Acceptor>> acceptors;  ///< likewise; one of each loop for each address

  std::mutex mutex;  ///< guards what follows
  std::shared_ptr<SSL_CTX> tls;
  std::size_t admitted = 0;
  std::size_t accepting = 0;
  std::unordered_map<const Connection*, std::weak_ptr<Connection>> connections;
};

core::Result<void> HttpServer::State::listen(const ListenAddress& wanted) {
  boost::system::error_code error;
  asio::io_context resolving;
  const auto found = tcp::resolver(resolving).resolve(wanted.host, std::to_string(wanted.port),
                                                      tcp::resolver::passive, error);
  if (error) return std::unexpected(why_not(wanted, "cannot resolve the address", error));
  auto port = wanted.port;
  for (const auto& entry : found) {
    KADENZA_TRY_VOID(listen(wanted, tcp::endpoint(entry.endpoint().address(), port)));
    port = addresses.back().port;
  }
  return {};
}

core::Result<void> HttpServer::State::listen(const ListenAddress& wanted, tcp::endpoint endpoint) {
  asio::io_context binding;
  tcp::acceptor socket(binding);
  boost::system::error_code error;
  socket.open(endpoint.protocol(), error);
  // The package listens on "[::]" too, and must start on a kernel without IPv6.
  if (error == asio::error::address_family_not_supported && endpoint.address().is_unspecified() &&
      !addresses.empty())
    return {};
  if (!error) socket.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && endpoint.protocol() == tcp::v6()) socket.set_option(asio::ip::v6_only(true), error);
  if (!error) socket.bind(endpoint, error);
  if (!error) socket.listen(asio::socket_base::max_listen_connections, error);
  if (error) return std::unexpected(why_not(wanted, "cannot bind the socket", error));
  const auto bound = socket.local_endpoint(error);
  addresses.push_back({bound.address().to_string(), bound.port(), wanted.tls});
  for (const auto& loop : loops) {
    tcp::acceptor acceptor(loop);
    acceptor.assign(endpoint.protocol(), ::fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, 0), error);
    if (error) return std::unexpected(why_not(wanted, "cannot bind the socket", error));
    acceptors.push_back(std::make_unique<Acceptor>(Acceptor{std::move(acceptor), addresses.back()}));
  }
  return {};
}

core::Task<void> HttpServer::State::accept(Acceptor& acceptor) {
  auto next_warning = core::Instant::min();
  while (!environment.stopping) {
    auto [error, socket] = co_await acceptor.acceptor.async_accept(core::kAwaitTuple);
    if (!error) {
      serve(std::move(socket), acceptor.address.tls);
    } else if (error == asio::error::operation_aborted || error == asio::error::bad_descriptor) {
      break;
    } else if (error != asio::error::connection_aborted) {  // out of descriptors or memory
      if (const auto now = environment.clock.now(); now >= next_warning) {
        core::log::warn("accepting on {} failed: {}", acceptor.address.url(), error.message());
        next_warning = now + kAcceptWarningInterval;
      }
      if (error == asio::error::no_descriptors || error.value() == ENFILE) {
        const auto response = acceptor.address.tls ? std::string() : too_many_connections();
        const auto rejected = spare.reject_pending(acceptor.acceptor.native_handle(), response);
        for (unsigned i = 0; i < rejected; ++i) environment.metrics.connection_refused();
      }
      asio::steady_timer timer(acceptor.acceptor.get_executor(), kAcceptBackOff);
      co_await timer.async_wait(core::kAwaitTuple);
    }
  }
  const std::lock_guard lock(mutex);
  --accepting;
}

bool HttpServer::State::admit(const asio::ip::address& peer) {
  const std::lock_guard lock(mutex);
  if (environment.stopping || !environment.gate.enter(peer, environment.clock.now())) return false;
  ++admitted;
  environment.metrics.connection_opened();
  return true;
}

void HttpServer::State::leave(const Connection* connection, const asio::ip::address& peer) {
  environment.gate.leave(peer);
  environment.metrics.connection_closed();
  const std::lock_guard lock(mutex);
  connections.erase(connection);
  --admitted;
}

void HttpServer::State::serve(tcp::socket socket, bool over_tls) {
  boost::system::error_code error;
  const auto peer = socket.remote_endpoint(error);
  if (error) return;
  if (!admit(peer.address())) {
    environment.metrics.connection_refused();
    if (!over_tls) {
      socket.native_non_blocking(true, error);
      socket.send(asio::buffer(too_many_connections()), 0, error);
    }
    return;
  }
  std::shared_ptr<SSL_CTX> context;
  if (over_tls) {
    const std::lock_guard lock(mutex);
    context = tls;
  }
  const auto on = socket.get_executor();
  const auto connection = std::make_shared<Connection>(std::move(socket), peer, context.get(), environment);
  {
    const std::lock_guard lock(mutex);
    connections.emplace(connection.get(), connection);
  }
  auto finished = [self = shared_from_this(), connection,
                   address = peer.address()](const std::exception_ptr& failure) {
    self->leave(connection.get(), address);
    if (failure) std::rethrow_exception(failure);
  };
  core::spawn(on, connection->run(), std::move(finished), connection->cancellation());
}

void HttpServer::State::close_acceptors() {
  for (auto& acceptor : acceptors)
    asio::post(acceptor->acceptor.get_executor(), [self = shared_from_this(), &acceptor] {
      boost::system::error_code ignored;
      acceptor->acceptor.close(ignored);
    });
}

template <class Do>
void HttpServer::State::for_each_connection(Do&& action) {
  std::vector<std::shared_ptr<Connection>> open;
  {
    const std::lock_guard lock(mutex);
    for (const auto& [raw, connection] : connections)
      if (auto held = connection.lock()) open.push_back(std::move(held));
  }
  for (const auto& connection : open) action(*connection);
}

core::Task<bool> HttpServer::State::empty_by(std::chrono::steady_clock::time_point deadline) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  for (;;) {
    {
      const std::lock_guard lock(mutex);
      if (admitted == 0 && accepting == 0) co_return true;
    }
    if (std::chrono::steady_clock::now() >= deadline) co_return false;
    timer.expires_after(kStopPoll);
    co_await timer.async_wait(core::kAwaitTuple);
  }
}

HttpServer::HttpServer(std::vector<asio::any_io_executor> loops, HttpDependencies dependencies,
                       HttpOptions options)
    : state_(std::make_shared<State>(std::move(loops), std::move(dependencies), std::move(options))) {}

HttpServer::~HttpServer() = default;

core::Result<void> HttpServer::listen() {
  std::signal(SIGPIPE, SIG_IGN);  // sendfile and OpenSSL cannot be told MSG_NOSIGNAL
  const auto& options = state_->environment.options;
  KADENZA_TRY_VOID(reload_tls());
  for (const auto& wanted : options.listen) {
    if (wanted.tls && !options.tls)
      return fail(Errc::kInvalidArgument, core::message("tls_certificate_required",
                                                        "A TLS listener needs a certificate and its key."));
    if (auto listening = state_->listen(wanted); !listening) {
      state_->acceptors.clear();
      state_->addresses.clear();
      return listening;
    }
  }
  return {};
}

void HttpServer::start() {
  state_->environment.ready = state_->environment.options.ready;
  state_->accepting = state_->acceptors.size();
  for (const auto& acceptor : state_->acceptors)
    core::spawn(acceptor->acceptor.get_executor(),
                [state = state_, &acceptor] { return state->accept(*acceptor); });
}

std::vector<BoundAddress> HttpServer::addresses() const {
  return state_->addresses;
}

void HttpServer::set_ready(bool ready) {
  state_->environment.ready = ready;
}

core::Result<void> HttpServer::reload_tls() {
  const auto& files = state_->environment.options.tls;
  if (!files) return {};
  KADENZA_TRY(auto context, make_tls_context(*files));
  if (state_->environment.domain != nullptr) state_->environment.domain->certificate().offer_on(*context);
  state_->environment.metrics.certificate_read(certificate_end(*context));
  const std::lock_guard lock(state_->mutex);
  state_->tls = std::move(context);
  return {};
}

core::Task<void> HttpServer::stop() {
  const auto state = state_;
  state->environment.stopping = true;
  state->close_acceptors();
  state->for_each_connection([](Connection& connection) { connection.stop_soon(); });
  const auto deadline = std::chrono::steady_clock::now() + state->environment.options.timeouts.shutdown;
  if (co_await state->empty_by(deadline)) co_return;
  state->for_each_connection([](Connection& connection) { connection.abort(); });
  co_await state->empty_by(std::chrono::steady_clock::time_point::max());
}

}  // namespace kadenza::views
