// SPDX-License-Identifier: AGPL-3.0-or-later
// What a write accepts, another node reads: for each replicated format, with seeded inputs around its limits.
// The documents themselves are in documents/edit_test.cpp.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/json/object.hpp>
#include <gtest/gtest.h>

#include "core/amendments.hpp"
#include "core/holds.hpp"
#include "core/random.hpp"
#include "core/sha256.hpp"
#include "core/spawn.hpp"
#include "core/tag_fields.hpp"
#include "distributed/catalogue/limits.hpp"
#include "distributed/catalogue/row_intake.hpp"
#include "distributed/connectivity/address_record.hpp"
#include "distributed/domain/config.hpp"
#include "distributed/domain/renewal.hpp"
#include "distributed/identity/authority.hpp"
#include "distributed/messages/song_message.hpp"
#include "distributed/peers/peers.hpp"
#include "rules/ingest/cue_sheet.hpp"
#include "services/accounts/names.hpp"
#include "services/crdt/codec.hpp"
#include "services/documents/codec.hpp"
#include "services/file_lists/file_lists.hpp"
#include "services/formats/song_limits.hpp"
#include "services/formats/song_proto.hpp"
#include "services/library/editing/editing.hpp"
#include "services/listeners/local_store.hpp"
#include "services/listeners/stored_listeners.hpp"
#include "sim/memory_document_store.hpp"
#include "sim/memory_row_store.hpp"
#include "song.pb.h"
#include "support/fake_library.hpp"
#include "support/manual_clock.hpp"

namespace kadenza::distributed {
namespace {

namespace formats = services::formats;
using cluster::ClusterDocument;
using cluster::ClusterState;

class ReplicatedFormats : public ::testing::Test {
 protected:
  static constexpr auto kNever = core::Deadline::max();

  template <class T>
  static T run(core::Task<T> task) {
    boost::asio::io_context io;
    auto result = core::spawn_future(io.get_executor(), std::move(task));
    io.run();
    return result.get();
  }

  /// `write` says whether its input was accepted. Both must happen, or the inputs miss the limits.
  void for_seeds(std::uint64_t seeds, const std::function<bool()>& write) {
    std::uint64_t accepted = 0;
    for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      random_ = core::SeededRandom(seed);
      accepted += write() ? 1 : 0;
    }
    EXPECT_GT(accepted, 0U);
    EXPECT_LT(accepted, seeds);
  }

  bool one_in(std::uint64_t cases) { return random_.below(cases) == 0; }
  /// Small, or within one of the limit, or up to twice the limit.
  std::uint64_t around(std::uint64_t limit) {
    if (one_in(2)) return random_.below(std::min<std::uint64_t>(limit, 20));
    return one_in(4) ? random_.below(2 * limit) : limit - 1 + random_.below(3);
  }
  /// ASCII, UTF-8 that may end within a character, or any bytes.
  std::string text(std::size_t limit) {
    constexpr std::string_view kCyrillic = "я";
    const auto kind = random_.below(8);
    std::string made(around(limit), ' ');
    for (std::size_t i = 0; i < made.size(); ++i) {
      made[i] = static_cast<char>(kind == 0 ? random_.next() : 'a' + random_.below(26));
      if (kind == 1) made[i] = kCyrillic[i % 2];
    }
    return made;
  }
  std::vector<std::string> texts(std::size_t count_limit, std::size_t limit) {
    std::vector<std::string> made(around(count_limit));
    for (auto& one : made) one = text(limit);
    return made;
  }
  core::Digest digest() { return core::sha256(std::to_string(random_.next())); }

  static void expect_within_limits(const crdt::LwwMap& map) {
    for (const auto& [key, entry] : map.entries()) {
      EXPECT_LE(key.size(), crdt::kKeyBytesMax);
      EXPECT_LE(entry.value.value_or("").size(), crdt::kValueBytesMax);
    }
  }

  core::SeededRandom random_{0};
  kadenza::testing::ManualClock clock_;
};

class ReplicatedSongs : public ReplicatedFormats {
 protected:
  core::Result<core::Tags> changed(const core::Tags& tags) {
    core::TagValues values;
    for (const auto& field : core::tag_fields()) {
      if (!one_in(3)) continue;
      auto& value = values[std::string(field.name)];
      if (field.type == core::TagField::Type::kList) {
        for (const auto& item : texts(core::kTagListMax, core::kTagTextBytesMax)) value += item + '\n';
      } else {
        value = field.type == core::TagField::Type::kText ? text(core::kTagTextBytesMax)
                                                          : std::to_string(around(UINT16_MAX));
      }
    }
    return core::checked_tags(core::with_values(tags, values));
  }

