// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/media/worker/cover.hpp"

#include <string_view>

#include <taglib/apetag.h>
#include <taglib/attachedpictureframe.h>
#include <taglib/id3v2tag.h>
#include <taglib/xiphcomment.h>

#include "services/media/messages.hpp"
#include "services/media/worker/jobs.hpp"

namespace kadenza::services::media {
namespace {

std::span<const std::uint8_t> bytes_of(const TagLib::ByteVector& data) {
  return {reinterpret_cast<const std::uint8_t*>(data.data()), data.size()};
}

/// As the header of a JPEG or PNG states it; 0 for the other formats, which are rarely large.
std::uint64_t stated_pixels(std::span<const std::uint8_t> bytes) {
  const auto number = [bytes](std::size_t at, std::size_t length) {
    std::uint64_t value = 0;
    for (std::size_t i = at; i < at + length && i < bytes.size(); ++i) value = value << 8U | bytes[i];
    return value;
  };
  if (bytes[0] == 0x89) return number(16, 4) * number(20, 4);
  for (std::size_t at = 2; bytes[0] == 0xFF && number(at, 1) == 0xFF; at += 2 + number(at + 2, 2)) {
    const auto marker = number(at + 1, 1);
    if (marker >= 0xC0 && marker <= 0xC3) return number(at + 5, 2) * number(at + 7, 2);
  }
  return 0;
}

/// Takes the first front cover, or else the first picture that there is.
class Choice {
 public:
  void offer(const TagLib::ByteVector& data, bool is_front) { offer(bytes_of(data), is_front); }
  void offer(std::span<const std::uint8_t> bytes, bool is_front) {
    if (image_content_type(bytes) == nullptr) return;
    if (best_.image && (is_front_ || !is_front)) return;
    auto fitted = fit_cover(bytes);
    if (!fitted) {
      best_.warning = fitted.error().detail;
      return;
    }
    best_.image = std::move(*fitted);
    is_front_ = is_front;
  }
  EmbeddedCover take() { return std::move(best_); }

