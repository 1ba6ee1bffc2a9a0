// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/domain/lego.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <fstream>
#include <iterator>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/await_tuple.hpp"
#include "core/blocking.hpp"
#include "core/log.hpp"
#include "core/replace_file.hpp"
#include "core/unique_fd.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/domain/lego_output.hpp"
#include "distributed/identity/certificate.hpp"
#include "operations/child_process.hpp"

namespace kadenza::operations {
namespace {

constexpr std::chrono::minutes kLegoTimeout{18};
constexpr std::size_t kLegoOutputBytesMax = 64 * 1024;
constexpr unsigned kSuspendWithinSecondsMin = 3;
constexpr const char* kKeyCompromise = "1";  ///< RFC 5280, section 5.3.1

std::string content_of(const std::filesystem::path& file) {
  std::ifstream stream(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), {}};
}

}  // namespace

struct Lego::Run {
  std::string name;  ///< empty: the command needs no account
  std::string acme_directory;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
};

core::Result<std::filesystem::path> Lego::find() {
  if (auto program = find_program("lego")) return std::move(*program);
  // The download for other Linuxes brings its own.
  std::error_code unknown;
  auto bundled = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path() / "lego";
  if (bundled.is_absolute() && std::filesystem::exists(bundled, unknown)) return bundled;
  return core::fail(core::Errc::kUnavailable,
                    core::message("domain_lego_missing",
                                  "The ACME client lego is not installed on this node, so it cannot order "
                                  "certificates. Run “apt install lego”."));
}

Lego::Lego(const DomainStore& store, std::optional<std::filesystem::path> roots)
    : store_(store), folder_(store.folder / "lego"), roots_(std::move(roots)) {}