  core::Song song_with(core::Tags tags) {
    const auto id = tags.song_id();
    return {
        .id = id, .tags = std::move(tags), .size = 1, .audio = digest(), .first_stored = clock_.wall_now()};
  }
  core::Song amend(const core::Song& row, std::string_view field, std::string value) const {
    const auto amendment = core::next_amendment(row, field, std::move(value), clock_.wall_now());
    return core::amended(row, std::span(&amendment, 1));
  }

  bool row_arrives(const core::Song& row) {
    const auto bytes = formats::serialize(row);
    catalogue::RowIntake::Messages sent;
    return bytes.size() * catalogue::kRowsPerMessage < peers::kMessageBytesMax &&
           sent.Add()->ParseFromString(bytes) && intake_.checked(sent).value() == std::vector{row};
  }
  static bool record_arrives(const core::Song& song) {
    core::SongRecord record{.song = song};
    record.chunks.resize((song.size + core::kChunkBytes - 1) / core::kChunkBytes);
    v1::SongRecord message;
    messages::to_message(record, message);
    const auto bytes = message.SerializeAsString();
    return bytes.size() < peers::kMessageBytesMax && message.ParseFromString(bytes) &&
           messages::record_from(message) == record;
  }

  const core::Tags tone_{.title = "Tone", .artist = "Ana"};
  sim::MemoryRowStore rows_{"reader"};
  catalogue::RowIntake intake_{rows_, clock_, {}};
};

TEST_F(ReplicatedSongs, Records) {
  for_seeds(200, [&] {
    const auto tags = changed(tone_);
    if (!tags) return false;
    auto song = song_with(*tags);
    song.size = around(formats::kSongBytesMax);
    song.properties.duration = std::chrono::milliseconds(around(UINT32_MAX));
    if (one_in(3)) song = formats::without_extensions(song);
    if (!services::library::check_row_size(song) || !formats::check_limits(song)) return false;
    EXPECT_TRUE(row_arrives(song));
    EXPECT_TRUE(record_arrives(song));
    return true;
  });
}

TEST_F(ReplicatedSongs, Amendments) {
  for_seeds(60, [&] {
    auto row = song_with(tone_);
    for (int edit = 0; edit < 6; ++edit) {
      const auto tags = changed(row.tags);
      if (!tags) return false;
      for (const auto& [field, value] : core::changed_tags(row.tags, *tags)) row = amend(row, field, value);
      if (!services::library::check_row_size(row)) return false;
      EXPECT_TRUE(row_arrives(row));
    }
    return true;
  });
}

TEST_F(ReplicatedSongs, HoldsAndTheirReleases) {
  for_seeds(100, [&] {
    auto song = song_with(changed(tone_).value_or(tone_));
    song.size = around(formats::kSongBytesMax);
    if (!services::library::check_row_size(song) || !formats::check_limits(song)) return false;
    auto hold = core::song_hold({.song = song}).song;
    core::Release release{.cause = core::Release::Cause::kReplaced, .date = clock_.wall_now(), .by = "ana"};
    if (one_in(2)) {
      hold = core::folder_hold({song.id, "music"}, song.audio, song.size);
      hold.first_stored = clock_.wall_now();
      release.host = "attic";
      if (one_in(2)) release.folder_host = "cellar";
      release.folder_node = core::NodeId{digest().bytes};
      release.modified_ns = random_.next();
      release.path = text(4096);
      std::erase(release.path, '\0');  // the one byte that no path has
    }
    EXPECT_TRUE(record_arrives(hold));
    hold = amend(hold, core::kReleasedField, core::release_value(hold, release));
    EXPECT_TRUE(core::release_of(hold) == release);
    EXPECT_TRUE(row_arrives(amend(hold, core::kExpiredField, core::retention_of(hold))));
    return true;
  });
}

TEST_F(ReplicatedSongs, ARefusedRowIsReportedOnceUntilItsSongIsRemoved) {
  auto song = song_with(tone_);
  song.size = formats::kSongBytesMax + 1;  // as 0.5.0 accepted
  for (int round = 0; round < 3; ++round) {
    EXPECT_FALSE(row_arrives(song));
    clock_.elapsed += peers::RefusalLog::kLifetime / 2;
    ASSERT_EQ(intake_.refusals().size(), 1U);
  }
  EXPECT_TRUE(intake_.refusals()[0].contains(song.id.text()));
  EXPECT_TRUE(intake_.refusals()[0].contains("4294967296 bytes"));
  clock_.elapsed += peers::RefusalLog::kLifetime;
  EXPECT_FALSE(row_arrives(amend(song, core::kRemovedField, "1")));
  EXPECT_TRUE(intake_.refusals().empty());

  for (std::size_t i = 0; i < 2 * peers::RefusalLog::kSubjectsMax; ++i) {
    song.id = {digest().bytes};
    EXPECT_FALSE(row_arrives(song));
  }
  EXPECT_EQ(intake_.refusals().size(), peers::RefusalLog::kSubjectsMax);
}

class ReplicatedClusterDocument : public ReplicatedFormats {
 protected:
  ReplicatedClusterDocument() { keys_->set({services::accounts::AccountKeys::Key{1}}); }

