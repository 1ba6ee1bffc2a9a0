// SPDX-License-Identifier: AGPL-3.0-or-later
#include <algorithm>

#include "media_fixture.hpp"

namespace kadenza::services::media {
namespace {

TEST_F(MediaTest, LoudnessAndWaveformAreMeasured) {
  // Left a sine of amplitude 1/16 (lavfi's sine has 1/8, halved), right noise up to 0.1.
  for (const auto* name :
       {"tone.flac", "tone.wav", "tone.aiff", "alac.m4a", "tone.mp3", "tone.ogg", "tone.opus", "aac.m4a"}) {
    const auto facts = analyse(name);
    ASSERT_TRUE(facts.has_value()) << name << facts.error().detail;
    ASSERT_TRUE(facts->loudness.has_value()) << name;
    EXPECT_NEAR(facts->loudness->integrated_lufs, -21.5, 1.5) << name;
    EXPECT_GT(facts->loudness->true_peak, 0.08) << name;
    EXPECT_LT(facts->loudness->true_peak, 0.5) << name;
    EXPECT_LT(facts->loudness->range_lu, 1.5) << name;
    ASSERT_EQ(facts->waveform.size(), core::kWaveformPoints);
    EXPECT_GT(*std::ranges::min_element(facts->waveform), 15) << name;
    EXPECT_EQ(facts->damaged, std::nullopt) << name << *facts->damaged;
  }
}

TEST_F(MediaTest, SilenceHasNoLoudness) {
  const auto facts = analyse("silence.flac");
  ASSERT_TRUE(facts.has_value());
  EXPECT_EQ(facts->loudness, std::nullopt);
  EXPECT_EQ(facts->waveform, std::vector<std::uint8_t>(core::kWaveformPoints, 0));
  EXPECT_EQ(facts->damaged, std::nullopt);
}

TEST_F(MediaTest, ShortFilesFillTheWaveformToo) {
  EXPECT_EQ(analyse("second.mp3")->waveform.size(), core::kWaveformPoints);
}

TEST_F(MediaTest, DamageIsAFactNotAnError) {
  for (const auto* name : {"rotten.flac", "cut-tone.mp3", "cut-tone.ogg"}) {
    const auto facts = analyse(name);
    ASSERT_TRUE(facts.has_value()) << name;
    EXPECT_TRUE(facts->damaged.has_value()) << name;
    EXPECT_EQ(facts->waveform.size(), core::kWaveformPoints) << name;
  }
}

TEST_F(MediaTest, AFlacWithOneCorruptSpotIsAcceptedWithAWarning) {
  const auto probed = probe("rotten.flac");
  ASSERT_TRUE(probed.has_value()) << probed.error().detail;
  EXPECT_TRUE(probed->packets.has_bad_checksum);
  EXPECT_FALSE(probed->warnings.empty());
}

TEST_F(MediaTest, VerificationDecodesEverythingAndChecksAFlacsMd5) {
  const auto problem = [this](const char* name) {
    const auto file = open_file(fixture(name));
    const auto verified = run(service_.verify(file.get(), soon()));
    return verified ? std::nullopt : std::optional(verified.error().code);
  };
  for (const auto* name : {"tone.flac", "deep.flac", "no-md5.flac", "flac.ogg", "tone.mp3"})
    EXPECT_EQ(problem(name), std::nullopt) << name;
  for (const auto* name : {"wrong-md5.flac", "rotten.flac", "cut-tone.mp3"})
    EXPECT_EQ(problem(name), core::Errc::kDamagedMedia) << name;
}

// Long enough that the C library wants to know the machine's memory before it sorts the loudness of its
// blocks.
TEST_F(MediaTest, ASongOfMinutesIsAnalysedInsideTheSandbox) {
  const auto facts = analyse("drums.ogg");
  ASSERT_TRUE(facts) << facts.error().detail;
  EXPECT_EQ(facts->damaged, std::nullopt);
  EXPECT_TRUE(facts->loudness.has_value());
}

TEST_F(MediaTest, AnAnalysisMayWaitForTheProcessorButNotUseItForLong) {
  auto impatient = options();
  impatient.background_limit = std::chrono::milliseconds(1);  // whole seconds of the processor's time count
  MediaService service(clock_, impatient);
  const auto file = open_file(fixture("second.mp3"));
  const auto facts = run(service.analyse(file.get(), soon()));
  EXPECT_TRUE(facts) << facts.error().detail;
}

TEST_F(MediaTest, WhatIsNoAudioIsNotAnalysed) {
  EXPECT_EQ(analyse("text.mp3").error().code, core::Errc::kUnsupportedMedia);
}

}  // namespace
}  // namespace kadenza::services::media