Lego::~Lego() {
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

core::Task<domain::Outcome<std::string>> Lego::run(Run command, OnChallenge on_challenge) {
  namespace asio = boost::asio;
  using asio::experimental::awaitable_operators::operator||;
  KADENZA_CO_TRY(const auto program, find());
  if (!command.name.empty()) {
    // lego insists on an address. Let's Encrypt sends no mail.
    command.arguments.insert(
        command.arguments.begin(),
        {"--path", folder_.string(), "--server", command.acme_directory, "--email", "kadenza@" + command.name,
         "--domains", command.name, "--user-agent", std::string("Kadenza/") + KADENZA_VERSION});
  }
  command.arguments.insert(command.arguments.begin(), program.string());
  if (roots_) command.environment.push_back("LEGO_CA_CERTIFICATES=" + roots_->string());
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    co_return core::fail(core::Errc::kInternal, "cannot create a pipe");
  const auto executor = co_await asio::this_coro::executor;
  asio::posix::stream_descriptor pipe(executor, ends[0]);
  core::UniqueFd write_end(ends[1]);
  ChildProcess child(std::move(command.arguments), std::move(command.environment), {write_end.get()});
  write_end.reset();

  asio::steady_timer timeout(executor, kLegoTimeout);
  std::string unread;
  std::string output;
  while (true) {
    auto line_or_timeout = asio::async_read_until(pipe, asio::dynamic_buffer(unread, kLegoOutputBytesMax),
                                                  '\n', core::kAwaitTuple) ||
                           timeout.async_wait(core::kAwaitTuple);
    const auto first = co_await std::move(line_or_timeout);
    if (first.index() == 1)
      co_return std::unexpected(domain::parse_lego_failure("timeout", store_.clock.wall_now()));
    const auto [error, length] = std::get<0>(first);
    if (error == asio::error::eof) break;
    if (error)
      co_return std::unexpected(domain::parse_lego_failure(error.message(), store_.clock.wall_now()));
    const std::string line = unread.substr(0, length);
    unread.erase(0, length);
    core::log::debug("lego: {}", domain::excerpt(line));
    if (output.size() > kLegoOutputBytesMax) output.clear();
    output += line;
    const auto value = domain::parse_challenge(line, command.name);
    if (!value || !on_challenge) continue;
    child.signal(SIGSTOP);
    KADENZA_CO_TRY_VOID(co_await on_challenge(*value));
    child.signal(SIGCONT);
  }
  if (child.wait() || output.contains("acme:error:alreadyRevoked")) co_return output;
  co_return std::unexpected(domain::parse_lego_failure(output + unread, store_.clock.wall_now()));
}

core::Task<domain::Outcome<>> Lego::check_version() {
  Run command;
  command.arguments.emplace_back("--help");
  OnChallenge none;
  KADENZA_CO_TRY(const std::string help, co_await run(std::move(command), std::move(none)));
  KADENZA_CO_TRY_VOID(domain::check_lego_flags(help));
  co_return domain::Outcome<>();
}

core::Task<domain::Outcome<Lego::Issued>> Lego::order(domain::Config config, OnChallenge on_challenge) {
  Run command{config.name(),
              config.acme_directory(),
              {"--accept-tos", "--dns", "exec", "--dns.disable-cp", "run",
               "--always-deactivate-authorizations", "true"},
              {"EXEC_PATH=/bin/echo", "EXEC_SEQUENCE_INTERVAL=1", "EXEC_PROPAGATION_TIMEOUT=300",
               "LEGO_DISABLE_CNAME_SUPPORT=true",
               // lego sleeps this long after printing a challenge, which is the time to suspend it.
               fmt::format("EXEC_POLLING_INTERVAL={}",
                           std::max(config.propagation_seconds(), kSuspendWithinSecondsMin))}};
  if (domain::has_record_sets(config))
    command.arguments.insert(command.arguments.begin(), {"--domains", "*." + config.name()});
  KADENZA_CO_TRY(const std::string output, co_await run(std::move(command), std::move(on_challenge)));
  KADENZA_CO_TRY(auto certificate, co_await core::run_on(store_.blocking, [this, &config] {
                   return read_certificate(config);
                 }));
  co_return Issued{std::move(certificate), domain::has_failed_deactivation(output)};
}

core::Task<domain::Outcome<>> Lego::revoke(domain::Certificate certificate) {
  KADENZA_CO_TRY_VOID(co_await core::run_on(store_.blocking,
                                            [this, &certificate] { return write_certificate(certificate); }));
  Run command{
      certificate.name(), certificate.acme_directory(), {"revoke", "--keep", "--reason", kKeyCompromise}, {}};
  OnChallenge none;
  KADENZA_CO_TRY_VOID(co_await run(std::move(command), std::move(none)));
  co_return domain::Outcome<>();
}

core::Result<domain::Certificate> Lego::read_certificate(const domain::Config& config) const {
  domain::Certificate certificate;
  certificate.set_name(config.name());
  certificate.set_acme_directory(config.acme_directory());
  certificate.set_chain(content_of(folder_ / "certificates" / (config.name() + ".crt")));
  certificate.set_key(content_of(folder_ / "certificates" / (config.name() + ".key")));
  const auto chain = distributed::identity::certificates_from_pem(certificate.chain());
  if (!chain || certificate.key().empty() || certificate.chain().size() > kLegoOutputBytesMax)
    return core::fail(core::Errc::kInternal, "lego left no usable certificate");
  certificate.set_not_before_ms(domain::to_ms(chain->front().not_before()));
  certificate.set_not_after_ms(domain::to_ms(chain->front().not_after()));
  std::error_code error;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_ / "accounts", error)) {
    if (!entry.is_regular_file(error)) continue;
    auto* file = certificate.add_account();
    file->set_path(entry.path().lexically_relative(folder_).string());
    file->set_content(content_of(entry.path()));
  }
  return certificate;
}

core::Result<void> Lego::write_certificate(const domain::Certificate& certificate) const {
  const auto write = [this](const std::string& path, const std::string& content) -> core::Result<void> {
    if (path.starts_with('/') || path.contains(".."))
      return core::fail(core::Errc::kCorrupted, "invalid path");
    std::error_code ignored;
    std::filesystem::create_directories((folder_ / path).parent_path(), ignored);
    return core::replace_file(folder_ / path, content, 0600);
  };
  for (const auto& file : certificate.account()) KADENZA_TRY_VOID(write(file.path(), file.content()));
  return write("certificates/" + certificate.name() + ".crt", certificate.chain());
}

}  // namespace kadenza::operations