  /// On a new cluster. `read_` is then what another node sees.
  bool write(const ClusterDocument::Write& change) {
    const ClusterDocument::Options options{.clock = &clock_,
                                           .save = [](std::string_view) { return core::Result<void>(); }};
    const auto writer = ClusterDocument::create(options, {}, {}).value();
    const auto reader = ClusterDocument::open(options, writer->view()->bytes).value();
    const bool accepted = writer->write(change).has_value();
    EXPECT_TRUE(reader->merge(writer->take_delta().value()));
    read_ = reader->view();
    EXPECT_EQ(read_->digest, writer->view()->digest);
    for (const auto part : kMaps) expect_within_limits(read_->state.*part);
    return accepted;
  }

  static constexpr std::array kMaps{&ClusterState::settings, &ClusterState::authorities, &ClusterState::roles,
                                    &ClusterState::app_passwords, &ClusterState::withheld};
  std::shared_ptr<services::accounts::AccountKeys> keys_ =
      std::make_shared<services::accounts::AccountKeys>();
  std::shared_ptr<const cluster::View> read_;
};

TEST_F(ReplicatedClusterDocument, Entries) {
  for_seeds(1000, [&] {
    return write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) {
      const auto change = [&](auto& map) {
        const auto key = one_in(3) ? std::string(32, 'i') : text(crdt::kKeyBytesMax);
        if (one_in(4)) {
          map.remove(key, stamp);
        } else {
          map.put(key, text(crdt::kValueBytesMax), stamp);
        }
      };
      if (one_in(2)) {
        change(delta.*kMaps.at(random_.below(kMaps.size())));
      } else {
        change(*std::array{&delta.members, &delta.users, &delta.sessions}.at(random_.below(3)));
      }
      return core::Result<void>();
    });
  });
}

TEST_F(ReplicatedClusterDocument, MembersAndSessions) {
  using cluster::MemberRecord;
  for_seeds(100, [&] {
    const cluster::SessionRecord session{
        .user = "ana", .client = services::accounts::client_label(text(crdt::kValueBytesMax))};
    EXPECT_TRUE(write([&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) {
      delta.sessions.put(std::string(32, 's'), session.encode(), stamp);
      return core::Result<void>();
    })) << "no User-Agent prevents a login";
    const MemberRecord member{.name = text(64),
                              .http_urls = texts(MemberRecord::kUrlsMax, MemberRecord::kUrlBytesMax)};
    if (!write(cluster::put_member({}, member))) return false;
    EXPECT_EQ(read_->members.at(0).record, member);
    return true;
  });
}

TEST_F(ReplicatedClusterDocument, AddressRecords) {
  using connectivity::AddressRecord;
  const auto key = identity::NodeKey::generate().value();
  for_seeds(100, [&] {
    const auto candidates = texts(AddressRecord::kAddressesMax, AddressRecord::kAddressBytesMax);
    const AddressRecord record{.sequence = random_.next(),
                               .addresses = AddressRecord::publishable(candidates)};
    const auto bytes = record.sign(key).value();
    EXPECT_TRUE(write(cluster::put_address_record(key.id(), bytes)));
    EXPECT_EQ(AddressRecord::verify(bytes, key.id()), record);
    return record.addresses == candidates;
  });
}

