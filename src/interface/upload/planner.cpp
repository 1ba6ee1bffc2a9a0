// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/upload/planner.hpp"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <filesystem>
#include <system_error>

#include <boost/json.hpp>
#include <fcntl.h>
#include <unistd.h>

#include "core/json_getters.hpp"
#include "core/message_json.hpp"
#include "core/unique_fd.hpp"
#include "interface/i18n.hpp"
#include "middleware/json_answers.hpp"
#include "rules/ingest/encoding.hpp"
#include "rules/ingest/file_roles.hpp"
#include "rules/ingest/media_reader.hpp"

namespace kadenza::interface {
namespace {

constexpr std::uint64_t kHeadBytes = 32U << 10U, kTailBytes = 4U << 10U;
constexpr std::size_t kInspectFilesMax = 256, kInspectBytesMax = 4U << 20U;

struct InspectedFile {
  const UploadFile* file = nullptr;
  std::string path;  ///< as the node sees it
  std::vector<core::ByteRange> ranges;
  boost::json::value facts;
  std::optional<core::Error> error;
};

std::vector<std::string> path_components(std::string_view path) {
  std::vector<std::string> names;
  for (const auto& name : std::filesystem::path(path).relative_path()) {
    if (!name.empty() && name != ".") names.push_back(name.native());
  }
  return names;
}

/// Shortens local paths for the node. It keeps up to three folders below the argument, or else the group's
/// folder and its parent, plus any higher folders that contain the group's pictures.
class GroupPaths {
 public:
  GroupPaths(const FolderGroup& group, const std::string& encoding)
      : depth_(path_components(group.folder).size()), encoding_(encoding) {
    const UploadFile& first = *group.audio.front();
    const std::size_t guessable =
        path_components(std::string_view(first.path).substr(first.root_length)).size();
    const std::size_t inside = path_components(first.path).size() - depth_;
    std::size_t wanted = std::clamp<std::size_t>(guessable - std::min(guessable, inside), 2, 3);
    const auto folders = path_components(group.folder);
    for (const UploadFile* file : group.sidecars)
      wanted = std::max(wanted, depth_ - shared_depth(folders, path_components(file->path)) + 1);
    std::error_code ignored;
    const auto absolute =
        std::filesystem::absolute(std::filesystem::path(group.folder) / ".", ignored).lexically_normal();
    base_ = path_components(absolute.native());
    base_.erase(base_.begin(), base_.end() - static_cast<std::ptrdiff_t>(std::min(wanted, base_.size())));
    skip_ = base_.size() + inside - std::min(guessable, base_.size() + inside);
    folders_ = folders;
  }

  std::string of(const UploadFile& file) const {
    const auto own = path_components(file.path);
    const std::size_t shared = shared_depth(folders_, own);
    auto names = base_;
    names.resize(names.size() - std::min(names.size(), depth_ - shared));
    names.insert(names.end(), own.begin() + static_cast<std::ptrdiff_t>(shared), own.end());
    std::string path;
    for (const std::string& name : names)
      path += (path.empty() ? "" : "/") + rules::ingest::utf8_name(name, encoding_);
    return path;
  }

  std::size_t skip() const { return skip_; }

 private:
  static std::size_t shared_depth(const std::vector<std::string>& a, const std::vector<std::string>& b) {
    return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  }

