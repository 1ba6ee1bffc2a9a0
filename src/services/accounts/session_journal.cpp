// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/accounts/session_journal.hpp"

#include <cerrno>
#include <cstddef>
#include <fstream>
#include <iterator>

#include <fcntl.h>
#include <unistd.h>

#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "core/unique_fd.hpp"

namespace kadenza::services::accounts {
namespace {

constexpr std::size_t kJournalBytesMax = 256 << 10;
/// A record is the delta's length (3 bytes, big-endian), its SHA-256, and the delta.
constexpr std::size_t kRecordLengthBytes = 3;
constexpr std::size_t kRecordHeaderBytes = kRecordLengthBytes + core::Digest::kBytes;

std::string journal_of(const std::string& document) {
  return document + ".journal";
}

std::string checksum_of(std::string_view delta) {
  const core::Digest hash = core::sha256(delta);
  return {hash.bytes.begin(), hash.bytes.end()};
}

}  // namespace

bool append_to_journal(const std::string& document, std::string_view delta) {
  constexpr mode_t kJournalMode = 0600;
  std::string record;
  for (const int shift : {16, 8, 0}) record += static_cast<char>(delta.size() >> shift);
  record.append(checksum_of(delta)).append(delta);
  if (record.size() > kJournalBytesMax) return false;
  const std::string path = journal_of(document);
  const core::UniqueFd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  if (!file) return errno == ENOENT && core::replace_file(path, record, kJournalMode).has_value();
  const off_t size = ::lseek(file.get(), 0, SEEK_END);
  if (size < 0 || static_cast<std::size_t>(size) + record.size() > kJournalBytesMax) return false;
  if (::write(file.get(), record.data(), record.size()) == std::ssize(record) && ::fdatasync(file.get()) == 0)
    return true;
  [[maybe_unused]] const int ignored = ::ftruncate(file.get(), size);  // a torn record would hide later ones
  return false;
}

std::vector<std::string> read_journal(const std::string& document) {
  std::ifstream in(journal_of(document), std::ios::binary);
  const std::string journal{std::istreambuf_iterator<char>(in), {}};
  std::vector<std::string> deltas;
  for (std::string_view rest = journal; rest.size() >= kRecordHeaderBytes;) {
    std::size_t length = 0;
    for (const char byte : rest.substr(0, kRecordLengthBytes))
      length = length << 8 | static_cast<unsigned char>(byte);
    const std::string_view delta = rest.substr(kRecordHeaderBytes, length);
    if (rest.substr(kRecordLengthBytes, core::Digest::kBytes) != checksum_of(delta)) break;
    deltas.emplace_back(delta);
    rest.remove_prefix(kRecordHeaderBytes + delta.size());
  }
  return deltas;
}

void clear_journal(const std::string& document) {
  ::unlink(journal_of(document).c_str());
}

}  // namespace kadenza::services::accounts
