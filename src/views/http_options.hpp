// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/address_range.hpp"

namespace kadenza::views {

/// Where the server listens. `host`: an IPv4 or IPv6 address, or a name of this machine; port 0 = any free.
struct ListenAddress {
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
};

/// PEM files: the certificate with its chain, and its private key.
struct TlsFiles {
  std::filesystem::path certificate;
  std::filesystem::path key;
};

/// What a stranger may send or hold open.
struct HttpLimits {
  std::size_t header_bytes = 16 * 1024;  ///< request line and header fields together
  std::size_t header_fields = 128;
  std::size_t target_bytes = 8 * 1024;
  std::size_t json_bytes = 64 * 1024;
  std::uint64_t upload_bytes = 2ULL * 1024 * 1024 * 1024;
  /// Bytes a second that a body must bring, on the average of the time that this node waits for it.
  /// Uploads are exempt.
  std::uint64_t body_rate = 1024;
  std::size_t connections = 8192;              ///< lowered to fit the descriptor limit
  std::size_t connections_per_address = 4096;  ///< an IPv6 network counts as one: core::source_of()
  std::size_t connections_per_public_address = 256;
  /// New connections and requests without a login from one public address: so many at once, then one in each
  /// interval.
  std::uint32_t anonymous_burst = 1000;
  std::chrono::milliseconds anonymous_interval{20};
  std::size_t anonymous_large_bodies = 8;       ///< of `large_json_bodies`, read before the login is known
  std::size_t share_requests_per_address = 32;  ///< under way through share links
  /// Under way at once, of one user at most four fifths (core::Quota).
  std::size_t uploads = 80;
  std::size_t unread_bytes = 72u << 20;  ///< of answers in memory (lists, covers) that nobody has read yet
  std::size_t cover_loads = 3;           ///< covers being read, fetched or resized at once
  std::size_t queries = 8;               ///< lists and searches being built at once
  std::size_t large_json_bodies = 16;    ///< in memory at once
  std::size_t large_upload_buffers = 8;
  std::size_t upload_cover_bytes = 128u << 20;  ///< for the covers of uploads that are being stored
};

/// How long nothing may move. A slow peer that keeps moving is cut off only when it sends a body at less than
/// HttpLimits::body_rate.
struct HttpTimeouts {
  std::chrono::milliseconds header{10'000};  ///< for a whole request head, from its first byte
  std::chrono::milliseconds body{30'000};    ///< without a byte of a body; for the whole of it, see body_rate
  std::chrono::milliseconds write{60'000};   ///< without the peer taking a byte
  std::chrono::milliseconds idle{60'000};    ///< between requests
  std::chrono::milliseconds linger{5'000};   ///< without a byte, after an early answer to a body
  std::chrono::milliseconds call{30'000};    ///< for the library's answer (uploads: for each piece)
  std::chrono::milliseconds store{120'000};  ///< for checking and storing an upload, besides copying it
  std::chrono::milliseconds shutdown{10'000};  ///< for requests under way when the server stops
};

struct HttpOptions {
  std::vector<ListenAddress> listen;
  std::optional<TlsFiles> tls;  ///< required when a listener has `tls`
  HttpLimits limits;
  HttpTimeouts timeouts;
  /// Whose pages may use the API (CORS): "https://music.example:4747"; "*": anybody's. They gain nothing by
  /// it without a token of their own, and a player whose node has died goes on with another.
  std::vector<std::string> allowed_origins{"*"};
  /// Reverse proxies that may use plain HTTP and name their clients.
  std::vector<core::AddressRange> trusted_proxies = {};
  bool insecure_http = true;        ///< false: a listener without TLS serves only those proxies and loopback
  std::string public_url;           ///< without a final slash; empty = not configured
  bool ready = true;                ///< whether /readyz says so from the start
  std::string version = "unknown";  ///< for /metrics and the Server field
};

}  // namespace kadenza::views
