// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/proxy.hpp"

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "app/logging.hpp"
#include "core/log.hpp"
#include "core/spawn.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "middleware/proxy/proxy.hpp"

namespace kadenza::app {

namespace asio = boost::asio;
using interface::trf;

int proxy(const interface::ProxyOptions& options) {
  set_up_logging(options.log_level, options.log_format);
  std::signal(SIGPIPE, SIG_IGN);
  asio::io_context loop(1);
  middleware::Proxy proxy(loop.get_executor(), {.servers = options.servers,
                                                .http = {.authorities = options.authorities, .timeouts = {}},
                                                .memory = middleware::NodeMemory::of_user(),
                                                .upload_limit = options.upload_limit});
  asio::signal_set signals(loop, SIGINT, SIGTERM);  // who hears that it is ready may stop it at once
  const auto started = proxy.start(options.listen.host, options.listen.port);
  if (options.json) {
    const auto answer = started ? boost::json::object{{"url", proxy.url()}}
                                : boost::json::object{{"error", interface::error_json(started.error())}};
    fmt::print("{}\n", boost::json::serialize(answer));
  } else if (started) {
    fmt::print("{}\n", trf("Kadenza's proxy is ready: give apps the address {}", proxy.url()));
  } else {
    fmt::print(stderr, "kadenza: {}\n",
               trf("the proxy cannot start: {}", interface::translated(started.error().detail)));
  }
  std::fflush(stdout);
  if (!started) return EXIT_FAILURE;

  signals.async_wait([&](const boost::system::error_code& error, int) {
    if (error) return;
    signals.clear();  // the next signal is the system's own again
    core::log::info("stopping: waiting for requests in progress to finish");
    core::spawn(loop.get_executor(), proxy.stop(), [&](const std::exception_ptr& thrown) {
      loop.stop();
      if (thrown) std::rethrow_exception(thrown);
    });
  });
  loop.run();
  core::log::info("stopped");
  return EXIT_SUCCESS;
}

}  // namespace kadenza::app