 private:
  EmbeddedCover best_;
  bool is_front_ = false;
};

EmbeddedCover from_id3(TagLib::ID3v2::Tag* tag) {
  Choice choice;
  if (tag == nullptr) return {};
  for (const auto* frame : tag->frameList("APIC")) {
    const auto* const picture = dynamic_cast<const TagLib::ID3v2::AttachedPictureFrame*>(frame);
    if (picture != nullptr)
      choice.offer(picture->picture(), picture->type() == TagLib::ID3v2::AttachedPictureFrame::FrontCover);
  }
  return choice.take();
}

EmbeddedCover from_pictures(const TagLib::List<TagLib::FLAC::Picture*>& pictures) {
  Choice choice;
  for (const auto* picture : pictures)
    choice.offer(picture->data(), picture->type() == TagLib::FLAC::Picture::FrontCover);
  return choice.take();
}

EmbeddedCover from_ape(const TagLib::APE::Tag* tag) {
  Choice choice;
  if (tag == nullptr) return {};
  for (const auto& [key, item] : tag->itemListMap()) {
    if (!key.startsWith("COVER ART")) continue;
    const auto data = item.binaryData();  // a description, a zero byte, the picture; or the picture alone
    const auto picture = data.mid(static_cast<unsigned>(data.find('\0') + 1));
    choice.offer(image_content_type(bytes_of(picture)) != nullptr ? picture : data,
                 key == "COVER ART (FRONT)");
  }
  return choice.take();
}

EmbeddedCover from_xiph(TagLib::Ogg::XiphComment* comment) {
  if (comment == nullptr) return {};
  return from_pictures(comment->pictureList());
}

}  // namespace

const char* image_content_type(std::span<const std::uint8_t> bytes) noexcept {
  const std::string_view head(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  if (head.starts_with("\xFF\xD8\xFF")) return "image/jpeg";
  if (head.starts_with("\x89PNG\r\n\x1A\n")) return "image/png";
  if (head.starts_with("GIF87a") || head.starts_with("GIF89a")) return "image/gif";
  if (head.starts_with("RIFF") && head.substr(0, 12).ends_with("WEBP")) return "image/webp";
  if (head.starts_with("BM") && head.size() > 26) return "image/bmp";
  return nullptr;
}

core::Result<core::Image> fit_cover(std::span<const std::uint8_t> bytes) {
  constexpr std::uint32_t kScaledPixels = 2000;  // fits the limit even as uncompressed RGBA
  const auto* const type = image_content_type(bytes);
  if (type == nullptr)
    return core::fail(
        core::Errc::kUnsupportedMedia,
        core::message("cover_format_unsupported", "the cover is not a JPEG, PNG, GIF, BMP or WebP image"));
  if (stated_pixels(bytes) > kCoverPixelsMax)
    return core::fail(core::Errc::kTooLarge,
                      core::message("cover_resolution_too_high",
                                    "the cover has more than 80 million pixels and is skipped"));
  if (bytes.size() <= kPictureBytesMax) return core::Image{type, {bytes.begin(), bytes.end()}};
  return resize(bytes, kScaledPixels);
}

EmbeddedCover read_cover(TagLib::MPEG::File& file) {
  if (auto cover = from_id3(file.ID3v2Tag()); cover.image || file.APETag() == nullptr) return cover;
  return from_ape(file.APETag());
}
EmbeddedCover read_cover(TagLib::APE::File& file) {
  return from_ape(file.APETag());
}
EmbeddedCover read_cover(TagLib::WavPack::File& file) {
  return from_ape(file.APETag());
}
EmbeddedCover read_cover(TagLib::MPC::File& file) {
  return from_ape(file.APETag());
}

EmbeddedCover read_cover(TagLib::ASF::File& file) {
  Choice choice;
  for (const auto& attribute : file.tag()->attribute("WM/Picture")) {
    const auto picture = attribute.toPicture();
    if (picture.isValid())
      choice.offer(picture.picture(), picture.type() == TagLib::ASF::Picture::FrontCover);
  }
  return choice.take();
}

EmbeddedCover read_cover(const AVFormatContext& file) {
  Choice choice;
  for (const AVStream* stream : std::span(file.streams, file.nb_streams)) {
    if ((stream->disposition & AV_DISPOSITION_ATTACHED_PIC) == 0) continue;
    const auto* const kind = av_dict_get(stream->metadata, "comment", nullptr, 0);
    const bool is_front = (kind != nullptr && std::string_view(kind->value) == "Cover (front)") ||
                          av_dict_get(stream->metadata, "Cover Art (Front)", nullptr, 0) != nullptr;
    choice.offer(std::span(stream->attached_pic.data, static_cast<std::size_t>(stream->attached_pic.size)),
                 is_front);
  }
  return choice.take();
}
EmbeddedCover read_cover(TagLib::FLAC::File& file) {
  if (auto cover = from_pictures(file.pictureList()); cover.image || !cover.warning.empty()) return cover;
  return from_id3(file.ID3v2Tag());
}
EmbeddedCover read_cover(TagLib::Ogg::Vorbis::File& file) {
  return from_xiph(file.tag());
}
EmbeddedCover read_cover(TagLib::Ogg::Opus::File& file) {
  return from_xiph(file.tag());
}
EmbeddedCover read_cover(TagLib::MP4::File& file) {
  Choice choice;
  if (file.tag() == nullptr || !file.tag()->contains("covr")) return {};
  for (const auto& picture : file.tag()->item("covr").toCoverArtList()) choice.offer(picture.data(), true);
  return choice.take();
}
EmbeddedCover read_cover(TagLib::RIFF::WAV::File& file) {
  return from_id3(file.ID3v2Tag());
}
EmbeddedCover read_cover(TagLib::RIFF::AIFF::File& file) {
  return from_id3(file.tag());
}

}  // namespace kadenza::services::media
