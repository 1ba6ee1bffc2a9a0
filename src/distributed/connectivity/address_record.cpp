// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/connectivity/address_record.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <openssl/err.h>

#include "connectivity.pb.h"
#include "distributed/identity/openssl.hpp"

namespace kadenza::distributed::connectivity {
namespace {

/// The key also signs TLS handshakes and certificate requests, which cannot begin like this.
constexpr std::string_view kSignedPrefix = "kadenza address record\n";

using SigningContext = std::unique_ptr<EVP_MD_CTX, identity::FreeWith<EVP_MD_CTX_free>>;

bool is_signed_by(const v1::SignedAddressRecord& envelope, const core::NodeId& node) {
  const auto raw = bytes_of(envelope.public_key());
  const identity::PrivateKey key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, raw.data(), raw.size()));
  const SigningContext context(EVP_MD_CTX_new());
  const std::string text = std::string(kSignedPrefix) + envelope.record();
  const bool valid = key && context && identity::id_of_key(key.get()) == node &&
                     EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key.get()) == 1 &&
                     EVP_DigestVerify(context.get(), bytes_of(envelope.signature()).data(),
                                      envelope.signature().size(), bytes_of(text).data(), text.size()) == 1;
  ERR_clear_error();
  return valid;
}

bool is_address_text(const std::string& address) {
  return address.size() <= AddressRecord::kAddressBytesMax &&
         std::ranges::all_of(address, [](char letter) { return letter > ' ' && letter <= '~'; });
}

}  // namespace

std::optional<core::NodeId> node_from(std::string_view field) {
  return core::NodeId::from_bytes(bytes_of(field));
}

std::vector<std::string> AddressRecord::publishable(std::vector<std::string> candidates) {
  std::erase_if(candidates, [](const std::string& address) { return !is_address_text(address); });
  candidates.resize(std::min(candidates.size(), kAddressesMax));
  return candidates;
}

core::Result<std::string> AddressRecord::sign(const identity::NodeKey& key) const {
  v1::AddressRecord message;
  message.set_sequence(sequence);
  for (const std::string& address : addresses) message.add_addresses(address);
  if (verified) message.set_verified(verified->text());
  if (observed) message.set_observed(observed->text());
  message.set_reachability(std::to_underlying(reachability));
  message.set_internet(internet);
  for (const core::NodeId& relay : relays) message.add_relays(to_field(relay));

  v1::SignedAddressRecord envelope;
  envelope.set_record(message.SerializeAsString());
  const std::string text = std::string(kSignedPrefix) + envelope.record();
  std::array<std::uint8_t, 32> public_key{};
  std::array<std::uint8_t, 64> signature{};
  std::size_t key_size = public_key.size();
  std::size_t signature_size = signature.size();
  const SigningContext context(EVP_MD_CTX_new());
  if (!context || EVP_PKEY_get_raw_public_key(key.handle(), public_key.data(), &key_size) != 1 ||
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.handle()) != 1 ||
      EVP_DigestSign(context.get(), signature.data(), &signature_size, bytes_of(text).data(), text.size()) !=
          1)
    return core::fail(core::Errc::kInternal, "the address record cannot be signed");
  envelope.set_public_key(public_key.data(), key_size);
  envelope.set_signature(signature.data(), signature_size);
  return envelope.SerializeAsString();
}

std::optional<AddressRecord> AddressRecord::verify(std::string_view bytes, const core::NodeId& node) {
  v1::SignedAddressRecord envelope;
  v1::AddressRecord message;
  if (!envelope.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !is_signed_by(envelope, node) || !message.ParseFromString(envelope.record()))
    return std::nullopt;
  AddressRecord record{.sequence = message.sequence(),
                       .addresses = {message.addresses().begin(), message.addresses().end()},
                       .verified = kademlia::Endpoint::parse(message.verified()),
                       .internet = message.internet(),
                       .observed = kademlia::Endpoint::parse(message.observed())};
  if (message.reachability() <= std::to_underlying(core::Reachability::kUnreachable))
    record.reachability = static_cast<core::Reachability>(message.reachability());
  for (const std::string& field : message.relays()) {
    if (const auto relay = node_from(field); relay && relay != node) record.relays.push_back(*relay);
  }
  if (record.addresses.size() > kAddressesMax || record.relays.size() > kRelaysMax ||
      !std::ranges::all_of(record.addresses, is_address_text))
    return std::nullopt;
  return record;
}

}  // namespace kadenza::distributed::connectivity
