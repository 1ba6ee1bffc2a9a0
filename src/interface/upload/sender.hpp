// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <memory>
#include <string>

#include "interface/upload/planner.hpp"
#include "interface/upload/retry.hpp"

namespace kadenza::interface {

/// Uploads the songs of one file. An ordinary file is sent as it is; a CUE image is sent once, followed by a
/// request for each track. The constructor's arguments must outlive it. One call at a time, on the client's
/// thread.
class FileSender {
 public:
  FileSender(const UploadBatch& batch, Progress& progress, UploadRetry& retry, UploadThrottle& throttle)
      : batch_(batch), progress_(progress), retry_(retry), throttle_(throttle) {}

  /// `identity` and `always_send` are as in middleware::UploadDetails.
  core::Task<core::Result<middleware::UploadAnswer>> send(const PlannedUpload& song, std::string identity,
                                                          bool always_send);
  /// Call it after the last song. Releases the image on the node, if there is one.
  core::Task<void> finish(const UploadFile& file);

 private:
  core::Task<core::Result<middleware::UploadAnswer>> send_track(middleware::UploadDetails details);
  core::Task<core::Result<void>> send_image();

  const UploadBatch& batch_;
  Progress& progress_;
  UploadRetry& retry_;
  UploadThrottle& throttle_;
  Progress::Clock::time_point began_;  ///< when the body was last rewound for a request
  std::unique_ptr<middleware::FileBody> body_;
  std::string image_;
  bool sent_ = false;
};

}  // namespace kadenza::interface