TEST_F(ReplicatedClusterDocument, DomainSettings) {
  const auto root = identity::Authority::create(clock_.wall_now())->certificate().pem();
  for_seeds(600, [&] {
    boost::json::object params{{"provider", "desec"}, {"name", text(63) + ".example"}, {"token", text(256)}};
    for (const auto* name : {"provider_url", "update_url", "acme_directory"})
      params[name] = "https://" + text(504);
    params["trusted_roots"] = root + std::string(random_.below(2 * crdt::kValueBytesMax), '\n');
    const auto config = domain::parse_config(params, {});
    if (!config) return false;
    EXPECT_TRUE(write(domain::put_config(keys_, *config, {}))) << "a certificate has been ordered by then";
    EXPECT_TRUE(domain::read_state(*read_, *keys_).config.value().SerializeAsString() ==
                config->SerializeAsString());
    return true;
  });
}

TEST_F(ReplicatedClusterDocument, DomainCertificates) {
  for_seeds(50, [&] {
    domain::Certificate certificate;
    certificate.set_chain(text(crdt::kValueBytesMax / 2));
    certificate.add_account()->set_content(text(crdt::kValueBytesMax / 2));
    if (!write(domain::put_config(keys_, {}, certificate))) return false;
    EXPECT_EQ(domain::read_state(*read_, *keys_).certificates.size(), 1U);
    return true;
  });
}

TEST_F(ReplicatedClusterDocument, AWeekOfFailedOrdersFitsTheLedger) {
  EXPECT_TRUE(write(domain::change_ledger({}, [&](domain::Ledger& ledger) {
    domain::Order order;
    order.set_acme_directory("https://authority.example/directory");
    for (std::chrono::minutes since{0}; since < std::chrono::days(7); since += std::chrono::minutes(15)) {
      order.set_at_ms(domain::to_ms(clock_.wall_now() + since));
      for (const auto outcome : {domain::Order::PENDING, domain::Order::FAILED}) {
        order.set_outcome(outcome);
        domain::record_order(ledger, order);
      }
    }
  })));
}

TEST_F(ReplicatedFormats, FileLists) {
  for_seeds(100, [&] {
    sim::MemoryDocumentStore stored;
    services::listeners::LocalStore store(stored, clock_, 1);
    services::file_lists::FileList written(store, "music"), read(store, "music");
    bool supported = true;
    for (int files = 0; files < 4; ++files) {
      rules::ingest::KnownFile file{.stamp = {random_.next(), random_.next(), random_.next()},
                                    .deleted = one_in(2)};
      file.songs.assign(around(rules::ingest::kCueTracksMax), {{digest().bytes},
                                                               digest(),
                                                               digest(),
                                                               core::TagPrint::of({.title = text(100)}),
                                                               clock_.wall_now()});
      const auto path = text(one_in(2) ? 4096 : crdt::kFieldKeyBytesMax);
      supported &= path.size() <= 4096 && file.songs.size() <= rules::ingest::kCueTracksMax;
      written.put(path, std::move(file));
    }
    const bool saved = run(written.save(kNever)).has_value();
    EXPECT_TRUE(saved || !supported);
    EXPECT_EQ(run(read.load(kNever)), true);
    EXPECT_TRUE(!saved || read.known().files() == written.known().files());
    return saved;
  });
}

class ReplicatedPersonalData : public ReplicatedFormats {
 protected:
  using Listeners = services::listeners::StoredListeners;

  /// Gives `write` two nodes that share only the encoded documents.
  void on_two_nodes(const std::function<bool(Listeners& writer, Listeners& reader)>& write) {
    for_seeds(40, [&] {
      sim::MemoryDocumentStore stored;
      services::listeners::LocalStore store(stored, clock_, 1);
      const Listeners::Dependencies parts{store, library_, clock_, random_,
                                          [this](std::string_view) { return ana_; }};
      Listeners writer(parts), reader(parts);
      return write(writer, reader);
    });
  }

  kadenza::testing::FakeLibrary library_;
  const core::SongId song_ = library_.add("Tone", {});
  const core::Principal ana_{"ana", core::Role::kAdmin};
};

