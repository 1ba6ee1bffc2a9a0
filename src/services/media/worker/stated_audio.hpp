// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "rules/ingest/media_reader.hpp"
#include "services/media/worker/container.hpp"
#include "services/media/worker/file_source.hpp"

namespace kadenza::services::media {

/// Sets the duration and channels that the file's headers state, without reading its audio. They stay zero
/// where no header states them.
void read_stated_audio(FileSource& source, Container container, rules::ingest::Inspection& inspection);

}  // namespace kadenza::services::media
