// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/node_socket.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "core/unique_fd.hpp"
#include "interface/console.hpp"
#include "interface/i18n.hpp"
#include "interface/stopped_node.hpp"

namespace kadenza::interface {
namespace {

namespace json = boost::json;
using core::Errc;
using core::fail;

constexpr int kVersion = 1;
constexpr std::size_t kAnswerBytesMax = 64 << 20;

std::unexpected<core::Error> no_node(const std::filesystem::path& data) {
  const bool forbidden = errno == EACCES || errno == EPERM;
  if (const std::string advice = service_advice(data); !advice.empty())
    return fail(forbidden ? Errc::kForbidden : Errc::kUnavailable, advice);
  if (forbidden) {
    return fail(Errc::kForbidden,
                trf("The node in {} runs as another user. Run this command as that user.", data.string()));
  }
  return fail(Errc::kUnavailable,
              trf("No node runs with the data folder {}. Start it (kadenza serve --data {}), or give the "
                  "right folder with --data.",
                  data.string(), data.string()));
}

/// The path of a socket has at most 107 bytes; that of its folder's descriptor is short.
core::Result<core::UniqueFd> connect_to(const std::filesystem::path& data) {
  const core::UniqueFd folder(::open(data.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return no_node(data);
  core::UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = fmt::format("/proc/self/fd/{}/control.sock", folder.get());
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  if (!socket || ::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    return no_node(data);
  }
  return socket;
}

bool send_all(int socket, std::string_view text) {
  while (!text.empty()) {
    const ssize_t sent = ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return false;
    text.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

/// The file travels with a space before the request.
bool send_descriptor(int socket, int file) {
  char space = ' ';
  iovec data{&space, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof file)> control{};
  const cmsghdr header{.cmsg_len = CMSG_LEN(sizeof file), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
  std::memcpy(control.data(), &header, sizeof header);
  std::memcpy(control.data() + CMSG_LEN(0), &file, sizeof file);
  const msghdr message{
      .msg_iov = &data, .msg_iovlen = 1, .msg_control = control.data(), .msg_controllen = control.size()};
  return ::sendmsg(socket, &message, MSG_NOSIGNAL) == 1;
}

/// Up to the end of the line; empty when there is none. `rest` gets what was read beyond it.
std::string receive_line(int socket, std::vector<std::uint8_t>& rest) {
  std::string line;
  char piece[16384];
  while (line.size() < kAnswerBytesMax) {
    const ssize_t received = ::recv(socket, piece, sizeof piece, 0);
    if (received < 0 && errno == EINTR) continue;
    if (received <= 0) return {};
    const std::string_view text(piece, static_cast<std::size_t>(received));
    const auto end = text.find('\n');
    line.append(text.substr(0, end));
    if (end == std::string_view::npos) continue;
    rest.assign(text.begin() + end + 1, text.end());
    return line;
  }
  return {};
}

/// Reads until `bytes` has `size`.
bool receive_payload(int socket, std::vector<std::uint8_t>& bytes, std::size_t size) {
  if (size > kAnswerBytesMax) return false;
  std::size_t filled = bytes.size();
  bytes.resize(size);
  while (filled < size) {
    const ssize_t received = ::recv(socket, bytes.data() + filled, size - filled, MSG_WAITALL);
    if (received < 0 && errno == EINTR) continue;
    if (received <= 0) return false;
    filled += static_cast<std::size_t>(received);
  }
  return true;
}

core::Result<json::value> parse_control_answer(const std::string& line) {
  try {
    json::value answer = json::parse(line);
    if (auto* result = answer.as_object().if_contains("result")) return std::move(*result);
    const json::value& error = answer.at("error");
    return fail(core::parse_errc(error.at("code").as_string()).value_or(Errc::kInternal),
                core::message_in(error));
  } catch (const std::exception&) {
    return fail(Errc::kUnavailable, tr("The node stopped before it responded."));
  }
}

}  // namespace

core::Result<json::value> ask_node(const std::filesystem::path& data, std::string_view method,
                                   json::object params) {
  std::vector<std::uint8_t> none;
  return ask_node(data, method, std::move(params), none);
}

core::Result<json::value> ask_node(const std::filesystem::path& data, std::string_view method,
                                   json::object params, std::vector<std::uint8_t>& payload) {
  KADENZA_TRY(const core::UniqueFd socket, connect_to(data));
  const json::value request{{"version", kVersion}, {"method", method}, {"params", std::move(params)}};
  if (!send_all(socket.get(), json::serialize(request) + "\n")) {
    return fail(Errc::kUnavailable, tr("The node stopped before it responded."));
  }
  auto answer = parse_control_answer(receive_line(socket.get(), payload));
  const auto* size = answer && answer->is_object() ? answer->get_object().if_contains("payload") : nullptr;
  if (size != nullptr && size->is_int64() &&
      !receive_payload(socket.get(), payload, static_cast<std::size_t>(size->get_int64())))
    return fail(Errc::kUnavailable, tr("The node stopped before it responded."));
  return answer;
}

core::Result<json::value> pass_to_node(const std::filesystem::path& data, std::string_view method, int file) {
  KADENZA_TRY(const core::UniqueFd socket, connect_to(data));
  const json::value request{{"version", kVersion}, {"method", method}};
  if (!send_descriptor(socket.get(), file) || !send_all(socket.get(), json::serialize(request) + "\n"))
    return fail(Errc::kUnavailable, tr("The node stopped before it responded."));
  std::vector<std::uint8_t> none;
  return parse_control_answer(receive_line(socket.get(), none));
}

std::string text_of(const json::value& answer, std::string_view key) {
  return printable(core::json_text(answer, key));
}

const json::array& list_of(const json::value& answer, std::string_view key) {
  return core::json_array(core::json_member(answer, key));
}

void print_warnings(const json::value& answer, std::ostream& out) {
  for (const json::value& warning : list_of(answer, "warnings")) {
    out << trf("Warning: {}", printable(translated(core::message_in(warning)))) << '\n';
  }
  for (const json::value& member : list_of(answer, "unreached")) {
    out << trf("Warning: the change has not reached {} yet. It is retried automatically; check that node's "
               "connection and clock.",
               text_of(member, "name"))
        << '\n';
  }
}

}  // namespace kadenza::interface
