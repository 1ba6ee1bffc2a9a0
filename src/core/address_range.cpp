// SPDX-License-Identifier: AGPL-3.0-or-later
#include "core/address_range.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

#include "core/source.hpp"
#include "core/text.hpp"

namespace kadenza::core {
namespace {

template <class Address>
bool share_prefix(const Address& one, const Address& other, unsigned bits) {
  const auto left = one.to_bytes();
  const auto right = other.to_bytes();
  for (std::size_t bit = 0; bit < bits; ++bit) {
    if (((left[bit / 8] ^ right[bit / 8]) & (0x80U >> (bit % 8))) != 0) return false;
  }
  return true;
}

}  // namespace

std::optional<AddressRange> parse_address_range(std::string_view text) {
  const std::size_t slash = text.find('/');
  boost::system::error_code error;
  const auto network = unmapped(boost::asio::ip::make_address(std::string(text.substr(0, slash)), error));
  if (error) return std::nullopt;
  const unsigned length = network.is_v4() ? 32 : 128;
  const unsigned bits =
      slash == std::string_view::npos ? length : parse_integer<unsigned>(text.substr(slash + 1)).value_or(0);
  if (bits == 0 || bits > length) return std::nullopt;
  return AddressRange{network, bits};
}

bool is_within(const boost::asio::ip::address& address, std::span<const AddressRange> ranges) {
  return std::ranges::any_of(ranges, [plain = unmapped(address)](const AddressRange& range) {
    if (plain.is_v4() != range.network.is_v4()) return false;
    return plain.is_v4() ? share_prefix(plain.to_v4(), range.network.to_v4(), range.prefix_bits)
                         : share_prefix(plain.to_v6(), range.network.to_v6(), range.prefix_bits);
  });
}

}  // namespace kadenza::core
