// SPDX-License-Identifier: AGPL-3.0-or-later
#include <gtest/gtest.h>

#include "core/tag_fields.hpp"
#include "distributed/messages/song_message.hpp"
#include "services/catalogue/record_store.hpp"
#include "services/catalogue/row_version.hpp"
#include "services/catalogue/song_codec.hpp"
#include "services/formats/song_proto.hpp"
#include "song.pb.h"
#include "unit/services/catalogue/catalogue_fixture.hpp"

namespace kadenza::services::catalogue {
namespace {

namespace messages = distributed::messages;

/// Field 900 with the text "new", and field 901 with the number 7.
constexpr const char* kFutureFields = "\xa2\x38\x03new\xa8\x38\x07";

class SongFormat : public CatalogueTest {
 protected:
  static core::Result<core::Song> receive(const std::string& bytes) {
    v1::Song message;
    EXPECT_TRUE(message.ParseFromString(bytes));
    return messages::song_from(message);
  }

  core::Song plain = sample_song({.title = "T", .artist = "A", .album = "B"});
};

TEST_F(SongFormat, ARowOfANewerNodeIsForwardedByteForByte) {
  plain.properties.format = static_cast<core::AudioFormat>(200);
  const auto sent = formats::serialize(plain) + kFutureFields;
  add({receive(sent).value()});
  const auto stored = rows.song(plain.id).value();
  EXPECT_EQ(formats::serialize(stored), sent);
  EXPECT_EQ(core::to_string(stored.properties.format), "unknown");
}

TEST_F(SongFormat, EveryTagIsSentInItsOwnField) {
  using Type = core::TagField::Type;
  for (const auto& field : core::tag_fields()) {
    auto song = plain;
    song.parser_version = core::kParserVersion;
    ASSERT_TRUE(field.set(song.tags, field.type == Type::kFlag ? "1" : "1987")) << field.name;
    EXPECT_EQ(receive(formats::serialize(song)), song) << field.name;
    EXPECT_TRUE(field.name.starts_with(v1::Song::descriptor()->FindFieldByNumber(field.number)->name()))
        << field.name;
  }
}

TEST_F(SongFormat, TheLongestCreditsFitInTheirLimit) {
  auto full = plain;
  for (const auto& field : core::tag_fields()) {
    if (field.group == core::TagField::Group::kCredits)
      field.set(full.tags, std::string(400, 'a') + "\n" + std::string(300, 'b'));
  }
  full.tags.album_artist = plain.tags.album_artist = "Both";
  full.tags = core::checked_tags(full.tags).value();
  full.source = core::NodeId();
  full.stamp = UINT64_MAX;
  EXPECT_EQ(full.tags.album_artists.size(), 2);
  EXPECT_LE(formats::serialize(full).size() - formats::serialize(plain).size(), 2048);
}

TEST_F(SongFormat, ARecordOfANewerNodeIsForwardedByteForByte) {
  v1::SongRecord received, forwarded;
  messages::to_message(core::SongRecord{plain, std::vector<core::Digest>(16)}, received);
  const auto sent = received.SerializeAsString() + kFutureFields;
  ASSERT_TRUE(received.ParseFromString(sent));
  RecordStore records(*database);
  ASSERT_TRUE(database->write([&](Transaction& transaction) -> core::Result<void> {
    KADENZA_TRY_VOID(records.put_if_absent(transaction, messages::record_from(received).value()));
    return {};
  }));
  messages::to_message(records.get(plain.id).value().value(), forwarded);
  EXPECT_EQ(forwarded.SerializeAsString(), sent);
}

TEST_F(SongFormat, APlainSongKeepsItsReleasedVersion) {
  EXPECT_EQ(version_of(plain).version, 0x34201e287bc6784fU);
}

TEST_F(SongFormat, AStrippedRowDiffersAndLoses) {
  const auto whole = receive(formats::serialize(plain) + kFutureFields).value();
  EXPECT_NE(version_of(whole), version_of(plain));
  ASSERT_TRUE(rows.merge(std::vector{plain, whole, plain}));
  EXPECT_EQ(rows.song(plain.id), whole);
}

TEST_F(SongFormat, AnIdFromAnotherUnicodeVersionIsAccepted) {
  plain.tags.title = "\U00010D50";  // its case folding dates from Unicode 16
  plain.id = core::song_id("\U00010D70", "A", "B");
  EXPECT_EQ(receive(formats::serialize(plain)), plain);
}

TEST_F(SongFormat, UnknownFieldsAreLimited) {
  auto sent = formats::serialize(plain);
  for (int i = 0; i < 300; ++i) sent += kFutureFields;
  EXPECT_FALSE(receive(sent));
}

TEST_F(SongFormat, EveryFlippedBitOfAStoredRowIsNoticed) {
  const auto bytes = encode_song(plain);
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    auto flipped = bytes;
    flipped[bit / 8] ^= 1U << bit % 8;
    EXPECT_FALSE(decode_song(flipped)) << bit;
  }
}

}  // namespace
}  // namespace kadenza::services::catalogue
