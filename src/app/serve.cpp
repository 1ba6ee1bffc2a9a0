// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/serve.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <malloc.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "app/logging.hpp"
#include "app/node.hpp"
#include "app/systemd.hpp"
#include "core/clock.hpp"
#include "core/log.hpp"
#include "core/resident_bytes.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/stopped_node.hpp"
#include "operations/https/public_urls.hpp"
#include "operations/joining/standing.hpp"
#include "operations/storage/data_folder.hpp"

namespace kadenza::app {
namespace {

using interface::trf;

/// One descriptor for each listener and file: as many as the machine's owner allows.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

void show_generated_password(Node& node) {
  if (const auto password = node.take_generated_password()) {
    fmt::print("{}\n", trf("First start: log in as {} with the password {} (it is not shown again).",
                           node.admin_name(), *password));
  }
}

void announce(Node& node, const interface::ServeOptions& options) {
  const auto& data = options.data;
  const auto urls = node.urls();
  const auto public_urls = node.public_urls();
  const auto say = [](const std::string& line) { fmt::print("{}\n", line); };
  if (const auto known = operations::check_public_address(options)) {
    for (const auto& url : public_urls) say(trf("Kadenza is ready at {}", url));
  } else {
    say(interface::translated(known.error().detail));
  }
  if (public_urls != urls) say(trf("It listens at {}", fmt::format("{}", fmt::join(urls, ", "))));
  if (const auto endpoint = node.network_endpoint()) {
    const auto& network = *options.network;
    const auto warning = operations::container_address_warning(network);
    const auto address = network.advertise ? operations::own_addresses(network, 0).front() : *endpoint;
    say(warning ? interface::translated(*warning) : trf("Other nodes reach it at {} (UDP and TCP)", address));
  }
  if (node.began_cluster()) {
    say(interface::is_service_folder(data) ? interface::tr("It has created a new cluster; each further node "
                                                           "needs a token: sudo kadenza cluster invite")
                                           : trf("It has created a new cluster; each further node needs a "
                                                 "token: kadenza cluster invite --data {}",
                                                 data.string()));
  }
  show_generated_password(node);
  if (node.is_new_successor()) {
    say(interface::is_service_folder(data)
            ? interface::tr("Next, restore the old node's folders: sudo kadenza folder restore")
            : trf("Next, restore the old node's folders: kadenza folder restore --data {}", data.string()));
  }
}

void announce_in_json(Node& node, const core::Result<void>& started) {
  boost::json::object answer;
  if (started) {
    answer["urls"] = boost::json::value_from(node.public_urls());
    answer["listens"] = boost::json::value_from(node.urls());
    if (const auto endpoint = node.network_endpoint()) answer["rpc"] = *endpoint;
    answer["new_cluster"] = node.began_cluster();
  } else {
    answer["error"] = interface::error_json(started.error());
  }
  if (const auto password = node.take_generated_password()) {
    answer["admin_user"] = node.admin_name();
    answer["admin_password"] = *password;
  }
  fmt::print("{}\n", boost::json::serialize(answer));
}

void report_start(Node& node, const interface::ServeOptions& options, const core::Result<void>& started) {
  if (options.json) {
    announce_in_json(node, started);
  } else if (started) {
    announce(node, options);
  } else {
    fmt::print(stderr, "{}kadenza: {}\n", logs_to_journal() ? "<3>" : "",
               trf("the node cannot start: {}", interface::translated(started.error().detail)));
    show_generated_password(node);
  }
  std::fflush(stdout);
}

/// glibc keeps the freed memory in the middle of its heaps. Returning it under load would cost page faults.
void trim_heap_when_idle(boost::asio::steady_timer& timer) {
  timer.expires_after(std::chrono::seconds(20));
  timer.async_wait([&timer, before = std::clock()](const boost::system::error_code& error) {
    if (error) return;
    if (std::clock() - before < CLOCKS_PER_SEC) ::malloc_trim(0);
    trim_heap_when_idle(timer);
  });
}

/// A large library's scans, repair rounds and listings each free tens of megabytes, and its backup keeps a
/// node busy for days. Trimming takes at most a hundredth of the time.
void trim_large_heap(boost::asio::steady_timer& timer, core::Duration last_took = {}) {
  timer.expires_after(std::max<core::Duration>(std::chrono::seconds(1), 100 * last_took));
  timer.async_wait([&timer](const boost::system::error_code& error) {
    if (error) return;
    constexpr std::uint64_t kLargeBytes = 128U << 20U;
    const auto began = std::chrono::steady_clock::now();
    if (core::resident_bytes() > kLargeBytes) ::malloc_trim(0);
    trim_large_heap(timer, std::chrono::steady_clock::now() - began);
  });
}

/// Waits for the end: SIGTERM or SIGINT stops the node in order, a second one at once; SIGHUP reads the
/// certificate again. No signal is missed from the call of `when_watching` on.
void wait_for_signals(Node& node, const std::function<void()>& when_watching) {
  boost::asio::io_context loop;
  boost::asio::signal_set signals(loop, SIGINT, SIGTERM, SIGHUP);
  std::function<void()> next = [&] {
    signals.async_wait([&](const boost::system::error_code& error, int signal) {
      if (error) return;
      if (signal != SIGHUP) return loop.stop();
      if (auto reloaded = node.reload_certificate(); reloaded) {
        core::log::info("the certificate was reloaded");
      } else {
        core::log::error("the old certificate stays in use: {}", reloaded.error().detail);
      }
      next();
    });
  };
  next();
  boost::asio::steady_timer idle(loop), large(loop);
  trim_heap_when_idle(idle);
  trim_large_heap(large);
  when_watching();
  loop.run();
}

/// For a program of a few threads that passes on pieces of a megabyte. By default glibc has 8 arenas a core,
/// each of which keeps what was freed in it, and gives a piece's memory back when it is freed, so that the
/// next one is taken anew, page fault by page fault.
void tune_allocator() {
  ::mallopt(M_ARENA_MAX, 2);
  ::mallopt(M_MMAP_THRESHOLD, 4 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 16 << 20);
}

}  // namespace

int serve(const interface::ServeOptions& options) {
  set_up_logging(options.log_level, options.log_format);
  std::signal(SIGPIPE, SIG_IGN);
  ::umask(S_IRWXG | S_IRWXO);  // what a node writes is its owner's, in whatever folder
  raise_descriptor_limit();
  tune_allocator();

  // There is one way out: the one by which its owner ends it, too.
  Node node(options.threads, [] { ::kill(::getpid(), SIGTERM); });
  const auto started = node.start(options);
  if (operations::check_has_node(options.data) && operations::check_owner(options.data))
    interface::record_start(options.data, started);
  if (!started) {
    report_start(node, options, started);
    return EXIT_FAILURE;
  }
  wait_for_signals(node, [&] {  // who hears that it is ready may stop it at once
    node.become_ready();
    notify_systemd("READY=1");
    report_start(node, options, started);
  });
  std::signal(SIGINT, SIG_DFL);
  std::signal(SIGTERM, SIG_DFL);
  notify_systemd("STOPPING=1");
  core::log::info("stopping: waiting for requests in progress to finish");
  node.stop();
  core::log::info("stopped");
  return EXIT_SUCCESS;
}

}  // namespace kadenza::app
