// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/stated_audio.hpp"

#include <algorithm>
#include <chrono>

#include <taglib/aifffile.h>
#include <taglib/apefile.h>
#include <taglib/asffile.h>
#include <taglib/flacfile.h>
#include <taglib/id3v2framefactory.h>
#include <taglib/mp4file.h>
#include <taglib/mpcfile.h>
#include <taglib/mpegfile.h>
#include <taglib/oggflacfile.h>
#include <taglib/opusfile.h>
#include <taglib/vorbisfile.h>
#include <taglib/wavfile.h>
#include <taglib/wavpackfile.h>

#include "services/media/worker/audio_file.hpp"
#include "services/media/worker/tag_stream.hpp"

namespace kadenza::services::media {
namespace {

void set_stated(rules::ingest::Inspection& inspection, std::int64_t milliseconds, int channels) {
  inspection.duration = std::chrono::milliseconds(std::max<std::int64_t>(milliseconds, 0));
  inspection.channels = static_cast<std::uint8_t>(std::clamp(channels, 0, 255));
}

/// False if the file is not of this type.
template <class File>
bool stated_by_taglib(FileSource& source, rules::ingest::Inspection& inspection) {
  TagStream stream(source);
  const File file = [&stream] {
    if constexpr (requires { File(&stream, true); }) {
      return File(&stream, true);
    } else {
      return File(&stream, TagLib::ID3v2::FrameFactory::instance(), true);
    }
  }();
  const auto* properties = file.isValid() ? file.audioProperties() : nullptr;
  if (properties != nullptr)
    set_stated(inspection, properties->lengthInMilliseconds(), properties->channels());
  return properties != nullptr;
}

void stated_by_ffmpeg(FileSource& source, Container container, rules::ingest::Inspection& inspection) {
  const auto file = AudioFile::open(source, container);
  if (!file) return;
  const AVStream& stream = (*file)->stream();
  const auto milliseconds = stream.duration > 0 ? av_rescale_q(stream.duration, stream.time_base, {1, 1000})
                                                : (*file)->context().duration / 1000;
  set_stated(inspection, milliseconds, stream.codecpar->ch_layout.nb_channels);
}

}  // namespace

void read_stated_audio(FileSource& source, Container container, rules::ingest::Inspection& inspection) {
  switch (container) {
    case Container::kMpeg:
    case Container::kMp2:
      stated_by_taglib<TagLib::MPEG::File>(source, inspection);
      return;
    case Container::kFlac:
      stated_by_taglib<TagLib::FLAC::File>(source, inspection);
      return;
    case Container::kOgg:
      if (inspection.lossless) {
        stated_by_taglib<TagLib::Ogg::FLAC::File>(source, inspection);
      } else if (!stated_by_taglib<TagLib::Ogg::Vorbis::File>(source, inspection)) {
        stated_by_taglib<TagLib::Ogg::Opus::File>(source, inspection);
      }
      return;
    case Container::kMp4:
      stated_by_taglib<TagLib::MP4::File>(source, inspection);
      return;
    case Container::kWav:
      stated_by_taglib<TagLib::RIFF::WAV::File>(source, inspection);
      return;
    case Container::kAiff:
      stated_by_taglib<TagLib::RIFF::AIFF::File>(source, inspection);
      return;
    case Container::kWavPack:
      stated_by_taglib<TagLib::WavPack::File>(source, inspection);
      return;
    case Container::kApe:
      stated_by_taglib<TagLib::APE::File>(source, inspection);
      return;
    case Container::kAsf:
      stated_by_taglib<TagLib::ASF::File>(source, inspection);
      return;
    case Container::kMusepack7:
    case Container::kMusepack8:
      stated_by_taglib<TagLib::MPC::File>(source, inspection);
      return;
    case Container::kDsf:
    case Container::kWebM:
    case Container::kMatroska:
      return stated_by_ffmpeg(source, container, inspection);
    case Container::kAdts:
      return;
  }
}

}  // namespace kadenza::services::media
