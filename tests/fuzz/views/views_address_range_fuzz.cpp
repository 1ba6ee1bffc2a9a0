// SPDX-License-Identifier: AGPL-3.0-or-later
// A range of trusted proxies contains its own address, and never every address.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "core/address_range.hpp"
#include "core/check.hpp"

namespace {

template <class Address>
boost::asio::ip::address in_other_half(const Address& address) {
  auto bytes = address.to_bytes();
  bytes[0] ^= 0x80U;
  return Address(bytes);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace kadenza::core;
  const auto range = parse_address_range(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!range) return 0;
  const std::span ranges(&*range, 1);
  const auto& network = range->network;
  KADENZA_CHECK(is_within(network, ranges));
  KADENZA_CHECK(
      !is_within(network.is_v4() ? in_other_half(network.to_v4()) : in_other_half(network.to_v6()), ranges));
  return 0;
}
