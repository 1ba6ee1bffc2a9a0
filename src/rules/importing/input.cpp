// SPDX-License-Identifier: AGPL-3.0-or-later
#include "rules/importing/input.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <new>
#include <utility>

#include <archive.h>
#include <archive_entry.h>
#include <boost/interprocess/streams/bufferstream.hpp>
#include <zlib.h>

#include "core/utf8_locale.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/text.hpp"

namespace kadenza::rules::importing {
namespace {

constexpr std::size_t kHeadBytes = 16U << 10U;
constexpr std::size_t kBlockBytes = 128U << 10U;

core::Message name_for_messages(const std::string& name) {
  return name.empty() ? core::message("import_unnamed_file", "The file") : core::Message(name);
}

std::unexpected<core::Error> unreadable(const std::string& name, const core::Message& why) {
  return core::fail(
      core::Errc::kInvalidArgument,
      core::message("import_file_damaged", "{} cannot be read: {}. Export or download it again.",
                    name_for_messages(name), why));
}

core::Message archive_problem(archive& from) {
  const char* text = archive_error_string(&from);
  return ingest::utf8_name(text != nullptr ? text : "?", "");
}

std::string plain_name(std::string path) {
  path = ingest::utf8_name(path.substr(0, 4096), "");
  std::ranges::replace(path, '\\', '/');
  return std::string(ingest::name_of(path));
}

/// Unpacking these has no useful limit or needs more parsers.
core::Result<void> refuse_other_archive(Input& file, const std::string& name) {
  struct Signature {
    std::string_view format;
    std::size_t offset;
    std::string_view bytes;
  };
  using std::string_view_literals::operator""sv;
  constexpr std::array<Signature, 7> kSignatures{{{"tar", 257, "ustar\0"sv},
                                                  {"tar", 257, "ustar  \0"sv},
                                                  {"xz", 0, "\3757zXZ"},
                                                  {"bzip2", 4, "1AY&SY"},
                                                  {"Zstandard", 0, "\x28\xB5\x2F\xFD"},
                                                  {"7z", 0, "7z\xBC\xAF"},
                                                  {"RAR", 0, "Rar!\x1A"}}};
  KADENZA_TRY(const auto head, file.head());
  for (const auto& [format, offset, bytes] : kSignatures) {
    if (!head.substr(std::min(offset, head.size())).starts_with(bytes)) continue;
    return core::fail(
        core::Errc::kInvalidArgument,
        core::message("import_archive_unsupported",
                      "{} is packed with {}, which Kadenza does not read. Unpack it and import the "
                      "files, or pack them as a ZIP file.",
                      name_for_messages(name), std::string(format)));
  }
  return {};
}

/// libarchive ignores gzip's checksum, so a flipped bit would import other names and numbers. Passes any
/// other file, and one that exceeds the limit, which reading it reports.
core::Result<void> check_gzip(std::istream& in, const std::string& name) {
  constexpr int kGzipOnly = 15 + 16, kFirstByte = 0x1F;
  z_stream stream{};
  if (in.peek() != kFirstByte) return {};
  if (inflateInit2(&stream, kGzipOnly) != Z_OK) throw std::bad_alloc();
  const std::unique_ptr<z_stream, int (*)(z_stream*)> guard(&stream, inflateEnd);
  std::string packed(kBlockBytes, '\0'), unpacked(kBlockBytes, '\0');
  int status = Z_OK;
  for (std::uint64_t total = 0; total <= kUnpackedBytesMax; total += unpacked.size() - stream.avail_out) {
    if (stream.avail_in == 0) {
      stream.avail_in = static_cast<uInt>(in.read(packed.data(), std::ssize(packed)).gcount());
      stream.next_in = reinterpret_cast<Bytef*>(packed.data());
    }
    if (status == Z_STREAM_END) {
      if (stream.avail_in == 0 || *stream.next_in != kFirstByte) break;  // no further member
      inflateReset(&stream);
    }
    stream.next_out = reinterpret_cast<Bytef*>(unpacked.data());
    stream.avail_out = static_cast<uInt>(unpacked.size());
    status = inflate(&stream, Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END)
      return unreadable(plain_name(name),
                        core::message("import_gzip_damaged", "the gzip file is damaged or incomplete"));
  }
  return {};
}

/// `start` is the first bytes of the `total`.
core::Result<void> visit_archive(const std::function<int(archive*)>& open, std::string_view start,
                                 std::uint64_t total, const std::string& given_name, const Visitor& visit) {
  const core::Utf8Locale locale;
  auto name = plain_name(given_name);
  const std::unique_ptr<archive, int (*)(archive*)> reader(archive_read_new(), archive_read_free);
  // One layer of gzip, and ZIP only by its directory: otherwise libarchive unpacks without limit what it
  // skips.
  const bool gzip = start.starts_with("\x1F\x8B");
  if (gzip) archive_read_append_filter(reader.get(), ARCHIVE_FILTER_GZIP);
  archive_read_support_format_zip_seekable(reader.get());
  archive_read_support_format_raw(reader.get());
  if (open(reader.get()) != ARCHIVE_OK) return unreadable(name, archive_problem(*reader));
  if (name.ends_with(".gz")) name.resize(name.size() - 3);
  std::uint64_t bytes_left = kUnpackedBytesMax;
  for (std::size_t files = 0; files <= kArchiveFilesMax; ++files) {
    archive_entry* entry = nullptr;
    const int status = archive_read_next_header(reader.get(), &entry);
    if (status == ARCHIVE_EOF) return {};
    if (status < ARCHIVE_WARN) return unreadable(name, archive_problem(*reader));
    if (archive_entry_filetype(entry) != AE_IFREG) continue;
    const bool raw = archive_format(reader.get()) == ARCHIVE_FORMAT_RAW;
    const char* path = archive_entry_pathname(entry);
    if (raw && start.starts_with("PK\3\4"))
      return unreadable(name, core::message("import_zip_incomplete", "the ZIP file is incomplete"));
    auto size = static_cast<std::uint64_t>(std::max<la_int64_t>(archive_entry_size(entry), 0));
    if (raw && !gzip) size = total;
    Input file(*reader, raw || path == nullptr ? name : plain_name(path), size, bytes_left);
    if (raw) KADENZA_TRY_VOID(refuse_other_archive(file, plain_name(given_name)));
    KADENZA_TRY_VOID(visit(file));
  }
  return core::fail(core::Errc::kTooLarge,
                    core::message("import_too_many_files",
                                  "The archive has more than {} files. Import only those with "
                                  "personal data.",
                                  kArchiveFilesMax));
}

}  // namespace

Input::Input(archive& from, std::string name, std::uint64_t size, std::uint64_t& bytes_left)
    : from_(from), name_(std::move(name)), size_(size), bytes_left_(bytes_left) {}

core::Message Input::shown_name() const {
  return name_for_messages(name_);
}

std::unexpected<core::Error> Input::damaged(const core::Message& why) const {
  return unreadable(name_, why);
}

std::unexpected<core::Error> Input::over(std::uint64_t bytes_max) const {
  return core::fail(core::Errc::kTooLarge,
                    core::message("import_file_too_large",
                                  "{} exceeds the limit of {} MiB after unpacking. Import the data in parts.",
                                  name_for_messages(name_), bytes_max >> 20U));
}

core::Result<void> Input::fill(std::size_t bytes) {
  buffer_.resize(bytes);
  const auto count = archive_read_data(&from_, buffer_.data(), buffer_.size());
  if (count < 0) return damaged(archive_problem(from_));
  buffer_.resize(static_cast<std::size_t>(count));
  if (buffer_.size() > bytes_left_) return over(kUnpackedBytesMax);
  bytes_left_ -= buffer_.size();
  return {};
}

core::Result<std::string_view> Input::head() {
  if (!std::exchange(has_head_, true)) KADENZA_TRY_VOID(fill(kHeadBytes));
  return buffer_;
}

core::Result<std::string_view> Input::next() {
  if (!std::exchange(started_, true)) {
    if (size_ > bytes_left_ + buffer_.size()) return over(kUnpackedBytesMax);
    return head();
  }
  KADENZA_TRY_VOID(fill(kBlockBytes));
  return buffer_;
}

core::Result<std::string> Input::all(std::size_t bytes_max) {
  if (size_ > bytes_max) return over(bytes_max);
  std::string bytes;
  while (true) {
    KADENZA_TRY(const auto block, next());
    if (block.empty()) return bytes;
    if (bytes.size() + block.size() > bytes_max) return over(bytes_max);
    bytes += block;
  }
}

core::Result<void> visit_files(std::string_view bytes, const std::string& name, const Visitor& visit) {
  if (bytes.empty()) return {};
  boost::interprocess::ibufferstream in(bytes.data(), bytes.size());
  KADENZA_TRY_VOID(check_gzip(in, name));
  const auto open = [bytes](archive* to) { return archive_read_open_memory(to, bytes.data(), bytes.size()); };
  return visit_archive(open, bytes, bytes.size(), name, visit);
}

core::Result<void> visit_files(const std::filesystem::path& file, const Visitor& visit) {
  std::error_code error;
  const auto size = file_size(file, error);
  if (error) return unreadable(plain_name(file.native()), error.message());
  if (size == 0) return {};
  std::ifstream in(file, std::ios::binary);
  KADENZA_TRY_VOID(check_gzip(in, file.native()));
  std::string start(4, '\0');
  std::ifstream(file, std::ios::binary).read(start.data(), std::ssize(start));
  const auto open = [&file](archive* to) {
    return archive_read_open_filename(to, file.c_str(), kBlockBytes);
  };
  return visit_archive(open, start, size, file.native(), visit);
}

}  // namespace kadenza::rules::importing
