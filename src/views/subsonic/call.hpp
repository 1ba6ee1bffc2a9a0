// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/error.hpp"
#include "core/groups.hpp"
#include "core/listeners.hpp"
#include "core/recommendations.hpp"
#include "core/semaphore.hpp"
#include "core/task.hpp"
#include "views/directories.hpp"
#include "views/environment.hpp"
#include "views/request.hpp"
#include "views/response.hpp"
#include "views/subsonic/document.hpp"
#include "views/subsonic/parameters.hpp"

namespace kadenza::views::subsonic {

/// One authenticated request and its response. Lives on the connection's loop while the handler runs.
struct Call : Parameters {
  Environment& environment;
  Request& request;
  Document out;                    ///< open inside the success envelope
  std::optional<Response> binary;  ///< sent instead of `out`
  bool extended = true;            ///< whether the client tolerates the OpenSubsonic fields
  std::shared_ptr<const core::Annotations> annotations;  ///< of the user; set for Kind::kList
  /// For a list too long for memory: adds the next items to `out`, also while the response is being sent.
  /// False after the last.
  std::function<core::Task<core::Result<bool>>()> next_items = {};
  std::map<core::SongId, core::Digest> covers = {};   ///< filled by load_covers()
  core::LoudnessById loudness = {};                   ///< set by load_gains()
  std::optional<core::Loudness> album_loudness = {};  ///< likewise
  /// These two are filled by resolve_folders(). No folders means the whole library.
  std::vector<std::shared_ptr<const core::FolderTree>> folders = {};
  OpenDirectory directory = {};  ///< null unless `id` is a directory's
  /// Set by begin_list() if the account wants groups. A music folder's lists show its own files.
  std::shared_ptr<const core::Groups> groups = {};

  /// Apps have no switch for hidden music, so they get all of it.
  core::Audience audience() const;
  bool wants_groups() const;
  bool is_grouped() const { return groups && folders.empty(); }
  template <class Id>
  Id shown(const Id& id) const {
    return is_grouped() ? groups->lead(id) : id;
  }

  core::MusicLibrary& library() const { return environment.library; }
  core::Listeners& listeners() const { return *environment.listeners; }
  core::Recommendations& recommendations() const { return *environment.recommendations; }
  const core::Principal& who() const { return *request.principal; }
  core::Deadline deadline() const { return request.deadline; }
  std::string client() const { return std::string(text("c").value_or("")); }

  /// Whether the parameter `username` is given and is not the caller.
  bool names_another_user() const;
  /// Sets `groups`, and `annotations` across them.
  core::Task<core::Result<void>> annotate(std::shared_ptr<const core::Annotations> own);
  /// Loads `annotations` and takes a query permit. Done before the handler for Kind::kList.
  core::Task<core::Result<core::Semaphore::Permit>> begin_list();
};

/// What handlers return. The error's code selects the Subsonic error code.
using Outcome = core::Task<core::Result<void>>;

struct Endpoint {
  enum class Kind : std::uint8_t {
    kPublic,  ///< needs no credentials
    kRead,
    kMedia,  ///< a read that answers with a file, so `f` and `callback` apply only to its errors
    kList,   ///< a read that may be large: it takes a query permit and gets Call::annotations
    kWrite
  };

  std::string_view path;  ///< "/rest/ping"
  Kind kind;
  Outcome (*handler)(Call& call);
};

}  // namespace kadenza::views::subsonic