TEST_F(ReplicatedPersonalData, Playlists) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    core::PlaylistEdit content{.name = text(core::kNameBytesMax),
                               .comment = text(core::kCommentBytesMax),
                               .visibility = core::Visibility::kShared};
    if (one_in(2)) {
      content.add.assign(around(core::kPlaylistSongsMax), song_);
    } else {
      content.rules = R"({"all":[{"is":{"title":"Tone"}})";
      for (auto rules = around(299); rules > 0; --rules)
        *content.rules += R"(,{"isNot":{"title":")" + std::string(around(200), 'x') + "\"}}";
      *content.rules += "]}";
    }
    const auto written = run(writer.create_playlist(ana_, content, kNever));
    if (!written) return false;
    const auto read = run(reader.playlist(ana_, written->info.id, kNever)).value();
    EXPECT_EQ(read.info.comment, content.comment);
    EXPECT_EQ(read.rules, written->rules);
    EXPECT_EQ(read.entries.size(), content.rules ? 1 : content.add.size());
    EXPECT_EQ(run(reader.playlists(ana_, kNever)).value().at(0).name, content.name);
    return true;
  });
}

TEST_F(ReplicatedPersonalData, Queues) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const core::PlayQueue queue{.songs = std::vector(around(core::kPlaylistSongsMax), song_),
                                .client = text(core::kNameBytesMax)};
    if (!run(writer.save_queue(ana_, queue, kNever))) return false;
    EXPECT_EQ(run(reader.queue(ana_, kNever)).value().songs, queue.songs);
    return true;
  });
}

TEST_F(ReplicatedPersonalData, WhatIsPlaying) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const core::NowPlaying playing{.client = text(core::kNameBytesMax), .song = song_};
    if (!run(writer.report_playing(ana_, playing, kNever))) return false;
    EXPECT_EQ(run(reader.now_playing(kNever)).value().size(), 1U);
    return true;
  });
}

TEST_F(ReplicatedPersonalData, RatingsAndPlays) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const core::Mark mark{
        .item = core::ItemRef::of(song_), .starred = true, .rating = static_cast<std::uint8_t>(around(5))};
    std::vector<core::Play> plays;
    for (auto count = around(1000); count > 0; --count)
      plays.push_back({song_, clock_.wall_now() - std::chrono::minutes(count)});
    if (!run(writer.mark(ana_, {mark}, kNever)) || !run(writer.add_plays(ana_, plays, kNever))) return false;
    const auto read = run(reader.annotations(ana_, kNever))->of(mark.item);
    EXPECT_EQ(read.rating, mark.rating);
    EXPECT_EQ(read.plays, plays.size());
    return true;
  });
}

TEST_F(ReplicatedPersonalData, Bookmarks) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const core::Bookmark bookmark{.song = song_, .comment = text(core::kCommentBytesMax)};
    if (!run(writer.save_bookmarks(ana_, {bookmark}, kNever))) return false;
    EXPECT_EQ(run(reader.bookmarks(ana_, kNever)).value().at(0).comment, bookmark.comment);
    return true;
  });
}

TEST_F(ReplicatedPersonalData, Shares) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const std::vector items(around(core::kShareItemsMax), core::ItemRef::of(song_));
    const auto written =
        run(writer.create_share(ana_, items, {.description = text(core::kCommentBytesMax)}, kNever));
    if (!written) return false;
    const auto read = run(reader.shares(ana_, kNever)).value().at(0);
    EXPECT_EQ(read.items, written->items);
    EXPECT_EQ(read.description, written->description);
    return true;
  });
}

TEST_F(ReplicatedPersonalData, RadioStations) {
  on_two_nodes([&](Listeners& writer, Listeners& reader) {
    const auto url = "https://" + text(core::kCommentBytesMax - 8);
    const core::RadioStation station{
        .name = text(core::kNameBytesMax), .stream_url = url, .homepage_url = url};
    if (!run(writer.save_radio_station(ana_, station, kNever))) return false;
    const auto read = run(reader.radio_stations(kNever)).value().at(0);
    EXPECT_EQ(read.name, station.name);
    EXPECT_EQ(read.stream_url, url);
    return true;
  });
}

}  // namespace
}  // namespace kadenza::distributed