  const std::size_t depth_;
  const std::string& encoding_;
  std::vector<std::string> folders_, base_;
  std::size_t skip_ = 0;
};

core::Result<void> append_ranges(const InspectedFile& inspected, std::string& bytes) {
  const std::string& path = inspected.file->path;
  const auto failure = [&path](int number) {
    return core::fail(number == ENOENT ? core::Errc::kNotFound : core::Errc::kInvalidArgument,
                      core::message("path_unreadable", "Cannot read {}: {}.", path,
                                    std::generic_category().message(number)));
  };
  const core::UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return failure(errno);
  std::string parts;
  for (const core::ByteRange& range : inspected.ranges) {
    // If the file has shrunk, zeros fill the range; the upload will judge what is really there.
    parts.resize(parts.size() + range.length);
    if (::pread(file.get(), parts.data() + parts.size() - range.length, range.length,
                static_cast<off_t>(range.offset)) < 0)
      return failure(errno);
  }
  bytes += parts;
  return {};
}

/// Takes files from the queue and returns the body that asks about them.
std::string inspect_body(std::deque<InspectedFile*>& queue, std::vector<InspectedFile*>& asked) {
  boost::json::array files;
  std::string bytes;
  for (; !queue.empty() && asked.size() < kInspectFilesMax && bytes.size() < kInspectBytesMax;
       queue.pop_front()) {
    InspectedFile& inspected = *queue.front();
    if (const auto read = append_ranges(inspected, bytes); !read) {
      inspected.error = read.error();
      continue;
    }
    boost::json::array ranges;
    for (const auto& [offset, length] : inspected.ranges)
      ranges.push_back(boost::json::array{offset, length});
    files.push_back(boost::json::object{
        {"path", inspected.path}, {"size", inspected.file->stamp.size}, {"ranges", std::move(ranges)}});
    asked.push_back(&inspected);
  }
  boost::json::object header;
  header["files"] = std::move(files);
  const std::string text = boost::json::serialize(header);
  std::string body;
  for (const unsigned shift : {24U, 16U, 8U, 0U}) body.push_back(static_cast<char>(text.size() >> shift));
  return body.append(text).append(bytes);
}

/// True if the node needs another part of the file.
bool take_finding(InspectedFile& inspected, const boost::json::value& finding) {
  if (!finding.is_object()) return false;
  if (const auto* facts = finding.get_object().if_contains("facts")) inspected.facts = *facts;
  const auto need = core::json_items(finding.get_object(), "need");
  if (need.size() != 2 || !need[0].is_int64() || !need[1].is_int64()) return false;
  const core::ByteRange range{static_cast<std::uint64_t>(need[0].get_int64()),
                              static_cast<std::uint64_t>(need[1].get_int64())};
  if (range.length > rules::ingest::kExcerptBytesMax ||
      inspected.ranges.size() >= rules::ingest::kExcerptsMax)
    return false;
  inspected.ranges.push_back(range);
  return true;
}

core::Task<core::Result<void>> inspect_files(middleware::Client& client, std::vector<InspectedFile>& files) {
  std::deque<InspectedFile*> queue;
  for (InspectedFile& inspected : files) {
    if (rules::ingest::role_of(inspected.path) == rules::ingest::FileRole::kPicture) continue;
    const std::uint64_t size = inspected.file->stamp.size;
    inspected.ranges.push_back({0, size <= kHeadBytes + kTailBytes ? size : kHeadBytes});
    if (size > kHeadBytes + kTailBytes) inspected.ranges.push_back({size - kTailBytes, kTailBytes});
    queue.push_back(&inspected);
  }
  while (!queue.empty()) {
    std::vector<InspectedFile*> asked;
    middleware::TextBody body(inspect_body(queue, asked));
    if (asked.empty()) continue;
    auto request = client.call(boost::beast::http::verb::post, "/api/v1/uploads/inspect", &body);
    KADENZA_CO_TRY(const auto answer, co_await std::move(request));
    const auto findings = core::json_items(answer, "files");
    if (findings.size() != asked.size()) co_return core::fail(core::Errc::kInternal);
    for (std::size_t i = 0; i < asked.size(); ++i) {
      if (take_finding(*asked[i], findings[i])) queue.push_back(asked[i]);
    }
  }
  co_return core::Result<void>();
}

std::optional<core::Error> planned_error(const boost::json::object& song, std::string_view key) {
  const auto* error = song.if_contains(key);
  if (error == nullptr || !error->is_object()) return std::nullopt;
  const auto code = core::parse_errc(core::json_text(error->get_object(), "code"));
  return core::Error{code.value_or(core::Errc::kInvalidArgument), core::message_in(*error)};
}

const UploadFile* file_at(std::span<const UploadFile* const> files, const boost::json::value* index) {
  if (index == nullptr || !index->is_int64()) return nullptr;
  const auto at = static_cast<std::size_t>(index->get_int64());
  return at < files.size() ? files[at] : nullptr;
}

PlannedUpload read_planned_song(const boost::json::object& object, std::span<const UploadFile* const> files) {
  PlannedUpload song;
  song.file = file_at(files, object.if_contains("file"));
  song.cover = file_at(files, object.if_contains("cover"));
  song.artist_picture = file_at(files, object.if_contains("artist_picture"));
  song.query = core::json_text(object, "query");
  song.match = core::json_text(object, "match");
  if (auto source = rules::ingest::decode_previous_file(core::json_text(object, "source")))
    song.source = std::move(source->identity);
  song.duration = std::chrono::milliseconds(core::json_number(object, "duration_ms"));
  song.lossless = core::json_flag(object, "lossless");
  if (const auto* stored = object.if_contains("stored"); stored != nullptr && stored->is_object())
    song.stored_lossless = core::json_flag(stored->get_object(), "lossless");
  song.audio = {song.duration,
                0,
                song.lossless,
                core::json_text(object, "format"),
                static_cast<std::uint32_t>(core::json_number(object, "bit_rate")),
                core::json_text(object, "print")};
  song.lyrics = core::json_text(object, "lyrics");
  song.title = core::json_text(object, "title");
  song.artist = core::json_text(object, "artist");
  song.album = core::json_text(object, "album");
  song.album_artist = core::json_text(object, "album_artist");
  song.album_qualifier = core::json_text(object, "album_qualifier");
  song.disc = core::json_number(object, "disc");
  song.track = core::json_number(object, "track");
  song.year = core::json_number(object, "year");
  song.guessed = core::json_flag(object, "guessed");
  song.cut = core::json_flag(object, "cut");
  if (object.contains("after")) song.after = core::json_number(object, "after");
  song.warnings = middleware::messages(object, "warning_messages");
  song.error = planned_error(object, "error");
  song.expected_error = planned_error(object, "expected_error");
  if (const auto* tags = object.if_contains("tags"); tags != nullptr && tags->is_object()) {
    for (const auto& tag : tags->get_object())
      song.tags.emplace(tag.key(), core::json_text(tags->get_object(), tag.key()));
  }
  return song;
}

GroupPlan read_plan(const boost::json::object& answer, std::span<const UploadFile* const> files) {
  GroupPlan plan;
  for (const auto& item : core::json_items(answer, "songs")) {
    if (!item.is_object()) continue;
    auto song = read_planned_song(item.get_object(), files);
    if (song.after >= plan.songs.size()) song.after.reset();
    if (song.file != nullptr) plan.songs.push_back(std::move(song));
  }
  for (const auto& index : core::json_items(answer, "used")) {
    if (const auto* file = file_at(files, &index)) plan.used_sidecars.push_back(file);
  }
  for (const auto& item : core::json_items(answer, "warnings")) {
    const auto* file = item.is_object() ? file_at(files, item.get_object().if_contains("file")) : nullptr;
    if (file != nullptr) plan.warnings.emplace_back(file, core::message_in(item));
  }
  return plan;
}

bool has_sidecar_name(const UploadFile& file) {
  return rules::ingest::role_of(file.path) != rules::ingest::FileRole::kAudio;
}

PlannedUpload as_it_is(const UploadFile* file, std::optional<core::Error> error = std::nullopt) {
  PlannedUpload song;
  song.file = file;
  song.error = std::move(error);
  return song;
}

}  // namespace

core::Task<core::Result<boost::json::object>> UploadPlanner::request_plan(boost::json::object& request) {
  const std::string target = "/api/v1/uploads/plan";
  KADENZA_CO_TRY(auto answer, co_await client_.call_json(boost::beast::http::verb::post, target, request));
  const auto name_of = [](const boost::json::value& album) {
    return album.is_object() ? core::json_text(album.get_object(), "name") : std::string();
  };
  boost::json::array earlier;
  for (const auto& album : core::json_items(answer, "albums")) {
    for (auto [known, end] = albums_.equal_range(name_of(album)); known != end; ++known)
      earlier.push_back(boost::json::parse(known->second));
  }
  if (!earlier.empty()) {
    request["earlier_albums"] = std::move(earlier);
    KADENZA_CO_TRY(answer, co_await client_.call_json(boost::beast::http::verb::post, target, request));
  }
  constexpr std::size_t kRememberedPerNameMax = 1000;
  for (const auto& album : core::json_items(answer, "albums")) {
    if (albums_.count(name_of(album)) < kRememberedPerNameMax)
      albums_.emplace(name_of(album), boost::json::serialize(album));
  }
  co_return answer;
}

std::optional<core::SongId> UploadPlanner::known_song(const UploadFile& file) const {
  const auto* known = memory_ != nullptr ? memory_->find(file.path) : nullptr;
  if (known == nullptr || known->songs.empty()) return std::nullopt;
  return known->songs.front().song;
}

bool UploadPlanner::add_vanished(const GroupPlan& plan, std::span<const UploadFile* const> files,
                                 boost::json::array& listing) {
  bool any = false;
  for (const PlannedUpload& song : plan.songs) {
    if (song.stored_lossless || !song.source || song.cut || song.duration.count() == 0) continue;
    boost::json::array ids;
    for (const core::SongId& id : memory_->moved_from(song.file->path, song.source->tags, song.duration))
      ids.emplace_back(id.text());
    if (ids.empty()) continue;
    const auto index = static_cast<std::size_t>(std::ranges::find(files, song.file) - files.begin());
    listing[index].as_object()["vanished"] = std::move(ids);
    any = true;
  }
  return any;
}

core::Task<core::Result<GroupPlan>> UploadPlanner::plan(const FolderGroup& group) {
  const GroupPaths paths(group, options_.encoding);
  GroupPlan unplanned;  // files that the node does not get to see
  std::vector<InspectedFile> files;
  for (const UploadFile* file : group.audio) {
    if (has_sidecar_name(*file)) unplanned.songs.push_back(as_it_is(file));
    if (!has_sidecar_name(*file)) files.push_back({file, paths.of(*file), {}, {}, {}});
  }
  for (const UploadFile* file : group.sidecars) files.push_back({file, paths.of(*file), {}, {}, {}});
  KADENZA_CO_TRY_VOID(co_await inspect_files(client_, files));

  std::vector<const UploadFile*> planned;
  boost::json::array listing;
  for (InspectedFile& file : files) {
    if (file.error && has_sidecar_name(*file.file))
      unplanned.warnings.emplace_back(file.file, file.error->detail);
    if (file.error && !has_sidecar_name(*file.file))
      unplanned.songs.push_back(as_it_is(file.file, file.error));
    if (file.error) continue;
    planned.push_back(file.file);
    listing.push_back(boost::json::object{
        {"path", file.path}, {"size", file.file->stamp.size}, {"facts", std::move(file.facts)}});
    if (const auto song = known_song(*file.file)) listing.back().get_object()["song"] = song->text();
  }
  boost::json::object request{{"title", options_.title},
                              {"artist", options_.artist},
                              {"album", options_.album},
                              {"encoding", options_.encoding},
                              {"guess", options_.guess},
                              {"skip", paths.skip()},
                              {"partial", group.audio.front()->loose},
                              {"predict", options_.dry_run},
                              {"update", options_.update},
                              {"full", with_tags_}};
  request["files"] = std::move(listing);
  KADENZA_CO_TRY(auto answer, co_await request_plan(request));
  GroupPlan plan = read_plan(answer, planned);
  if (options_.dry_run && memory_ != nullptr && add_vanished(plan, planned, request["files"].as_array())) {
    const std::string target = "/api/v1/uploads/plan";
    KADENZA_CO_TRY(answer, co_await client_.call_json(boost::beast::http::verb::post, target, request));
    plan = read_plan(answer, planned);
  }
  std::ranges::move(unplanned.songs, std::back_inserter(plan.songs));
  std::ranges::move(unplanned.warnings, std::back_inserter(plan.warnings));
  co_return plan;
}

}  // namespace kadenza::interface
